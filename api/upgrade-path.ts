/** Which versions of etcd may follow which. The runtime checks this before it restarts any member. */

type Version = readonly [major: number, minor: number, patch: number];

const parse = (text: string): Version | undefined => {
  const found = /^(\d+)\.(\d+)\.(\d+)$/.exec(text);
  return found === null ? undefined : [Number(found[1]), Number(found[2]), Number(found[3])];
};

const compare = (a: Version, b: Version): number => a[0] - b[0] || a[1] - b[1] || a[2] - b[2];

/**
 * The lowest patch of the older minor version in a change between two minors. `toBegin` follows etcd's upgrade guides. `toContinue`
 * applies once members run both minors: refusing then would strand the cluster, so it excludes only patches that crash a member.
 */
type Floor = { readonly toBegin: number; readonly toContinue: number };

/**
 * By the minor that runs. Up to 3.5.23, a member can have a record of learners that stops 3.6 with "too many learners" (etcd issues
 * 19557 and 20793). Up to 3.5.25, removed members can remain in the database, and 3.6 lists them again.
 */
const upgradeFloors: Readonly<Record<string, Floor>> = {
  '3.5': { toBegin: 32, toContinue: 24 },
  '3.6': { toBegin: 11, toContinue: 0 },
};

/**
 * By the minor that is wanted. etcd cannot be downgraded to a minor that is not listed: the server of 3.5 and before has the call
 * for it, and does not write its storage back. 3.5 has the same floor as above, so that an upgrade can follow. Before 3.6.11, a 3.6
 * member stops on data that 3.7 wrote.
 */
const downgradeFloors: Readonly<Record<string, Floor>> = {
  '3.5': { toBegin: 32, toContinue: 24 },
  '3.6': { toBegin: 11, toContinue: 11 },
};

/**
 * Why a cluster that runs `running` may not go to `wanted`, or undefined if it may.
 *
 * `running` is one version, or `lowest-highest` while members differ, as in the status of the EtcdQuorum. It is undefined
 * before the cluster has formed: then every version is allowed.
 */
export const upgradeRefusal = (running: string | undefined, wanted: string): string | undefined => {
  if (running === undefined) return undefined;
  const to = parse(wanted);
  const versions = running.split('-').map(parse);
  if (to === undefined || versions.some((version) => version === undefined)) return undefined;
  const [lowest, highest] = (versions as Version[])
    .toSorted(compare)
    .flatMap((version, i, all) => (i === 0 || i === all.length - 1 ? [version] : []));
  if (lowest === undefined) return undefined;
  const top = highest ?? lowest;
  const stage = lowest[1] < top[1] ? 'toContinue' : 'toBegin';
  const asked = `etcd ${running} runs and the claim asks for ${wanted}`;
  if (to[0] !== top[0]) {
    return `${asked}: etcd cannot change its major version; set version back to ${running}`;
  }
  if (to[1] < top[1]) {
    const floor = downgradeFloors[`${to[0]}.${to[1]}`];
    if (to[1] < top[1] - 1) {
      return `${asked}: minor versions go down one at a time; set version to ${top[0]}.${top[1] - 1}.x or stay at ${top[0]}.${top[1]}.x`;
    }
    if (floor === undefined) {
      return `${asked}: etcd ${top[0]}.${top[1]} cannot rewrite its data for ${to[0]}.${to[1]}; set version to ${top[0]}.${top[1]}.x`;
    }
    if (to[2] < floor[stage]) {
      return `${asked}: etcd ${top[0]}.${top[1]} can only go back to ${to[0]}.${to[1]}.${floor.toBegin} or later; set version to that`;
    }
    // While members differ, a member that runs the wanted minor never left it, or has come back to it already.
    return lowest[1] < to[1]
      ? `${asked}: ${lowest.join('.')} still runs; wait until the present change has ended`
      : undefined;
  }
  if (to[1] > lowest[1] + 1) {
    return `${asked}: minor versions go up one at a time; set version to ${lowest[0]}.${lowest[1] + 1}.x first`;
  }
  const floor = upgradeFloors[`${lowest[0]}.${lowest[1]}`];
  if (to[1] > lowest[1] && floor !== undefined && lowest[2] < floor[stage]) {
    return `${asked}: ${to[0]}.${to[1]} can only follow ${lowest[0]}.${lowest[1]}.${floor.toBegin} or later; set version to that first`;
  }
  return undefined;
};

/** `3.6` of `3.6.16`. */
export const minorOf = (version: string): string => version.split('.').slice(0, 2).join('.');

/** Negative if `a` is the lower version. 0 if both are equal, or if one of them is not a version. */
export const compareVersions = (a: string, b: string): number => {
  const [x, y] = [parse(a), parse(b)];
  return x === undefined || y === undefined ? 0 : compare(x, y);
};

/** Negative if `a` has the lower minor version. */
export const compareMinors = (a: string, b: string): number => compareVersions(`${minorOf(a)}.0`, `${minorOf(b)}.0`);

/**
 * Whether every member runs a higher minor than the wanted one. Then etcd has to rewrite its data before a member can run
 * the wanted minor. If one member runs it already, all members have data that this minor can read.
 */
export const needsDowngrade = (running: string | undefined, wanted: string): boolean =>
  (running ?? wanted).split('-').every((version) => compareMinors(version, wanted) > 0);
