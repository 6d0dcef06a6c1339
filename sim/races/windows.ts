// The narrow windows that a decision can wait for with `when`, and the step of a node that opens each.

import type { MarkName } from '../check/marks.ts';
import { votesIn } from '../features/issuance-log/state.ts';
import type { Window } from '../world/triggers.ts';

export const WINDOWS = {
  validating: (effect) => effect.kind === 'validate',
  signing: (effect) => effect.kind === 'issue',
  voting: (effect) => effect.kind === 'persist' && votesIn([effect]).length > 0,
  proposing: (effect, { id }) =>
    effect.kind === 'persist' &&
    votesIn([effect]).some(({ accepted }) => accepted?.ballot.node === id),
  merging: marks('records merged from a peer'),
  downloading: marks('a new node chose its source'),
  repairing: marks('a divergence was noticed'),
  'taking over': marks('a lease was taken over'),
} satisfies { readonly [name: string]: Window };

export type WindowName = keyof typeof WINDOWS;

function marks(name: MarkName): Window {
  return (effect) => effect.kind === 'mark' && effect.name === name;
}
