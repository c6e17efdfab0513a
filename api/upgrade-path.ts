/** The allowed etcd upgrade and downgrade paths, which the controller checks before it restarts any member. */

type Version = readonly [major: number, minor: number, patch: number];

const parse = (text: string): Version | undefined => {
  const match = /^(\d+)\.(\d+)\.(\d+)$/.exec(text);
  return match === null ? undefined : [Number(match[1]), Number(match[2]), Number(match[3])];
};

const compare = (a: Version, b: Version): number => a[0] - b[0] || a[1] - b[1] || a[2] - b[2];

/**
 * The minimum patch of the older minor version in a change between two minors. `toBegin` follows etcd's upgrade guides.
 * `toContinue` applies once members run both minors: rejecting the change then would strand the cluster, so it excludes
 * only patches that crash a member.
 */
type Floor = { readonly toBegin: number; readonly toContinue: number };

/**
 * Keyed by the running minor. Up to 3.5.23, a member can have stale learner records that make 3.6 exit with "too many
 * learners" (etcd issues 19557 and 20793). Up to 3.5.25, removed members can remain in the database, and 3.6 lists them
 * again.
 */
const upgradeFloors: Readonly<Record<string, Floor>> = {
  '3.5': { toBegin: 32, toContinue: 24 },
  '3.6': { toBegin: 11, toContinue: 0 },
};

/**
 * Keyed by the target minor. etcd cannot be downgraded to a minor that is not listed: 3.5 and earlier have the
 * downgrade API but do not migrate their storage. 3.5 has the same minimum as above so that the cluster can be upgraded
 * again. Before 3.6.11, a 3.6 member exits on data written by 3.7.
 */
const downgradeFloors: Readonly<Record<string, Floor>> = {
  '3.5': { toBegin: 32, toContinue: 24 },
  '3.6': { toBegin: 11, toContinue: 11 },
};

/**
 * Returns why a cluster cannot move from the running version to the requested one, or undefined if it can.
 *
 * `running` is a single version, or `lowest-highest` while members differ, as in the EtcdQuorum's status. It is
 * undefined before bootstrap, when any version is allowed.
 */
export const validateVersionChange = (running: string | undefined, target: string): string | undefined => {
  if (running === undefined) return undefined;
  const to = parse(target);
  const versions = running.split('-').map(parse);
  if (to === undefined || versions.some((version) => version === undefined)) return undefined;
  const [lowest, highest] = (versions as Version[])
    .toSorted(compare)
    .flatMap((version, i, all) => (i === 0 || i === all.length - 1 ? [version] : []));
  if (lowest === undefined) return undefined;
  const top = highest ?? lowest;
  const stage = lowest[1] < top[1] ? 'toContinue' : 'toBegin';
  const prefix = `etcd ${running} is running and the spec requests ${target}`;
  if (to[0] !== top[0]) {
    return `${prefix}: etcd cannot change its major version; set version back to ${running}`;
  }
  if (to[1] < top[1]) {
    const floor = downgradeFloors[`${to[0]}.${to[1]}`];
    if (to[1] < top[1] - 1) {
      return `${prefix}: minor versions must be downgraded one at a time; set version to ${top[0]}.${top[1] - 1}.x or stay at ${top[0]}.${top[1]}.x`;
    }
    if (floor === undefined) {
      return `${prefix}: etcd ${top[0]}.${top[1]} cannot be downgraded to ${to[0]}.${to[1]}; set version to ${top[0]}.${top[1]}.x`;
    }
    if (to[2] < floor[stage]) {
      return `${prefix}: etcd ${top[0]}.${top[1]} can only be downgraded to ${to[0]}.${to[1]}.${floor.toBegin} or later; set version accordingly`;
    }
    // While versions are mixed, a member on the target minor either never left it or has already been downgraded.
    return lowest[1] < to[1]
      ? `${prefix}: ${lowest.join('.')} is still running; wait for the current version change to finish`
      : undefined;
  }
  if (to[1] > lowest[1] + 1) {
    return `${prefix}: minor versions must be upgraded one at a time; set version to ${lowest[0]}.${lowest[1] + 1}.x first`;
  }
  const floor = upgradeFloors[`${lowest[0]}.${lowest[1]}`];
  if (to[1] > lowest[1] && floor !== undefined && lowest[2] < floor[stage]) {
    return `${prefix}: upgrading to ${to[0]}.${to[1]} requires ${lowest[0]}.${lowest[1]}.${floor.toBegin} or later; set version to that first`;
  }
  return undefined;
};

/** Returns `3.6` for `3.6.16`. */
export const minorOf = (version: string): string => version.split('.').slice(0, 2).join('.');

/** Negative if `a` is the lower version. 0 if both are equal, or if one of them is not a version. */
export const compareVersions = (a: string, b: string): number => {
  const [x, y] = [parse(a), parse(b)];
  return x === undefined || y === undefined ? 0 : compare(x, y);
};

/** Negative if `a` has the lower minor version. */
export const compareMinors = (a: string, b: string): number => compareVersions(`${minorOf(a)}.0`, `${minorOf(b)}.0`);

/**
 * Whether every member runs a higher minor than the target, in which case etcd must migrate its storage before any
 * member is downgraded. If one member already runs the target minor, all members have data that it can read.
 */
export const needsDowngrade = (running: string | undefined, target: string): boolean =>
  (running ?? target).split('-').every((version) => compareMinors(version, target) > 0);
