/** The agent's log. Its lines may quote a store or a member, so they are written without control characters. */
import { escapeControls, withoutControls } from '../../api/util/plain-text.ts';

export const printJson = (value: object): void => {
  process.stdout.write(`${escapeControls(JSON.stringify(value), 'json')}\n`);
};

export const printError = (error: unknown): void => {
  process.stderr.write(`${withoutControls(error instanceof Error ? error.message : String(error))}\n`);
};
