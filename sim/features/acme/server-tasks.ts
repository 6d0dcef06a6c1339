// The internal commands that a server sends to its own core: the singleton job lease, sent
// notifications, audit lines, its own certificates and signed CA files. Also the EAB keys that
// operators create at runtime.
// Invariant: this file has its own random streams, so it affects no other decision of a seed.
// Sending is in operations.ts; responses are checked in sim/features/acme/model/task.ts.

import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Json } from '../../../core/lib/json.ts';
import type { Command } from '../../../core/modules.ts';
import { stream } from '../../lib/prng.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';
import type { World } from '../../world/world.ts';
import { planActs } from '../operators/plan.ts';
import { GRANTS, pickedGrantKey } from './grants.ts';
import { CREATED_KIDS, createdSecret } from './rules.ts';

const GAP = stream('task.gap');
const FLOW = stream('task.flow');
/** Servers send commands this many times as often as operators. */
const MORE = 4;

export const TASK_KINDS = [
  ...['take-duty', 'take-duty', 'take-duty', 'take-duty', 'audit', 'audit'],
  ...['note-notices', 'own-certificate', 'ca-files', 'add-ca-file', 'create-eab'],
  ...['log-status', 'operators', 'leave'],
] as const;
const TASKS: ReadonlySet<string> = new Set(TASK_KINDS);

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
    const node = sequence.below(nodes);
    const operation = sequence.pick(TASK_KINDS);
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
      const kid =
        pickedGrantKey(world.options, number) ?? CREATED_KIDS[number % CREATED_KIDS.length]!;
      const secret = toBase64Url(createdSecret(kid));
      const grants = GRANTS.get(kid);
      if (grants !== undefined) return { kind, kid, secret, isShared: true, grants };
      return { kind, kid, secret, isShared: kid.endsWith('shared') };
    }
    case 'own-certificate':
      return ownCertificate(world, node, number);
  }
}

/** Issues a certificate as a server does for itself. */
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
