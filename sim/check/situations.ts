// Counts the coverage marks (marks.ts) that can be read from observations, so that a swarm can
// confirm that its faults have an effect. It reports no violations.

import type { Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import type { Checker } from './checker.ts';
import type { MarkName } from './marks.ts';

export type Count = (name: MarkName) => void;

/** `seeMore` counts the marks of a workload. */
export function situationsChecker(
  seeMore?: (observation: Observation, count: Count, world: WorldView) => void,
): Checker {
  const marks = new Map<string, number>();
  const count = (name: MarkName): void => {
    marks.set(name, (marks.get(name) ?? 0) + 1);
  };
  return {
    name: 'situations',
    skipsIdleSteps: true,
    watches: ['start', 'step', 'durable', 'crash', 'stop', 'disk', 'replayed', 'dropped', 'reply'],
    observe: (observation, world) => {
      see(observation, count);
      seeMore?.(observation, count, world);
      return undefined;
    },
    marks: () => marks,
  };
}

function see(observation: Observation, count: Count): void {
  switch (observation.kind) {
    case 'step':
      if (observation.input.kind === 'abandon') count('a request was abandoned');
      if (observation.input.kind !== 'request') return;
      for (const { kind } of observation.effects)
        if (kind === 'load') count('a request waited for a disk read');
      return;
    case 'crash':
      if (observation.lost.length > 0) count('a crash lost changes');
      if (observation.point.at === 'effect') count('a node crashed in the middle of a step');
      if (observation.point.at === 'durable') count('a node crashed between commit and response');
      return;
    case 'stop':
      count('a commit failed');
      return;
    case 'disk':
      if (observation.how === 'restored') count('a backup was restored');
      if (observation.how === 'damaged') count('a disk lost a record');
      if (observation.how === 'emptied') count('a node restarted with an empty disk');
      return;
    case 'replayed':
      count('a journal was replayed');
      return;
    case 'dropped':
      count('a message was lost');
  }
}
