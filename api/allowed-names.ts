/**
 * Whether members of this version can be restricted to peers with a certificate for their own cluster, which the
 * controller does with etcd's `allowed-hostname` option. Before 3.5.14 etcd ignores that key in its configuration file,
 * and 3.5.14 fails to start if it is a list.
 */
export const supportsAllowedHostnames = (version: string): boolean => {
  const patch = /^v?3\.5\.(\d+)/.exec(version)?.[1];
  return patch === undefined || Number(patch) >= 15;
};
