/** Every fault of the runbooks. scripts/docs.test.ts checks that none is missing. */
import { briefDataFaults, dataFaults } from './data.ts';
import { memberFaults } from './members.ts';
import { nodeFaults } from './nodes.ts';
import { briefPodFaults, podFaults } from './pods.ts';
import { briefRestoreFaults, restoreFaults } from './restores.ts';
import { spaceFaults } from './space.ts';

export const concurrentFaults = { ...dataFaults, ...podFaults, ...spaceFaults, ...memberFaults, ...restoreFaults };
export const serialFaults = { ...briefPodFaults, ...briefDataFaults, ...briefRestoreFaults, ...nodeFaults };
