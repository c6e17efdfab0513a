/**
 * Types for the parts of fengari that the tests use, because the package ships none. The functions mirror Lua's C API.
 */
declare module 'fengari' {
  type State = { readonly __lua: unique symbol };
  type Text = Uint8Array & { readonly __text: unique symbol };

  const fengari: {
    readonly to_luastring: (text: string) => Text;
    readonly lua: {
      readonly LUA_OK: 0;
      readonly LUA_MULTRET: -1;
      readonly lua_createtable: (state: State, items: number, fields: number) => void;
      readonly lua_getfield: (state: State, index: number, name: Text) => number;
      readonly lua_istable: (state: State, index: number) => boolean;
      readonly lua_pcall: (state: State, given: number, returned: number, handler: number) => number;
      readonly lua_pop: (state: State, count: number) => void;
      readonly lua_pushboolean: (state: State, value: boolean) => void;
      readonly lua_pushnil: (state: State) => void;
      readonly lua_pushnumber: (state: State, value: number) => void;
      readonly lua_pushstring: (state: State, value: Text) => void;
      readonly lua_rawseti: (state: State, index: number, item: number) => void;
      readonly lua_setfield: (state: State, index: number, name: Text) => void;
      readonly lua_setglobal: (state: State, name: Text) => void;
      readonly lua_tojsstring: (state: State, index: number) => string | null;
    };
    readonly lauxlib: {
      readonly luaL_loadstring: (state: State, script: Text) => number;
      readonly luaL_newstate: () => State;
      readonly luaL_requiref: (state: State, name: Text, open: (state: State) => number, asGlobal: 0 | 1) => void;
    };
    readonly lualib: { readonly luaopen_base: (state: State) => number };
  };
  export default fengari;
}
