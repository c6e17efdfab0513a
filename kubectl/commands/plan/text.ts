/** Writes the answer of `plan` for people. */

import { indented } from '../../advice/explain-text.ts';
import { type ClusterForecast, INTERRUPTING, type SimulatedStep } from '../../cluster/forecast.ts';
import type { Cause } from '../../cluster/health.ts';
import { notShownText } from '../../cluster/status-text.ts';
import { labelled, type Page, paint, sections, wrap } from '../../util/terminal.ts';

const WORDS: Readonly<Record<SimulatedStep['do'], (member: string) => string>> = {
  RestartMember: (member) => `${member} restarts on its data`,
  AddMember: (member) => `${member} joins, and copies all data from the others`,
  RemoveMember: (member) => `${member} leaves, and its data is deleted`,
  ReplaceMember: (member) =>
    `${member} is replaced: its data is in memory, so the new member copies it from the others`,
  StopMember: (member) => `${member} stops, and keeps its data`,
  StartMember: (member) => `${member} starts again on its data`,
  GrowVolume: (member) => `the volume of ${member} grows while the member runs`,
  WriteMetadata: () => 'the operator writes labels and annotations to Pods and volumes. No member restarts for that',
  PrepareDowngrade: () => 'etcd rewrites its data for the lower version',
  CancelDowngrade: () => 'etcd cancels the downgrade that is under way',
  EnableAuth: () => 'etcd asks every client for a password from now on',
  DisableAuth: () => 'etcd asks no client for a password any more',
};

const stepText = ({ do: what, member = '', leads, unsure }: SimulatedStep): string =>
  `${WORDS[what](unsure === true ? `${member}, or another member,` : member)}${leads === true ? '. It leads, so it comes last' : ''}${unsure === true ? '. etcd elects another leader before this, and the leader comes last' : ''}`;

const headOf = ({ name, outcome, steps, makes, refusal }: ClusterForecast): string => {
  if (outcome === 'Nothing') return `Nothing happens to ${name}: no member and no other object of it changes.`;
  if (makes !== undefined && outcome !== 'Refused') {
    const volume = makes.volume === undefined ? 'its data in memory' : `a volume of ${makes.volume}`;
    const each = makes.members === 1 ? `one member, with ${volume}` : `${makes.members} members, each with ${volume}`;
    return `This makes a new cluster ${name} with etcd ${makes.version} and ${each}.`;
  }
  if (outcome === 'New') return `This makes a new cluster ${name} without members, since replicas is 0.`;
  if (refusal !== undefined) {
    return steps.length === 0
      ? `This edit of ${name} is refused. No member changes.`
      : `A part of this edit of ${name} is refused. The operator carries out the rest.`;
  }
  if (outcome === 'Stops' && steps.length === 0)
    return `The operator would hold this edit of ${name}. No member changes.`;
  if (steps.some((step) => step.do === 'StopMember')) {
    return `This edit pauses ${name}: all members stop, and clients are not served.`;
  }
  const restarts = steps.filter((step) => INTERRUPTING.includes(step.do)).length;
  if (restarts === 0) return `This edit changes ${name}, and no running member restarts.`;
  return `This edit changes ${name}. ${restarts === 1 ? 'One member restarts' : `${restarts} members restart, one at a time`}.`;
};

/** The API server has no reasons of ours. */
const refusalText = ({ reason, message }: Cause): string =>
  reason === 'ApiServer' ? message : `${reason}: ${message}`;

export const forecastText = (page: Page, forecast: ClusterForecast): string => {
  const { outcome, refusal, waitsFor, steps, stops, objects, remarks, notShown } = forecast;
  const tone = outcome === 'Refused' ? 'bad' : outcome === 'Stops' ? 'warn' : 'bold';
  const others = Map.groupBy(objects, ({ change }) => change);
  return sections(
    wrap(headOf(forecast), page.width).map((line) => paint(page, tone, line)),
    [
      ...(refusal === undefined ? [] : labelled(page, 'Refused', [refusalText(refusal)], 'bad')),
      ...waitsFor.flatMap(({ reason, message }) => labelled(page, 'Waits for', [`${reason}: ${message}`], 'warn')),
    ],
    steps.length === 0
      ? []
      : [
          paint(
            page,
            'bold',
            waitsFor.length === 0 ? 'What the operator does, in this order' : 'Then it does this, in this order',
          ),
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
    outcome === 'Nothing' ? [] : ['Nothing was changed.'],
  );
};
