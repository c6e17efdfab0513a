/** Converts the member settings that the CoreOS operator and the Bitnami chart have in common. */
import { clusterLabels, memberSelector } from '../../api/names.ts';
import { matchesSelector, type Selector, toRequirements } from '../../api/selectors.ts';
import { compareMinors } from '../../api/upgrade-path.ts';
import { isList, isRecord } from '../util/fields.ts';
import { convertQuantity } from './manifest.ts';
import { type Json, nonEmpty, type Reader } from './reader.ts';

export type OldCluster = Reader & {
  /** The names of the old and the new cluster. */
  readonly from: string;
  readonly to: string;
  readonly namespace: string;
  readonly takesOver: boolean;
};

/** The oldest supported minor version, which is the only one that can join 3.4 members. */
export const OLDEST_VERSION = '3.5.35';
const DEFAULT_VERSION = '3.6.16';

/** Large enough for etcd's default quota. */
export const DEFAULT_SIZE = '8Gi';

export const convertVersion = ({ warn, reject, takesOver }: OldCluster, path: string, tag: string): string => {
  const [, minor, patch] = /^v?(3\.\d+)(\.\d+)?(?![\d.])/.exec(tag) ?? [];
  const isBefore = (version: string): boolean => compareMinors(`${minor}.0`, version) < 0;
  const running = `${minor}${patch ?? ''}`;
  if (takesOver && isBefore('3.4.0')) {
    reject(
      path.split('.'),
      `means etcd ${running}, but a takeover requires 3.4 or later; upgrade the old cluster one minor version at a time, or convert without --takeover and restore a snapshot`,
    );
  }
  if (isBefore(OLDEST_VERSION)) {
    warn(
      path,
      `means etcd ${running}, but the operator requires 3.5 or later, so the new cluster runs ${OLDEST_VERSION}, without the v2 API`,
    );
    return OLDEST_VERSION;
  }
  if (patch !== undefined) return running;
  // A guess that is too low blocks a takeover, whereas one that is too high would upgrade the cluster.
  const version = (minor === undefined ? takesOver : isBefore(DEFAULT_VERSION)) ? OLDEST_VERSION : DEFAULT_VERSION;
  warn(path, `names no exact etcd version, so ${version} was assumed. Set spec.version to the version that is running`);
  return version;
};

export const convertResources = ({ take, reject }: Reader, at: string): Json | undefined => {
  const convertList = (path: string): Json | undefined => {
    const entries = Object.entries(take(path, isRecord) ?? {});
    return nonEmpty(
      Object.fromEntries(
        entries.map(([name, value]) => [name, convertQuantity(value, [...path.split('.'), name], reject)]),
      ),
    );
  };
  return nonEmpty({ requests: convertList(`${at}.requests`), limits: convertList(`${at}.limits`) });
};

/**
 * A takeover gives the old Pods the cluster label too. Without the instance label, a required anti-affinity would keep
 * new members off their nodes.
 */
const selectNewMembers = (cluster: string): Selector => ({
  matchLabels: { ...memberSelector(cluster), 'app.kubernetes.io/instance': cluster },
});

/** A Pod affinity or anti-affinity among the members of a cluster, by node. */
export const buildMemberAffinity = (cluster: string, isRequired: boolean): Json => {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: selectNewMembers(cluster) };
  return isRequired
    ? { requiredDuringSchedulingIgnoredDuringExecution: [term] }
    : { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: term }] };
};

const isSelector = (value: unknown): value is Selector => {
  if (!isRecord(value)) return false;
  const { matchLabels = {}, matchExpressions = [] } = value;
  return (
    isRecord(matchLabels) &&
    isList(matchExpressions) &&
    matchExpressions.every((expression) => isRecord(expression) && isList(expression.values ?? []))
  );
};

type Labels = Readonly<Record<string, string>>;

/** The labels that only the old Pods have, and the user's, which the new Pods get too. */
export type PodLabels = { readonly old: Labels; readonly kept: Labels | undefined };

