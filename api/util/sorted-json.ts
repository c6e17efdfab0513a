/**
 * JSON with sorted keys, for comparing or hashing values, because neither Crossplane nor the API server preserves key
 * order. Never change the output: running Pods carry hashes of it, so upgrading the operator would restart every member
 * of every cluster.
 */
export const sortedJson = (value: unknown): string => {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(',')}]`;
  const fields: string[] = [];
  for (const key of Object.keys(value).sort()) {
    const part = (value as Record<string, unknown>)[key];
    if (part !== undefined) fields.push(`${JSON.stringify(key)}:${sortedJson(part)}`);
  }
  return `{${fields.join(',')}}`;
};
