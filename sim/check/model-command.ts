// What a correct CA would have answered an operator, given the records its node holds: it does what
// it is asked, once, and says what stands then. Written from what docs/operators.md promises.
// Invariant: reads only. Never here: which acts happen (sim/actor/operator-acts.ts).

import type { WebResponse } from '../../core/contract/effect.ts';
import { sameJson } from '../../core/crdt/canonical.ts';
import { valueOf } from '../../core/crdt/lattice.ts';
import type { Record } from '../../core/crdt/record.ts';
import type { Json } from '../../core/lib/json.ts';
import { registerMember, storedStatus } from '../../core/object/records.ts';
import { bodyOf } from '../actor/exchange-facts.ts';
import type { CaCommand } from '../actor/operator-acts.ts';
import { aboutOf } from '../actor/operator-acts.ts';
import { accountStatusOf } from './model.ts';
import type { NodeShelf } from './model-store.ts';

/** The status after a command, and the one that says it is still to be done. */
const STATUS = {
  revoke: { done: 'revoked', open: 'valid' },
  deactivate: { done: 'deactivated', open: 'valid' },
  'revoke-eab': { done: 'revoked', open: 'active' },
} as const;

/**
 * What is wrong with an answer; undefined when nothing is. `isNew`: the command came in this very
 * step; one that waited may have been overtaken by what others had done. `isConfigured`: the node's
 * configuration has the key that is to be withdrawn.
 */
export function wrongCommandAnswer(
  command: CaCommand,
  response: WebResponse,
  shelf: NodeShelf,
  isNew: boolean,
  isConfigured: boolean,
): string | undefined {
  const { status } = response;
  const body = bodyOf(response);
  const now = aboutOf(shelf, command);
  if (status !== 200) {
    if (typeof body['error'] !== 'string' || typeof body['fix'] !== 'string') return 'no fix';
    const { code } = body;
    if (status === 503 && (code === 'unavailable' || code === 'peers_unreachable'))
      return undefined;
    const isThere = now !== undefined || isConfigured;
    return status === 404 && code === 'not_found' && !isThere
      ? undefined
      : `${status} ${String(code)}, and the record is there: ${isThere}`;
  }
  if (now === undefined) return '200, and the record is not there';
  const before = shelf.lookingBack(() => aboutOf(shelf, command));
  const { done, open } = STATUS[command.kind];
  const statusOf = (record: Record): string => {
    return command.kind === 'deactivate'
      ? accountStatusOf(shelf, record)
      : storedStatus(record, 'status');
  };
  const isOff = command.kind === 'revoke' && isRecalledNoMore(command, before ?? now, shelf);
  if (isOff) return body['changed'] === false ? undefined : 'revoked for a recall that is off';
  // An account that has lost its external account key can do no less than nothing.
  if (statusOf(now) !== done && statusOf(now) !== 'revoked')
    return `200, and it is ${statusOf(now)}`;
  if (body['status'] !== statusOf(now)) return `status ${body['status']}`;
  const isCompromise = command.kind === 'revoke' && command.reason === 1;
  const wasOpen =
    before === undefined
      ? isConfigured
      : statusOf(before) === open || (isCompromise && !before.fields['compromise']);
  if (body['changed'] !== wasOpen && (isNew || body['changed'] === true)) {
    return `changed is ${body['changed']}, and it was ${before && storedStatus(before, 'status')}`;
  }
  if (command.kind !== 'revoke') return undefined;
  const isCompromised = now.fields['compromise'] !== undefined;
  const reason = isCompromised ? 1 : registerMember(now, 'revocation', 'reason');
  if (body['reason'] !== reason) return `reason ${body['reason']} instead of ${String(reason)}`;
  const isOther = body['changed'] === true && reason !== (command.reason ?? 0);
  return isOther ? `reason ${String(reason)} was not asked for` : undefined;
}

/** A certificate is revoked for a recall only while that stands as it was read, and was not ended. */
function isRecalledNoMore(
  { recall }: Extract<CaCommand, { kind: 'revoke' }>,
  certificate: Record,
  shelf: NodeShelf,
): boolean {
  if (recall === undefined) return false;
  const { id, atMs } = recall as { readonly [member: string]: Json };
  const end = shelf.lookingBack(() => shelf.get('notice', `recall/${id}`));
  const isEnded = Number(atMs) <= Number(end?.fields['over'] ?? -1);
  return isEnded || !sameJson(valueOf(certificate.fields['recall']) ?? null, recall);
}
