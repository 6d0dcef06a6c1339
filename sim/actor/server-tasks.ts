// What servers ask of their own cores besides serving: who is on duty for all, what operators were told,
// lines for the audit log, certificates of their own, what was signed for a CA; and external account keys
// that operators make while the CA runs.
// Invariant: draws are of this file alone, so that no other decision of a seed depends on them.
// Never here: asking nodes (operator.ts), what a right answer is (sim/check/model-task.ts).

import { toBase64Url } from '../../core/lib/bytes.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Command } from '../../core/modules.ts';
import { stream } from '../lib/prng.ts';
import type { OperatorDecision, Planner } from '../plan/plan.ts';
import { MADE_KIDS, madeSecret } from '../world/rules.ts';
import type { World } from '../world/world.ts';
import { planActs } from './operator-plan.ts';

const GAP = stream('task.gap');
const FLOW = stream('task.flow');
/** Servers ask more often than people. */
const MORE = 4;

const KINDS = [
  ...['take-duty', 'take-duty', 'take-duty', 'take-duty', 'audit', 'audit'],
  ...['note-notices', 'own-certificate', 'ca-files', 'add-ca-file', 'create-eab'],
  ...['log-status', 'operators', 'leave'],
] as const;
const TASKS: ReadonlySet<string> = new Set(KINDS);

export type TaskCommand = Extract<
  Command,
  {
    kind:
      | 'take-duty'
      | 'audit'
      | 'note-notices'
      | 'own-certificate'
      | 'ca-files'
      | 'add-ca-file'
      | 'create-eab'
      | 'log-status'
      | 'operators'
      | 'leave';
  }
>;

export function isTask(operation: string): operation is TaskCommand['kind'] {
  return TASKS.has(operation);
}

export const planTasks: Planner = planActs(
  ({ operatorsPerHour }) => MORE * operatorsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const [node, operation] = [sequence.below(nodes), sequence.pick(KINDS)];
    const what =
      operation === 'take-duty' || operation === 'leave' ? {} : { pick: sequence.below(1000) };
    return { node, operation, with: what };
  },
);

export function taskCommandOf(
  world: World,
  node: number,
  kind: TaskCommand['kind'],
  what: OperatorDecision['with'],
): TaskCommand {
  const { pick = 0 } = what as { readonly [name: string]: Json };
  const number = Number(pick);
  const { wallMs: atMs } = world.nodes[node]!.now();
  switch (kind) {
    case 'take-duty':
    case 'log-status':
    case 'operators':
    case 'leave':
      return { kind };
    case 'audit': {
      const lines = Array.from({ length: 1 + (number % 3) }, (_, at) => `{"line":"${pick}.${at}"}`);
      return { kind, lines, chain: number % 2 === 0 ? 'clients' : 'operators' };
    }
    case 'note-notices':
      return {
        kind,
        ids: [`notice-${number % 5}`],
        what: number % 2 === 0 ? 'told' : 'over',
        atMs,
      };
    case 'ca-files':
      return { kind, ca: 'default' };
    case 'add-ca-file':
      return { kind, ca: 'default', pem: `signed ${number % 7}` };
    case 'create-eab': {
      const kid = MADE_KIDS[number % MADE_KIDS.length]!;
      const secret = toBase64Url(madeSecret(kid));
      return { kind, kid, secret, isShared: kid.endsWith('shared') };
    }
    case 'own-certificate':
      return ownCertificate(world, node, number);
  }
}

/** As a server issues one to itself. */
function ownCertificate({ crypto, nodes }: World, node: number, pick: number): TaskCommand {
  const names = [{ type: 'dns', value: `n${node}.example` }] as const;
  const { wallMs } = nodes[node]!.now();
  const order = `own-${node}-${pick}-${wallMs}`;
  const csr = crypto.encodeCsr(names, crypto.newKey(order));
  const what = { ca: 'default', order, identifiers: names, csr, notBeforeMs: wallMs };
  const issued = crypto.issue(what);
  if (!issued.ok) throw new Error(issued.detail);
  const { certificate } = issued;
  return { kind: 'own-certificate', ca: 'default', order, identifiers: names, certificate };
}
