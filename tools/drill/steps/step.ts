// What a step of a sequence is: a procedure from the manual, or a slip in one and its correction.
// Invariant: a step updates the model, and leaves every node running.

import type { Holder } from '../holders/holder.ts';
import type { Model } from '../model.ts';
import type { Node } from '../node.ts';
import type { Site } from '../site.ts';

export interface Context {
  readonly model: Model<Holder>;
  readonly site: Site;
  /** Where the operator works. */
  readonly node: Node;
}

/** A step that has just run, and what its commands printed. */
export interface Performed extends Pick<Step, 'isHarmless' | 'isUnplanned'> {
  readonly output: string;
}

export interface Step {
  readonly name: string;
  /** How often the search picks it. Default: 1. */
  readonly weight?: number;
  /** It must raise no error or warning, except for what OpenSSL confirms. */
  readonly isHarmless?: boolean;
  /** No plan could warn of the harm that it does. */
  readonly isUnplanned?: boolean;
  /** Default: always. */
  readonly isPossible?: (model: Model<Holder>) => boolean;
  readonly run: (context: Context) => Promise<unknown>;
}
