import assert from 'node:assert/strict';
import type { Cases } from '../apart.ts';
import { deathsOf, playStory } from './deaths.ts';
import type { Story } from './scenario.ts';
import { stories } from './stories.ts';

/** Plays the story again until the runtime has died at all its writes. The end must always be the same. */
const playWithDeaths = async (story: Story): Promise<void> => {
  const { ending, writes } = await playStory(story);
  assert.ok(writes.length > 0, 'the runtime writes something in this story');
  let left = deathsOf(writes);
  while (left.size > 0) {
    const { ending: found, died } = await playStory(story, left);
    assert.ok(died.length > 0, `the story does not reach these deaths: ${[...left].join('; ')}`);
    assert.deepEqual(found, ending, `died ${died.join('; ')}`);
    left = new Set([...left].filter((death) => !died.includes(death)));
  }
};

export const cases: Cases = new Map(
  stories.map((story) => [
    story.name,
    async () => void (await (story.immortal === true ? playStory(story) : playWithDeaths(story))),
  ]),
);
