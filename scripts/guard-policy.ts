/** Writes the expressions that the guard shares with the generated admission policies into its manifest. */
import { isMap, isSeq, parseAllDocuments } from 'yaml';
import { BY_A_USER, mayOnPods } from '../functions/policy/admission.ts';
import { replaceRange } from './schema-yaml.ts';

export const GUARD = 'deploy/policy/guard.yaml';

const SHARED = [
  ['matchConditions', BY_A_USER],
  ['variables', { name: 'canDeletePods', expression: mayOnPods('delete') }],
] as const;

export const withSharedExpressions = (manifest: string): string =>
  SHARED.reduce((text, [list, entry]) => {
    const entries = parseAllDocuments(text)[0]?.getIn(['spec', list]);
    const found = isSeq(entries) && entries.items.find((item) => isMap(item) && item.get('name') === entry.name);
    if (!isMap(found) || !found.range) throw new Error(`${GUARD}: spec.${list} has no entry ${entry.name}`);
    return replaceRange(text, found.range, entry);
  }, manifest);
