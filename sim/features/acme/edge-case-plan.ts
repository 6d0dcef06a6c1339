// Spreads the edge cases over a run: the invalid and unusual requests of clients, their rare mistakes,
// and the `edgeCases` of every feature's operators.
// Invariant: a decision names its row exactly, so a saved scenario keeps it when a table grows.

import { SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import type { ClientDecision, Decision, Planner } from '../../plan/plan.ts';
import type { OperatorActions } from '../operator.ts';
import { RARE_MISTAKES } from './client/certificate.ts';
import { edgeCaseFlow } from './client/invalid.ts';
import { unusualFlow } from './client/unusual.ts';

type Flow = Pick<ClientDecision, 'operation' | 'with'>;

const FIRST = stream('edge-cases');
/** Enough unusual orders to reach the rate limits of a name and of an account. */
const FLOOD = Array.from({ length: 30 }, (_, count) => unusualFlow(count % 10));

/** Goes through the tables from a random start, so that a few seeds cover them. */
export function planEdgeCases(features: readonly OperatorActions[]): Planner {
  const commands = features.flatMap(({ name, edgeCases = [] }) => {
    return edgeCases.map((_, row) => ({ feature: name, row }));
  });
  return (draws, { edgeCases, clients, nodes, safetySecs, rules }) => {
    const first = draws.below(10_000, FIRST, 0, 0);
    return Array.from({ length: edgeCases }, (_, count): readonly Decision[] => {
      const atUs = Math.floor(((count + 1) * safetySecs * SECOND) / (edgeCases + 1));
      const pick = first + count;
      const byClient = (index: number, flow: Flow): Decision => {
        return { kind: 'client', atUs, client: index % clients, ...flow };
      };
      const isFlooding = rules === 1 && count === edgeCases - 1;
      const flows = [
        ...[0, 1, 2].map((at) => byClient(pick + at, edgeCaseFlow(3 * pick + at))),
        byClient(pick, unusualFlow(pick)),
        ...(isFlooding ? FLOOD.map((flow) => byClient(0, flow)) : []),
        ...(pick % 8 === 0 ? [byClient(pick / 8, mistakeFlow(pick / 8, count))] : []),
      ];
      const command: Decision = {
        kind: 'operator',
        atUs,
        node: pick % nodes,
        operation: 'edge-case',
        with: { ...commands[pick % commands.length]!, pick },
      };
      return [command, ...(clients === 0 ? [] : flows)];
    }).flat();
  };
}

function mistakeFlow(index: number, round: number): Flow {
  const identifiers = [{ type: 'dns', value: `mistake-${round}.example` }];
  const mistake = RARE_MISTAKES[index % RARE_MISTAKES.length]!;
  return { operation: 'certificate', with: { identifiers, ...mistake } };
}
