/** Validates the store proxy's URL, for the controller's flag and the plugin's. */

/** Says what is wrong with a proxy's URL, without quoting it, because it may contain a password. */
export const proxyUrlProblem = (url: string): string | undefined => {
  if (url.includes('@')) return 'must not contain credentials, because it appears in Pod specs';
  const isValid = /^https?:\/\/[^\s/?#]+\/?$/.test(url) && URL.canParse(url);
  return isValid ? undefined : 'must have the form http://proxy.example.org:3128';
};
