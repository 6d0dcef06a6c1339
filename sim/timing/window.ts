// A window is a moment in a node's work that random timing rarely hits. A decision can wait for one
// with `when`. windows.ts lists those of every workload, and races/windows.ts adds the CA's.

import type { MarkName } from '../check/marks.ts';
import type { Options } from '../plan/options.ts';
import type { Decision } from '../plan/plan.ts';
import type { Opener } from '../world/triggers.ts';
import type { Effect } from '../world/types.ts';
import type { Cast } from './script.ts';

export interface Window {
  readonly opens: Opener;
  /** The timeouts that are running. A fault ends just before or just after one of them. */
  readonly timeoutsMs: (options: Options) => readonly number[];
  /** Whether it can open with these options. By default it needs only a second node. */
  readonly canOpen?: (options: Options) => boolean;
  /** What opens it, if clients alone rarely do. Second 0 is when a fault starts to wait for it. */
  readonly causes?: (cast: Cast) => readonly Decision[];
}

export type Windows = { readonly [name: string]: Window };

export function emits(kind: Effect['kind']): Opener {
  return ({ effects }) => effects.some((effect) => effect.kind === kind);
}

export function marks(name: MarkName): Opener {
  return ({ effects }) => effects.some((effect) => effect.kind === 'mark' && effect.name === name);
}
