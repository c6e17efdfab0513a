type Present<T> = {
  [K in keyof T as undefined extends T[K] ? never : K]: T[K];
} & {
  [K in keyof T as undefined extends T[K] ? K : never]?: Exclude<T[K], undefined>;
};

/**
 * Returns the object without its undefined fields. Unset optional fields must be omitted, because the API server and
 * JSON merge patches treat every field that is present as set.
 */
export const omitUndefined = <T extends object>(fields: T): Present<T> => {
  const defined: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(fields)) if (value !== undefined) defined[name] = value;
  return defined as Present<T>;
};
