/** Changes the installed operator as values of its Helm chart would. */
import { join } from 'node:path';
import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { Pod, PodList } from 'kubernetes-types/core/v1.js';
import { binaryPath, builds } from '../../../../scripts/lib/builds.ts';
import { run } from '../../../../scripts/lib/command.ts';
import { versions } from '../../../../scripts/lib/versions.ts';
import { functionName, runtimeName, systemNamespace } from '../../../../scripts/release/names.ts';
import { eventually, notYet } from '../../../e2e/support/eventually.ts';
import { getFromApiServer } from '../control-plane.ts';
import { adminKubectl, parseManifests } from '../manifests.ts';
import { COMPONENT_TIMEOUT_MS } from '../processes.ts';
import { tolerations } from './settings.ts';

const chart = join(import.meta.dirname, '../../../../deploy/chart');

const restrictedValues = {
  platformUserIDs: true,
  runtime: { pod: { tolerations } },
  function: { pod: { tolerations } },
};

const components = [
  {
    kind: 'Deployment',
    name: runtimeName,
    deploymentPath: '',
    pods: `${systemNamespace}/pods?labelSelector=app.kubernetes.io/name=${runtimeName}`,
  },
  {
    kind: 'DeploymentRuntimeConfig',
    name: functionName,
    deploymentPath: '/spec/deploymentTemplate',
    pods: `crossplane-system/pods?labelSelector=app.kubernetes.io/component=${functionName}`,
  },
] as const;
type Component = (typeof components)[number];

/** Returns the Pods of the controller and the function, except those that are terminating. */
export async function operatorPods(): Promise<Pod[]> {
  return (await Promise.all(components.map(listPods))).flat();
}

async function listPods({ pods }: Component): Promise<Pod[]> {
  const { items } = JSON.parse((await getFromApiServer(`/api/v1/namespaces/${pods}`)).body) as PodList;
  return items.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
}

/**
 * Renders the chart, copies the fields that the values affect to the installed objects, and waits for the new Pods.
 * Helm cannot upgrade the installation itself, because that was applied with kubectl.
 */
export async function configureOperator(profile: 'restricted' | 'default'): Promise<void> {
  const helm = binaryPath(builds.helm, 'helm');
  const flags = ['--namespace', systemNamespace, '--kube-version', versions.kubernetes, '--values', '-'];
  const rendered = parseManifests(
    await run([helm, 'template', 'etcd-operator', chart, ...flags], {
      input: JSON.stringify(profile === 'restricted' ? restrictedValues : {}),
    }),
  );
  await Promise.all(
    components.map(async (component) => {
      const { kind, name, deploymentPath } = component;
      const object = rendered.find((manifest) => manifest.kind === kind && manifest.metadata.name === name) as
        | (Deployment & { spec: { deploymentTemplate?: Deployment } })
        | undefined;
      const pod = (object?.spec.deploymentTemplate ?? object)?.spec?.template.spec;
      if (pod === undefined) throw new Error(`the chart has no ${kind} ${name}`);
      const patch = Object.entries({
        securityContext: pod.securityContext,
        tolerations: pod.tolerations,
        'containers/0/args': pod.containers[0]?.args,
      }).map(([field, value = null]) => ({ op: 'add', path: `${deploymentPath}/spec/template/spec/${field}`, value }));
      await adminKubectl(['-n', systemNamespace, 'patch', kind, name, '--type=json', '-p', JSON.stringify(patch)]);
      await waitForPods(component, pod.securityContext?.runAsUser);
    }),
  );
}

/** Crossplane names and updates the function's Deployment, so a rollout is recognized by the Pods' `runAsUser`. */
function waitForPods(component: Component, runAsUser: number | undefined): Promise<void> {
  return eventually(
    `the Pods of ${component.name} are replaced`,
    async () => {
      const pods = await listPods(component);
      if (pods.length === 0) notYet('there are none');
      for (const { metadata, spec, status } of pods) {
        if (spec?.securityContext?.runAsUser !== runAsUser) notYet(`${metadata?.name} is outdated`);
        const ready = status?.conditions?.find(({ type }) => type === 'Ready');
        if (ready?.status !== 'True') notYet(`${metadata?.name} is not ready`);
      }
    },
    { deadlineMs: COMPONENT_TIMEOUT_MS },
  );
}