const COUNTS = ['maxSkew', 'minDomains', 'weight', 'tolerationSeconds'];

/** Scheduling rules are copied whole, so a quoted number would reach the API server, which rejects it. */
const unquoteCounts = (value: unknown, key = ''): unknown => {
  if (typeof value === 'string') return COUNTS.includes(key) && /^\d{1,15}$/.test(value) ? Number(value) : value;
  if (isList(value)) return value.map((item) => unquoteCounts(item));
  // A label can have any name, and its value is always a string.
  if (!isRecord(value) || key === 'matchLabels') return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, unquoteCounts(inner, name)]));
};

export const convertTolerations = ({ take }: Reader, path: string): unknown => unquoteCounts(take(path, isList));

/** Takes scheduling rules. Those that select the old Pods by labels that members lack would silently stop working. */
export const convertRules = (
  { take, warn, reject, to }: OldCluster,
  path: string,
  is: (value: unknown) => value is object,
  { old, kept }: PodLabels,
): unknown => {
  const convertSelector = (selector: Selector): Selector => {
    if (!matchesSelector({ ...old, ...kept }, selector)) {
      if (toRequirements(selector).some(({ key }) => Object.hasOwn(old, key)))
        warn(
          path,
          'has a labelSelector for other Pods, which was copied unchanged. Update it if it is meant for etcd members',
        );
      return selector;
    }
    if (!matchesSelector({ ...kept, ...clusterLabels(to) }, selector)) {
      warn(path, `selected the old Pods by labels that members lack, and now selects the members of ${to}`);
      return selectNewMembers(to);
    }
    warn(path, 'selects both old and new members, so a strict rule may need more nodes while both run');
    return selector;
  };
  const rules = take(path, is);
  return (
    rules &&
    JSON.parse(JSON.stringify(unquoteCounts(rules)), (key, value) => {
      if (key !== 'labelSelector') return value;
      if (isSelector(value)) return convertSelector(value);
      return reject(
        path.split('.'),
        'has an invalid labelSelector; matchLabels must be a map, and matchExpressions and values must be lists',
      );
    })
  );
};

export type SecretRef = { readonly name: string };

/**
 * Asks the user for a TLS Secret. The old one cannot be reused: its certificate lacks the new names, and its keys are
 * usually named differently. `oldNames` are the DNS names that clients keep using after a takeover.
 */
export const requestCertificate = (
  { to, namespace, takesOver, warn }: OldCluster,
  role: 'server' | 'peer' | 'operator',
  { path, reason, oldNames = [], anyCA = false }: CertificateNeed,
): SecretRef => {
  const hosts = [`*.${to}`, role === 'server' ? `${to}-client` : to, ...(takesOver ? oldNames : [])];
  const subject =
    role === 'operator'
      ? 'as a client certificate (with authentication, for the common name root)'
      : `for ${hosts.map((host) => `${host}.${namespace}.svc`).join(', ')}${role === 'server' ? ' and any other name that clients use' : ''}`;
  const issuer = takesOver && !anyCA ? " by the old members' CA" : '';
  const name = `${to}-${role}`;
  warn(path, `${reason}. Create a Secret ${name} with tls.crt, tls.key and ca.crt, issued${issuer} ${subject}`);
  return { name };
};

type CertificateNeed = {
  readonly path: string;
  readonly reason: string;
  readonly oldNames?: readonly string[];
  readonly anyCA?: boolean;
};

export const checkNewName = ({ from, to, takesOver, reject }: OldCluster, path: string): void => {
  if (takesOver && from === to)
    reject(path.split('.'), `gives the new cluster the name of the old Service ${from}; a takeover needs an --ending`);
  if (!/^[a-z]([-a-z0-9]*[a-z0-9])?$|\$/.test(to))
    reject(
      path.split('.'),
      `results in the name ${to}, which must start with a letter and contain only lowercase letters, digits and '-'`,
    );
};
