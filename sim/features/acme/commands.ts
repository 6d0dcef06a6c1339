// Operator commands for the CA: chooses the certificate, account or EAB key to act on, and decides
// whether a retry can still succeed.
// Invariant: an operator picks the target from one node's disk and may send the command to any
// node. Sending is in operations.ts; responses are checked in sim/features/acme/model/command.ts.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { Json } from '../../../core/lib/json.ts';
import type { Command } from '../../../core/modules.ts';
import { type Draws, stream } from '../../lib/prng.ts';
import type { Options } from '../../plan/options.ts';
import type { OperatorDecision } from '../../plan/plan.ts';
import type { WorldView } from '../../world/world.ts';
import { pickedGrantKey } from './grants.ts';
import { POLICY, SHARED_KID } from './policy.ts';
import { CREATED_KIDS } from './rules.ts';

/** The commands with which operators act on what clients have created. */
export type CaCommand = Extract<Command, { kind: 'revoke' | 'deactivate' | 'revoke-eab' }>;

const OF = stream('operator.of');
const PICK = stream('operator.pick');
const REASON = stream('operator.reason');
const MAX_PICKS = 1000;
/** The most records that an operator chooses from. */
const MAX_FOUND = 500;
const REASONS = [0, 1, 4, 5, 9] as const;

/** The EAB keys in every node's configuration, and those that operators may have created. */
const KIDS = [...POLICY.eabKeys.keys(), ...CREATED_KIDS];

/** For each command, the kind and status of the records that it applies to. */
const ACTS = {
  revoke: { record: 'certificate', state: 'valid' },
  deactivate: { record: 'account', state: 'valid' },
  'revoke-eab': { record: 'eab', state: 'active' },
} as const;

export function isAct(operation: string): operation is CaCommand['kind'] {
  return Object.hasOwn(ACTS, operation);
}

/** `of`: the node whose disk the target comes from; `pick`: the target's index there. */
export function drawAct(
  draws: Draws,
  { nodes }: Options,
  act: CaCommand['kind'],
  count: number,
): OperatorDecision['with'] {
  const pick = draws.below(MAX_PICKS, PICK, 0, count);
  if (act === 'revoke-eab') return { pick };
  const of = draws.below(nodes, OF, 0, count);
  if (act === 'deactivate') return { of, pick };
  return { of, pick, reason: REASONS[draws.below(REASONS.length, REASON, 0, count)]! };
}

/** Builds the command; undefined if there is no target. */
export function commandOf(
  { nodes, options }: WorldView,
  kind: CaCommand['kind'],
  what: OperatorDecision['with'],
): CaCommand | undefined {
  const { of = 0, pick = 0, reason = 0 } = what as { readonly [name: string]: Json };
  if (kind === 'revoke-eab') {
    const kid = pickedGrantKey(options, Number(pick)) ?? KIDS[Number(pick) % KIDS.length]!;
    // Revoking the shared key would leave clients no way to register.
    return options.bindings === 1 && kid === SHARED_KID ? undefined : { kind, kid };
  }
  const { record, state } = ACTS[kind];
  const disk = nodes[Number(of)]!.disk;
  const found = disk.select({ kind: record, state, limit: MAX_FOUND });
  const one = found[Number(pick) % found.length];
  if (one === undefined) return undefined;
  if (kind === 'deactivate') return { kind, account: one.id };
  return { kind, serial: one.id, reason: Number(reason) };
}

/** Whether some node in the cluster could still carry out the command. */
export function isPossible({ cluster }: WorldView, command: CaCommand): boolean {
  return cluster.some(({ disk }) => targetRecord(disk, command) !== undefined);
}

/** The id of the command's target record. */
export function idOf(command: CaCommand): string {
  switch (command.kind) {
    case 'revoke':
      return command.serial;
    case 'deactivate':
      return command.account;
    case 'revoke-eab':
      return command.kid;
  }
}

/** The command's target record. */
export function targetRecord(
  model: { get(kind: string, id: string): StoredRecord | undefined },
  command: CaCommand,
): StoredRecord | undefined {
  const record = model.get(ACTS[command.kind].record, idOf(command));
  // A recall or a replacement can be stored without its certificate.
  return record?.kind === 'certificate' && !('made' in record.fields) ? undefined : record;
}
