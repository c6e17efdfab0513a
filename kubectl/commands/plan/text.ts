/** Formats the output of `plan`. */

import { indented } from '../../advice/explain-text.ts';
import { type ClusterForecast, DISRUPTIVE_STEPS, type SimulatedStep } from '../../cluster/forecast.ts';
import type { Cause } from '../../cluster/health.ts';
import { notShownText } from '../../cluster/status-text.ts';
import { colourize, labelled, type Page, sections, wrap } from '../../util/terminal.ts';

const STEP_DESCRIPTIONS: Readonly<Record<SimulatedStep['do'], (member: string) => string>> = {
  RestartMember: (member) => `${member} restarts with its existing data`,
  AddMember: (member) => `${member} joins and replicates all data from the others`,
  RemoveMember: (member) => `${member} is removed and its data is deleted`,
  ReplaceMember: (member) =>
    `${member} is replaced: its data is deleted, and the new member replicates it from the others`,
  StopMember: (member) => `${member} stops and keeps its data`,
  StartMember: (member) => `${member} starts with its existing data`,
  ResizeMember: (member) => `${member} is resized while it runs, or restarts if its node has no room`,
  GrowVolume: (member) => `the volume of ${member} is expanded while the member runs`,
  WriteMetadata: () => 'the operator updates labels and annotations in place, without restarting members',
  PrepareDowngrade: () => 'etcd rewrites its data for the lower version',
  CancelDowngrade: () => 'etcd cancels the downgrade in progress',
  EnableAuth: () => 'etcd enables authentication, so every client must authenticate',
  DisableAuth: () => 'etcd disables authentication, so clients no longer need a password',
};

const stepText = ({ do: what, member = '', leads, unsure, unchecked, standIn }: SimulatedStep): string =>
  standIn === true
    ? `${member} ${what === 'AddMember' ? 'joins as a stand-in, if a node has room for it' : 'is removed, because no stand-in is needed any more'}`
    : `${STEP_DESCRIPTIONS[what](unsure === true ? `${member}, or another member,` : member)}${unchecked === true ? ', if its StorageClass allows that' : ''}${leads === true ? '. It is the leader, so it goes last' : ''}${unsure === true ? '. etcd elects a new leader before this step, and the leader goes last' : ''}`;

const headline = ({ name, outcome, steps, makes, resumes, refusal }: ClusterForecast): string => {
  if (resumes !== undefined && refusal === undefined) {
    const cluster = `${name} (cluster ID ${resumes.clusterID})`;
    if (outcome === 'Stops')
      return `The deleted cluster ${cluster} has retained volumes, but cannot resume with this spec.`;
    return resumes.from === 'RetainedVolumes'
      ? `This brings back the deleted cluster ${cluster} with its data, from its retained volumes.`
      : `This adopts the orphaned members of ${cluster} with their data.`;
  }
  if (outcome === 'Nothing') return `No changes to ${name}: its members and other objects stay as they are.`;
  if (makes !== undefined && outcome !== 'Refused') {
    const volume = makes.volume === undefined ? 'in-memory storage' : `a volume of ${makes.volume}`;
    const each = makes.members === 1 ? `one member, with ${volume}` : `${makes.members} members, each with ${volume}`;
    return `This creates a new cluster ${name} with etcd ${makes.version} and ${each}.`;
  }
  if (outcome === 'New') return `This creates a new cluster ${name} without members, because replicas is 0.`;
  if (refusal !== undefined) {
    return steps.length === 0
      ? `This edit of ${name} is rejected. No members change.`
      : `Part of this edit of ${name} is rejected. The operator applies the rest.`;
  }
  if (outcome === 'Stops') {
    return steps.length === 0
      ? `The operator would put this edit of ${name} on hold. No members change.`
      : `The operator would start this edit of ${name}, but could not finish it.`;
  }
  if (steps.some((step) => step.do === 'StopMember')) {
    return `This edit pauses ${name}: all members stop, and clients are not served.`;
  }
  const replaced = steps.filter((step) => step.do === 'ReplaceMember').length;
  if (replaced > 0)
    return `This edit changes ${name}. ${replaced === 1 ? 'One member is replaced' : `${replaced} members are replaced, one at a time`}.`;
  const restarts = steps.filter((step) => DISRUPTIVE_STEPS.includes(step.do)).length;
  if (restarts === 0) return `This edit changes ${name} without restarting any running member.`;
  return `This edit changes ${name}. ${restarts === 1 ? 'One member restarts' : `${restarts} members restart, one at a time`}.`;
};

/** A rejection by the API server has no operator reason to show. */
const refusalText = ({ reason, message }: Cause): string =>
  reason === 'ApiServer' ? message : `${reason}: ${message}`;

export const forecastText = (page: Page, forecast: ClusterForecast): string => {
  const { outcome, refusal, waitsFor, steps, stops, objects, remarks, notShown } = forecast;
  const tone = outcome === 'Refused' ? 'bad' : outcome === 'Stops' ? 'warn' : 'bold';
  const others = Map.groupBy(objects, ({ change }) => change);
  return sections(
    wrap(headline(forecast), page.width).map((line) => colourize(page, tone, line)),
    [
      ...(refusal === undefined ? [] : labelled(page, 'Rejected', [refusalText(refusal)], 'bad')),
      ...waitsFor.flatMap(({ reason, message }) => labelled(page, 'Waits for', [`${reason}: ${message}`], 'warn')),
    ],
    steps.length === 0
      ? []
      : [
          colourize(page, 'bold', waitsFor.length === 0 ? 'Steps, in order' : 'Subsequent steps, in order'),
          ...steps.flatMap((step, at) =>
            indented(page, stepText(step)).map((line, row) =>
              row === 0 ? `${`${at + 1}.`.padStart(4)} ${line.trimStart()}` : ` ${line}`,
            ),
          ),
        ],
    stops === undefined ? [] : labelled(page, 'Then waits', [`${stops.reason}: ${stops.message}`], 'warn'),
    [
      ...[...others].flatMap(([change, all]) =>
        labelled(page, change, [all.map(({ kind, name }) => `${kind} ${name}`).join(', ')]),
      ),
      ...remarks.flatMap((remark) => labelled(page, 'Note', [remark])),
    ],
    notShownText(page, notShown),
    outcome === 'Nothing' ? [] : ['This is a preview. Nothing was changed.'],
  );
};
