// Replays a recording: a fresh node gets the same inputs and clock readings, and must produce the
// same effects. Keyed primitives return their recorded results in call order, so replay needs no
// keys. All other primitives are the production ones.

import type { Primitives } from '../../core/lib/primitives.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Effect, Input, NodeOptions } from '../../core/modules.ts';
import { Node } from '../../core/node.ts';

/** One recorded step. `end` is undefined if the process died in it or the file is truncated. */
export interface RecordedStep {
  readonly now: Now;
  readonly input: Input;
  readonly keyed: readonly Uint8Array[];
  readonly end:
    | { readonly kind: 'done'; readonly effects: number; readonly digest: string }
    | { readonly kind: 'threw'; readonly reason: string }
    | undefined;
}

export interface RecordingReplay {
  readonly steps: number;
  readonly effects: number;
  /** Where the replay first differed from the recording. */
  readonly divergence:
    | { readonly step: number; readonly explanation: readonly string[] }
    | undefined;
}

/** Thrown by a keyed primitive when the recording has no result left for it. */
class Unrecorded extends Error {}

/** Replays the steps in order, and calls `seen` with each step and its effects. */
export function replayRecording(
  making: Omit<NodeOptions, 'primitives'>,
  steps: Iterable<RecordedStep>,
  primitives: Primitives,
  digest: (effects: readonly Effect[]) => string,
  seen: (step: RecordedStep, effects: readonly Effect[]) => void,
): RecordingReplay {
  let keyed: readonly Uint8Array[] = [];
  let used = 0;
  const next = (): Uint8Array => {
    const result = keyed[used++];
    if (result === undefined)
      throw new Unrecorded('a step must not call keyed functions more often than recorded');
    return result;
  };
  const recorded: Primitives = {
    ...primitives,
    hmac: next,
    seal: next,
    unseal: () => (next()[0] === 1 ? new Uint8Array() : undefined),
  };
  const node = new Node({ ...making, primitives: recorded });
  let effects = 0;
  let count = 0;
  for (const step of steps) {
    keyed = step.keyed;
    used = 0;
    const outcome = attempt(() => node.step(step.now, step.input));
    if (typeof outcome !== 'string') {
      effects += outcome.length;
      seen(step, outcome);
    }
    const explanation = differences(step, outcome, digest, used);
    if (explanation.length > 0)
      return { steps: count, effects, divergence: { step: count, explanation } };
    count++;
    if (typeof outcome === 'string') break;
  }
  return { steps: count, effects, divergence: undefined };
}

function attempt(act: () => readonly Effect[]): readonly Effect[] | string {
  try {
    return act();
  } catch (error) {
    return String(error);
  }
}

/** Describes how a replayed step differs from its recording. Empty if they match. */
function differences(
  { end, keyed, input }: RecordedStep,
  outcome: readonly Effect[] | string,
  digest: (effects: readonly Effect[]) => string,
  used: number,
): readonly string[] {
  if (end === undefined) return [];
  const explanation: string[] = [];
  if (typeof outcome === 'string') {
    if (end.kind !== 'threw') explanation.push(`the replay threw: ${outcome}`);
    else if (end.reason !== outcome)
      explanation.push(`recorded: ${end.reason}`, `replayed: ${outcome}`);
  } else if (end.kind === 'threw') {
    explanation.push(`the recorded node threw: ${end.reason}; the replay did not`);
  } else if (digest(outcome) !== end.digest) {
    const kinds = outcome.map(({ kind }) => kind).join(' ');
    explanation.push(`recorded: ${end.effects} effects, digest ${end.digest}`);
    explanation.push(`replayed: ${outcome.length} effects, digest ${digest(outcome)}: ${kinds}`);
  } else if (used !== keyed.length) {
    explanation.push(`keyed functions were called ${used} times, recorded ${keyed.length}`);
  }
  return explanation.length === 0 ? explanation : [`input: ${input.kind}`, ...explanation];
}
