/** Converts the values of Bitnami's etcd chart to an EtcdCluster. */

import { API_VERSION, MAX_CLUSTER_NAME_LENGTH, PORTS, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isBoolean, isString, withoutNulls } from '../../util/fields.ts';
import { convertFlags } from '../flags.ts';
import { type Conversion, type InputError, limitReplicas, type Manifest } from '../manifest.ts';
import { checkNewName, convertVersion, type OldCluster } from '../members.ts';
import { keepClients } from '../network.ts';
import { createReader, isBlank, type Json, type Notes, type Reader, valueAt } from '../reader.ts';
import { type ParseYaml, readFlags } from './configuration.ts';
import { convertBackup, convertBootstrap, convertDefragmentation, convertStorage } from './data.ts';
import { withoutDefaults } from './defaults.ts';
import { findSubchart, type ParentName, type Subchart } from './parents.ts';
import { convertPodResources, convertPodSettings } from './pods.ts';
import { PREPARATION } from './preparation.ts';
import { convertNetworkPolicy, convertSecurity } from './security.ts';

type Settings = {
  readonly release: string | undefined;
  /** The chart that has etcd as a subchart, if the user names it. */
  readonly parent: ParentName | 'none' | undefined;
  readonly suffix: string;
  readonly takesOver: boolean;
  readonly parseYaml: ParseYaml;
};

const NOTES: Notes = [
  [
    /^(image\.(registry|repository)|global\.imageRegistry)$/,
    'members run the upstream etcd image. To pull it from a mirror, set spec.image.repository',
  ],
  [/^image\.digest$/, 'members run the upstream etcd image, selected by tag'],
  [
    /^service$/,
    `clients use the operator's Service on port ${PORTS.client}. For a LoadBalancer or NodePort, set spec.externalService`,
  ],
  [/^metrics$/, `members always serve metrics on port ${PORTS.metrics}, so scrape them there`],
  [/^pdb$/, 'the operator always keeps a majority of the members running during drains'],
  [/^persistence\.(labels|annotations)$/, 'use spec.additionalMetadata to set labels and annotations on all objects'],
  [/^networkPolicy\..*Egress$/, "the members' outgoing connections are unrestricted unless you add a NetworkPolicy"],
  [/^(fips|global\.defaultFips)$/, 'members do not run in FIPS mode'],
  [/^auth\.(client|peer)\b/, 'connections use plaintext unless the new spec.tls covers them'],
];

/** `helm get values` starts with a heading, and prints `null` for a release that overrides nothing. Keeps line numbers. */
export const normalizeHelmOutput = (text: string): string =>
  text.replace(/^(USER-SUPPLIED|COMPUTED) VALUES:/, '').replace(/^(\s*)null\s*$/, '$1{}');

const TYPICAL_KEYS = [
  'replicaCount',
  'statefulset.replicaCount',
  'auth.rbac',
  'auth.client',
  'auth.peer',
  'auth.token',
  'image.tag',
  'persistence',
  'resourcesPreset',
  'autoCompactionRetention',
  'extraEnvVars',
  'disasterRecovery',
  'startFromSnapshot',
];

/** Values have no marker, so this is a guess. */
export const looksLikeValues = (document: Json): boolean => {
  const values = findSubchart(document)?.values ?? document;
  const repository = String(valueAt(values, 'image.repository') ?? 'etcd');
  return repository.includes('etcd') && TYPICAL_KEYS.some((path) => valueAt(values, path) !== undefined);
};

const GLOBALS = ['imageRegistry', 'imagePullSecrets', 'storageClass', 'defaultStorageClass', 'defaultFips'];

/** The parent's global values override those of the subchart. Most of them are meant for other charts. */
const inheritGlobals = (parent: Json, subchart: Json): Json => {
  const entries = GLOBALS.map((key) => [key, valueAt(parent, `global.${key}`) ?? valueAt(subchart, `global.${key}`)]);
  return { ...subchart, global: Object.fromEntries(entries) };
};

const truncateName = (name: string): string => name.slice(0, 63).replace(/-$/, '');

/** The name of the chart's StatefulSet and client Service. */
const readFullName = ({ take, warn, reject }: Reader, chart: string, { release, takesOver }: Settings): string => {
  const override = take('fullnameOverride', isString);
  if (override !== undefined) return truncateName(override);
  if (release !== undefined) return truncateName(release.includes(chart) ? release : `${release}-${chart}`);
  if (takesOver) reject(['fullnameOverride'], 'is not set, so a takeover needs --release NAME to find the StatefulSet');
  warn(
    'fullnameOverride',
    `is not set, so the release is assumed to be named ${chart}. If it is not, pass --release NAME`,
  );
  return chart;
};

