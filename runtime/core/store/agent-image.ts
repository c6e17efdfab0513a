/**
 * The error for any work that needs an agent Pod while the controller's own image, which contains the agent, is
 * unknown.
 */
import type { Reason } from '../../../api/reasons.ts';

export const agentImageUnknown = {
  reason: 'AgentImageUnknown',
  message:
    "the controller's image is unknown: start the controller with --agent-image, and this will continue automatically",
} as const satisfies { readonly reason: Reason; readonly message: string };
