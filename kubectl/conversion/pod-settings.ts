/**
 * What becomes of the settings of a Pod, whether they come from chart values, another operator's manifest or a running
 * StatefulSet. docs/reference/converted-settings.md has the same in a table.
 */
import { CONTAINER, PORTS } from '../../api/names.ts';
import type { Json } from '../util/fields.ts';
import { DROPPED, TOOL_KEYS, type Warn } from './manifest.ts';

const PATCH = 'see docs/reference/converted-settings.md';

/** Fields that the spec lacks, but that an EtcdPolicy may patch into the members' Pods. */
export const PATCHABLE_FIELDS = [
  'dnsConfig',
  'dnsPolicy',
  'hostAliases',
  'initContainers',
  'runtimeClassName',
  'schedulerName',
  'serviceAccountName',
  'terminationGracePeriodSeconds',
] as const;

const byPatch = (what: string): string => `was dropped, because only an EtcdPolicy can ${what}; ${PATCH}`;

/** Patterns for a field of a Pod or its etcd container, and for the names that Bitnami's chart has for it. */
const DESTINATIONS: readonly (readonly [pattern: string, why: string])[] = [
  [`${PATCHABLE_FIELDS.join('|')}|serviceAccount`, byPatch('set it for members')],
  [String.raw`sidecars|containers\[[^\]]*\]`, byPatch('add containers to members')],
  [String.raw`(env|etcdEnv|extraEnvVars)\[GO(MEMLIMIT|GC|MAXPROCS|DEBUG)\]`, byPatch("set Go's runtime variables")],
  [
    String.raw`(podS|containerS|s)ecurityContext(\..+)?`,
    `was dropped; members run as a non-root user under the restricted Pod Security Standard. For other user IDs, ${PATCH}`,
  ],
  [String.raw`\w+Probe`, `${DROPPED}; the operator sets the probes`],
  [
    String.raw`(extraV|v)olume(s|Mounts|ClaimTemplates)(\[.*\])?`,
    `${DROPPED}; members have one volume for their data, and the Secrets of spec.tls and spec.auth`,
  ],
];

const POD = String.raw`(spec\.pod\.|spec\.podTemplate\.spec\.)?(containers\[etcd\]\.)?`;

/** Completes a sentence that starts with the path of a setting which was not converted. */
export const whyDropped = (path: string): string =>
  DESTINATIONS.find(([pattern]) => new RegExp(`^${POD}(${pattern})$`).test(path))?.[1] ?? DROPPED;

type Strings = Readonly<Record<string, string>>;

/** Metadata with which a chart restarts its Pods, or that names a container which members lack. */
const OF_OLD_PODS = new RegExp(
  String.raw`^(checksum/|helm\.sh/chart$|app\.kubernetes\.io/version$|container\.apparmor\.security\.beta\.kubernetes\.io/(?!${CONTAINER}$))`,
);

const SCRAPE_PORT = 'prometheus.io/port';

/** Builds `spec.podMetadata`. `at` has the paths of the two maps in the input. */
export const convertPodMetadata = (
  given: { readonly labels?: Strings | undefined; readonly annotations?: Strings | undefined },
  at: { readonly labels: string; readonly annotations: string },
  warn: Warn,
): Json | undefined => {
  const convertEntry = (path: string, [key, value]: readonly [string, string]): [string, string][] => {
    if (TOOL_KEYS.test(key) || OF_OLD_PODS.test(key)) {
      warn(path, 'was dropped, because it describes the old Pods');
      return [];
    }
    // etcd also serves its metrics on the client port.
    if (key !== SCRAPE_PORT || Number(value) === PORTS.client || Number(value) === PORTS.metrics) return [[key, value]];
    warn(path, `is ${value} and became ${PORTS.metrics}, where members serve their metrics without TLS`);
    return [[key, String(PORTS.metrics)]];
  };
  const maps = (['labels', 'annotations'] as const).flatMap((kind) => {
    const entries = Object.entries(given[kind] ?? {}).flatMap((entry) =>
      convertEntry(`${at[kind]}[${entry[0]}]`, entry),
    );
    return entries.length === 0 ? [] : [[kind, Object.fromEntries(entries)]];
  });
  return maps.length === 0 ? undefined : Object.fromEntries(maps);
};
