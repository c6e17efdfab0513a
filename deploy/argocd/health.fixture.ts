/** Runs the Lua health checks the way Argo CD does. */
import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import fengari from 'fengari';
import { parse } from 'yaml';
import { GROUP } from '../../api/names.ts';

export type Health = { readonly status: string; readonly message: string };

/** A live object, as Argo CD receives it from the API server. */
export type LiveObject = {
  readonly apiVersion?: string;
  readonly kind: string;
  readonly metadata: object;
  readonly status?: object;
};

/** Contains a subdirectory for each kind that has a health check. */
export const healthChecksDirectory = join(import.meta.dirname, 'resource_customizations', GROUP);

/** The script of each kind, sorted by kind. */
export const healthChecks: ReadonlyMap<string, string> = new Map(
  readdirSync(healthChecksDirectory)
    .sort()
    .map((kind) => [kind, readFileSync(join(healthChecksDirectory, kind, 'health.lua'), 'utf8')]),
);

export const readYaml = async <T>(...path: string[]): Promise<T> => parse(await readFile(join(...path), 'utf8')) as T;

const { lua, lauxlib, lualib, to_luastring: text } = fengari;
type State = ReturnType<typeof lauxlib.luaL_newstate>;

const push = (state: State, value: unknown): void => {
  if (typeof value === 'string') lua.lua_pushstring(state, text(value));
  else if (typeof value === 'number') lua.lua_pushnumber(state, value);
  else if (typeof value === 'boolean') lua.lua_pushboolean(state, value);
  else if (Array.isArray(value)) {
    lua.lua_createtable(state, value.length, 0);
    for (const [index, item] of value.entries()) {
      push(state, item);
      lua.lua_rawseti(state, -2, index + 1);
    }
  } else if (typeof value === 'object' && value !== null) {
    lua.lua_createtable(state, 0, 0);
    for (const [name, field] of Object.entries(value)) {
      push(state, field);
      lua.lua_setfield(state, -2, text(name));
    }
  } else lua.lua_pushnil(state);
};

const field = (state: State, name: string): string | undefined => {
  lua.lua_getfield(state, -1, text(name));
  const value = lua.lua_tojsstring(state, -1) ?? undefined;
  lua.lua_pop(state, 1);
  return value;
};

/**
 * The health that Argo CD would show for an object. Like Argo CD, this provides no string or math library to the
 * script. Argo CD runs Lua 5.1 and fengari 5.3, so a test checks that the scripts use only syntax common to both.
 */
export const runHealthCheck = (object: LiveObject): Health => {
  const script = healthChecks.get(object.kind);
  if (script === undefined) throw new Error(`there is no health check for ${object.kind}`);
  const state = lauxlib.luaL_newstate();
  lauxlib.luaL_requiref(state, text('_G'), lualib.luaopen_base, 1);
  push(state, object);
  lua.lua_setglobal(state, text('obj'));
  const succeeded =
    lauxlib.luaL_loadstring(state, text(script)) === lua.LUA_OK &&
    lua.lua_pcall(state, 0, lua.LUA_MULTRET, 0) === lua.LUA_OK;
  if (!succeeded) throw new Error(`the health check for ${object.kind} failed: ${lua.lua_tojsstring(state, -1)}`);
  const status = lua.lua_istable(state, -1) ? field(state, 'status') : undefined;
  if (status === undefined) throw new Error(`the health check for ${object.kind} returned no status`);
  return { status, message: field(state, 'message') ?? '' };
};
