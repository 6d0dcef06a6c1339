// Spreads the edge cases over a run: the invalid and unusual requests of clients, their rare mistakes,
// and the `edgeCases` of every feature's operators.

import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { Decision, Planner } from '../../plan/plan.ts';
import { RARE_MISTAKES } from './client/certificate.ts';

const FIRST = stream('edge-cases');
/** The picks of enough unusual orders to reach the rate limits of a name and of an account. */
const FLOOD = Array.from({ length: 30 }, (_, count) => count % 10);

/** Goes through the tables from a random start, so that a few seeds cover them. */
export const planEdgeCases: Planner = (draws, options) => {
  const { edgeCases, clients, nodes, safetySecs, rules } = options;
  const first = draws.below(10_000, FIRST, 0, 0);
  return Array.from({ length: edgeCases }, (_, count): readonly Decision[] => {
    const atUs = Math.floor(((count + 1) * safetySecs * SECOND) / (edgeCases + 1));
    const pick = first + count;
    const flow = (operation: string, members: object, index: number): Decision => {
      return { kind: 'client', atUs, client: index % clients, operation, with: { ...members } };
    };
    const identifiers = [{ type: 'dns', value: `mistake-${count}.example` }];
    const order = { identifiers, ...RARE_MISTAKES[Math.floor(pick / 8) % RARE_MISTAKES.length] };
    const flows = [
      ...[0, 1, 2].map((at) => flow('invalid', { pick: 3 * pick + at }, pick + at)),
      flow('unusual', { pick }, pick),
      ...(rules === 1 && count === edgeCases - 1
        ? FLOOD.map((at) => flow('unusual', { pick: at }, 0))
        : []),
      ...(pick % 8 === 0 ? [flow('certificate', order, pick / 8)] : []),
    ];
    const node = pick % nodes;
    const command = {
      kind: 'operator',
      atUs,
      node,
      operation: 'edge-case',
      with: { pick },
    } as const;
    return [command, ...(clients === 0 ? [] : flows)];
  }).flat();
};
