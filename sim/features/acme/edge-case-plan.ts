// Spreads the edge cases over a run: the invalid and unusual requests of clients, the sequences that
// random flows rarely produce, and the `edgeCases` of every feature's operators.
// Invariant: a decision names its row exactly, so a saved scenario keeps it when a table grows.

import type { JsonObject } from '../../../core/lib/json.ts';
import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import { BURSTS } from '../../plan/long-runs.ts';
import type { Options } from '../../plan/options.ts';
import type { ClientDecision, Decision, Planner } from '../../plan/plan.ts';
import { hasLogCa } from '../issuance-log/policy.ts';
import type { OperatorActions } from '../operator.ts';
import { RARE_MISTAKES } from './client/certificate.ts';
import { edgeCaseFlow } from './client/invalid.ts';
import { TARGET_NAMES } from './client/misuse.ts';
import { unusualFlow } from './client/unusual.ts';

/** What the round's client does, or an operator. */
interface Step extends Pick<ClientDecision, 'operation' | 'with'> {
  readonly afterSecs?: number;
  readonly isCommand?: true;
  /** Selects one of the following clients instead. */
  readonly offset?: number;
}

const FIRST = stream('edge-cases');
const ROUNDS_PER_SEQUENCE = 4;
const MIN_FLOOD_ROUNDS = 6;

const SEQUENCES: readonly (readonly Step[])[] = [
  ...RARE_MISTAKES.map((mistake, index) => [order(`mistake-${index}`, mistake)]),
  TARGET_NAMES.map((what) => ({ operation: 'trespass', with: { what, whose: 'other' } })),
  [
    { operation: 'revoke', with: { by: 'key' } },
    { operation: 'key-change', with: { key: 'stolen' } },
    { operation: 'register', with: { key: 'stolen' } },
  ],
  // A STAR order survives the reason superseded, and ends with cessationOfOperation.
  [
    order('star', { follows: true }),
    { operation: 'revoke-star', with: { reason: 4 }, isCommand: true, afterSecs: 8 },
    { operation: 'revoke-star', with: { reason: 5 }, isCommand: true, afterSecs: 16 },
  ],
  [
    { operation: 'renew', with: { whose: 'nobody' } },
    { operation: 'renew', with: { whose: 'other' } },
  ],
];

/** Each reaches a rate limit: of a name, an account, an address, or challenge emails. */
const FLOODS: readonly (readonly Step[])[] = [
  repeat(8, () => unusualFlow(0)),
  repeat(22, (count) => unusualFlow(count % 10)),
  repeat(27, (count) => ({ ...unusualFlow(count % 10), offset: count % 3 })),
  repeat(5, (count) => {
    const identifiers = [{ type: 'email', value: `flood-${count}@mail.example` }];
    return { operation: 'abandon', with: { identifiers, stage: 'authorization' } };
  }),
];

/** Orders that share a batch of the issuance log, so that their inclusion proofs are not empty. */
const LOGGED_ORDERS = repeat(3, () => order('logged', { profile: 'short' }));

/** One account fills the throttle's queue, and another one takes a place from it. */
const QUEUED_ORDERS = [...repeat(4, unusualFlow), { ...unusualFlow(0), offset: 1, afterSecs: 0.5 }];

/** Goes through the tables from a random start, so that a few seeds cover them. */
export function planEdgeCases(features: readonly OperatorActions[]): Planner {
  const commands = features.flatMap(({ name, edgeCases = [] }) => {
    return edgeCases.map((_, row) => ({ feature: name, row }));
  });
  const command = (pick: number): Step => {
    const row = commands[pick % commands.length]!;
    return { operation: 'edge-case', with: { ...row, pick }, isCommand: true };
  };
  return (draws, options) => {
    const { edgeCases, safetySecs } = options;
    const endUs = safetySecs * SECOND;
    const first = draws.below(10_000, FIRST, 0, 0);
    const rounds = repeat(edgeCases, (round) => {
      const atUs = Math.floor(((round + 1) * endUs) / (edgeCases + 1));
      const pick = first + round;
      const steps = [command(2 * pick), command(2 * pick + 1), ...flowsOf(round, pick, options)];
      return steps.map((step) => decisionOf(step, atUs, pick, options));
    });
    return rounds.flat().filter(({ atUs }) => atUs < endUs);
  };
}

function flowsOf(round: number, pick: number, options: Options): readonly Step[] {
  if (options.clients === 0) return [];
  const hasSequence = pick % ROUNDS_PER_SEQUENCE === 0;
  // A flood blocks later orders for an hour, so it comes last in a run, or in a burst of activity.
  const period = Math.floor(options.edgeCases / (options.activeSecs > 0 ? BURSTS : 1));
  const isFlooding = options.rules === 1 && (round + 1) % Math.max(period, MIN_FLOOD_ROUNDS) === 0;
  return [
    ...repeat(3, (offset) => ({ ...edgeCaseFlow(3 * pick + offset), offset })),
    unusualFlow(pick),
    ...(hasSequence ? SEQUENCES[(pick / ROUNDS_PER_SEQUENCE) % SEQUENCES.length]! : []),
    ...(round === 1 && hasLogCa(options) ? LOGGED_ORDERS : []),
    ...(round < 2 && options.throttleBurst === 1 ? QUEUED_ORDERS : []),
    ...(isFlooding ? FLOODS[pick % FLOODS.length]! : []),
  ];
}

function decisionOf(step: Step, startUs: number, pick: number, options: Options): Decision {
  const { afterSecs = 0, offset = 0, isCommand, ...flow } = step;
  const atUs = startUs + afterSecs * SECOND;
  if (isCommand) return { kind: 'operator', atUs, node: pick % options.nodes, ...flow };
  return { kind: 'client', atUs, client: (pick + offset) % options.clients, ...flow };
}

function order(host: string, members: JsonObject): Step {
  const identifiers = [{ type: 'dns', value: `${host}.example` }];
  return { operation: 'certificate', with: { identifiers, ...members } };
}

function repeat<T>(length: number, create: (index: number) => T): readonly T[] {
  return Array.from({ length }, (_, index) => create(index));
}
