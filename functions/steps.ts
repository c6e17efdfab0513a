import { composeBackup } from './backup/compose.ts';
import { formatValue } from './composing/cluster.ts';
import type { Compose, RunFunctionRequest } from './composing/protocol.ts';
import { respond } from './composing/response.ts';
import { INPUT_API_VERSION, stepInput } from './composing/step-input.ts';
import { composeMembers } from './members/compose.ts';
import { composeNetwork } from './network/compose.ts';
import { findForgotten, withForgotten } from './objects/forgotten.ts';
import { composePolicy } from './policy/compose.ts';
import { composeOverrides } from './policy/overrides.ts';
import { composeStatus } from './status/compose.ts';
import { composeCurrentStatus } from './status/current-status.ts';
import { composeTls } from './tls/compose.ts';
import { composeCertificates } from './tls/compose-certificates.ts';

/** The package's steps, keyed by the kind of their input. */
const steps = {
  Policy: composePolicy,
  Members: composeMembers,
  Network: composeNetwork,
  Tls: composeTls,
  Certificates: composeCertificates,
  Backup: composeBackup,
  Status: composeStatus,
  Overrides: composeOverrides,
  CurrentStatus: composeCurrentStatus,
} as const satisfies { readonly [kind: string]: Compose };

export type StepName = keyof typeof steps;

export const stepNames = Object.keys(steps) as readonly StepName[];

/** The step that a request is for. Undefined if its input does not name a known step. */
export const stepOf = (request: RunFunctionRequest): StepName | undefined => {
  const { apiVersion, kind } = stepInput(request);
  return apiVersion === INPUT_API_VERSION && typeof kind === 'string' && Object.hasOwn(steps, kind)
    ? (kind as StepName)
    : undefined;
};

export const compose: Compose = (request) => {
  const step = stepOf(request);
  if (step === 'Policy') return findForgotten(request, steps[step]);
  if (step === 'CurrentStatus') return steps[step](request);
  if (step !== undefined) return steps[step](withForgotten(request));
  const { apiVersion, kind } = stepInput(request);
  return respond(request, {
    results: [
      {
        severity: 'Fatal',
        reason: 'Unrenderable',
        message:
          `the pipeline step's input has apiVersion ${formatValue(apiVersion)} and kind ${formatValue(kind)}; use ` +
          `apiVersion ${INPUT_API_VERSION} and one of the kinds ${stepNames.join(', ')}`,
      },
    ],
  });
};
