/** Formats the progress of a request to the operator. */

import { type Page, wrap } from '../util/terminal.ts';
import { commandsText } from './explain-text.ts';
import type { TaskProgress } from './progress.ts';

/** Commands are never wrapped, so that they can be copied. */
export const taskProgressText = (page: Page, { says, actions = [] }: TaskProgress): string =>
  [...wrap(says, page.width), ...commandsText(page, actions)].join('\n');