const convertReplicas = ({ takeCount, warn }: Reader): number => {
  const [current, former] = [takeCount('replicaCount'), takeCount('statefulset.replicaCount')];
  if (current !== undefined && former !== undefined && current !== former)
    warn('statefulset.replicaCount', 'was dropped in favour of replicaCount, which replaced it in chart version 6');
  return limitReplicas(current ?? former ?? 1, 'replicaCount', warn);
};

const buildTakeover = ({ peek, warn, reject, from }: OldCluster, peerAutoTLS: boolean): Json => {
  if (isBlank(peek('command')))
    warn('command', `is not set, so the chart's script re-adds members that the takeover removes. ${PREPARATION}`);
  if (Number(peek('containerPorts.client') ?? PORTS.client) !== PORTS.client)
    reject(['containerPorts', 'client'], `must be ${PORTS.client} for a takeover`);
  return { service: truncateName(`${from}-headless`), statefulSet: from, ...(peerAutoTLS && { peerAutoTLS }) };
};

const convertRelease = (reader: Reader, settings: Settings): Manifest => {
  const { release, suffix, takesOver, parseYaml } = settings;
  const chart = reader.take('nameOverride', isString) ?? 'etcd';
  const from = readFullName(reader, chart, settings);
  const to = withNameSuffix(from, suffix, MAX_CLUSTER_NAME_LENGTH);
  const namespace = reader.take('namespaceOverride', isString);
  const old: OldCluster = { ...reader, from, to, namespace: namespace ?? 'NAMESPACE', takesOver };
  checkNewName(old, old.peek('fullnameOverride') ? 'fullnameOverride' : '--release');
  old.ignore('image.tag');
  const version = convertVersion(old, 'image.tag', String(old.peek('image.tag')));
  const { tls, auth, flags, peerAutoTLS } = convertSecurity(old);
  const storage = convertStorage(old);
  const context = { version, size: storage.size, hasClientTls: tls?.client !== undefined };
  const labels = {
    'app.kubernetes.io/name': chart,
    'app.kubernetes.io/instance': release ?? from,
    'app.kubernetes.io/component': 'etcd',
  };
  const spec = omitUndefined({
    replicas: convertReplicas(old),
    version,
    storage,
    resources: convertPodResources(old),
    ...convertFlags([...flags, ...readFlags(old, parseYaml)], context, old.warn),
    ...convertPodSettings(old, labels),
    tls,
    auth,
    networkPolicy: convertNetworkPolicy(old),
    backup: convertBackup(old),
    defragmentation: convertDefragmentation(old),
    bootstrap: convertBootstrap(old),
    takeover: takesOver ? buildTakeover(old, peerAutoTLS) : undefined,
  });
  old.warnRest(NOTES);
  return { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: omitUndefined({ name: to, namespace }), spec };
};

/** Says which defaults were assumed for values that may be only the user's overrides. */
const describeDefaults = ({ path, parent }: Subchart): string =>
  parent === undefined
    ? `Values: ${path.join('.')} may lack defaults that the parent chart sets, such as turning authentication off. To include them, convert the output of helm get values --all, or pass --parent for APISIX or Milvus.`
    : `Values: ${path.join('.')} got the defaults of the current ${parent.title} chart. For those of your version, convert the output of helm get values --all. If this is another chart, pass --parent none.`;

export const convertValues = (input: Json, settings: Settings): Conversion => {
  const subchart = findSubchart(input, settings.parent);
  const locate = (path: InputError['path']): InputError['path'] =>
    subchart === undefined || /^(global\b|--)/.test(String(path[0])) ? path : [...subchart.path, ...path];
  const describe = (path: InputError['path'], why: string): string => `Values: ${locate(path).join('.')} ${why}.`;
  const warnings = new Set<string>();
  const errors: InputError[] = [];
  const values = withoutNulls(subchart === undefined ? input : inheritGlobals(input, subchart.values));
  const reader = createReader(withoutDefaults(values), {
    warn: (path, why) => void warnings.add(describe([path], why)),
    reject: (path, why) => void errors.push({ object: 0, path: locate(path), message: describe(path, why) }),
    hasTemplates: true,
  });
  if (reader.take('enabled', isBoolean) === false) reader.reject(['enabled'], 'is false, so this release runs no etcd');
  reader.ignore(...(subchart?.parent?.clientValues ?? []));
  // Hardly anyone overrides both values, so they mark a complete set.
  if (subchart !== undefined && !('clusterDomain' in subchart.values && 'nameOverride' in subchart.values))
    warnings.add(describeDefaults(subchart));
  const manifest = convertRelease(reader, settings);
  const added = keepClients(manifest.spec, (text) => warnings.add(`Values: ${text}.`));
  return { manifests: [{ ...manifest, spec: { ...manifest.spec, ...added } }], warnings: [...warnings], errors };
};
