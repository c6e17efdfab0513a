/** Formats the output of `check`: one line per check, with the suggested fix below it. */

import { withDocURLs } from '../../../api/docs.ts';
import { colourize, labelled, type Page, sections, type Tone, wrap } from '../../util/terminal.ts';
import type { InstallationCheck } from './model.ts';
import type { Check, Result } from './result.ts';

const RESULT_LABELS: Readonly<Record<Result, string>> = {
  Good: 'ok',
  Warning: 'warning',
  Bad: 'FAILED',
  Unknown: 'unknown',
};
const TONES: Readonly<Record<Result, Tone>> = { Good: 'good', Warning: 'warn', Bad: 'bad', Unknown: 'warn' };

const headline = ({ beforeInstall, result }: InstallationCheck): string => {
  const what = beforeInstall ? 'This Kubernetes cluster can run the operator' : 'The operator is installed correctly';
  switch (result) {
    case 'Good':
      return `${what}.`;
    case 'Warning':
      return `${what}, but there are warnings.`;
    case 'Unknown':
      return `Cannot determine whether ${what.charAt(0).toLowerCase()}${what.slice(1)}: some checks could not run.`;
    case 'Bad':
      return beforeInstall
        ? 'This Kubernetes cluster cannot run the operator yet.'
        : 'The operator cannot work correctly until you fix the failed checks.';
  }
};

/** Display names for checks whose `name` cannot change because it is part of the JSON output. */
const LABELS: Readonly<Record<string, string>> = {
  growth: 'expansion',
  rights: 'permissions',
  runtime: 'controller',
  'your rights': 'your access',
};

const RESULT_WIDTH = 9;
const NAME_WIDTH = 15;

const checkLines = (page: Page, { name, result, says, todo }: Check): string[] => {
  const indent = ' '.repeat(2 + RESULT_WIDTH + NAME_WIDTH);
  const lines = wrap(says, Math.max(page.width - indent.length, NAME_WIDTH));
  const head = `  ${colourize(page, TONES[result], RESULT_LABELS[result].padEnd(RESULT_WIDTH))}${(LABELS[name] ?? name).padEnd(NAME_WIDTH)}`;
  return [
    ...lines.map((line, at) => `${at === 0 ? head : indent}${line}`),
    // Commands are never wrapped, so that they can be copied.
    ...(todo === undefined ? [] : [`${indent}-> ${withDocURLs(todo)}`]),
  ];
};

const nextStep = ({ installed, result }: InstallationCheck): string =>
  installed === true
    ? 'the operator is already installed. To check it too, omit --before-install'
    : `${result === 'Bad' ? 'fix the failed checks, then ' : ''}install the operator: docs/getting-started/installation.md`;

export const checkText = (page: Page, report: InstallationCheck): string =>
  sections(
    [colourize(page, TONES[report.result], headline(report))],
    ...report.groups.map(({ name, checks }) => [
      colourize(page, 'bold', name),
      ...checks.flatMap((check) => checkLines(page, check)),
    ]),
    report.beforeInstall ? labelled(page, 'Next', [nextStep(report)]) : [],
  );
