/**
 * Reads the request that the controller or the plugin has put into the Pod's environment as JSON.
 * @param advice ends the error for someone who runs the command elsewhere
 */
export const readRequest = <T>(variable: string, advice: string): T => {
  const request = JSON.parse(process.env[variable] ?? 'null') as T | null;
  if (request === null) throw new Error(`${variable} is not set: ${advice}`);
  return request;
};
