// The reference model for admin commands: given a node's records, a command takes effect once and
// the response reports the resulting state. Written from docs/guide/operators.md.
// Read-only. The commands are chosen in sim/features/acme/commands.ts.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import { registerValue } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE, NOTICE } from '../../../../core/features/acme/records/kinds.ts';
import type { Json } from '../../../../core/lib/json.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { type CaCommand, targetRecord } from '../commands.ts';
import { accountStatusOf } from './model.ts';
import type { NodeModelStore } from './store.ts';

/** The status after (`done`) and before (`open`) each command. */
const STATUS = {
  revoke: { done: 'revoked', open: 'valid' },
  deactivate: { done: 'deactivated', open: 'valid' },
  'revoke-eab': { done: 'revoked', open: 'active' },
} as const;

/**
 * Describes a defect in a response; undefined if there is none.
 * `isNew`: the command arrived in this step; one that waited may have been overtaken by others.
 */
export function wrongCommandAnswer(
  command: CaCommand,
  response: WebResponse,
  model: NodeModelStore,
  isNew: boolean,
): string | undefined {
  const { status } = response;
  const body = bodyOf(response);
  const isConfigured = command.kind === 'revoke-eab' && model.policy.eabKeys.has(command.kid);
  const now = targetRecord(model, command);
  if (status !== 200) {
    if (typeof body['error'] !== 'string' || typeof body['fix'] !== 'string') return 'no fix';
    const { code } = body;
    if (status === 503 && (code === 'unavailable' || code === 'peers_unreachable'))
      return undefined;
    const exists = now !== undefined || isConfigured;
    return status === 404 && code === 'not_found' && !exists
      ? undefined
      : `${status} ${String(code)} for a record that ${exists ? 'exists' : 'does not exist'}`;
  }
  if (now === undefined) return '200 for a record that does not exist';
  const before = model.lookingBack(() => targetRecord(model, command));
  const { done, open } = STATUS[command.kind];
  const statusOf = (record: StoredRecord): string => {
    return command.kind === 'deactivate'
      ? accountStatusOf(model, record)
      : storedStatus(record, 'status');
  };
  const isOff = command.kind === 'revoke' && isRecalledNoMore(command, before ?? now, model);
  if (isOff) return body['changed'] === false ? undefined : 'revoked for a recall that has ended';
  // An account that lost its EAB key is already revoked, which outranks deactivated.
  if (statusOf(now) !== done && statusOf(now) !== 'revoked')
    return `200, but its status is ${statusOf(now)}`;
  if (body['status'] !== statusOf(now)) return `status ${body['status']}`;
  const isCompromise = command.kind === 'revoke' && command.reason === 1;
  const wasOpen =
    before === undefined
      ? isConfigured
      : statusOf(before) === open || (isCompromise && !CERTIFICATE.read(before, 'compromise'));
  if (body['changed'] !== wasOpen && (isNew || body['changed'] === true)) {
    return `changed is ${body['changed']}, but its status was ${before && storedStatus(before, 'status')}`;
  }
  if (command.kind !== 'revoke') return undefined;
  const isCompromised = CERTIFICATE.read(now, 'compromise') !== undefined;
  const reason = isCompromised ? 1 : registerMember(now, 'revocation', 'reason');
  if (body['reason'] !== reason) return `reason ${body['reason']} instead of ${String(reason)}`;
  const isOther = body['changed'] === true && reason !== (command.reason ?? 0);
  return isOther ? `reason ${String(reason)} was not asked for` : undefined;
}

/** Whether the recall behind a revocation has ended, or has changed since it was read. */
function isRecalledNoMore(
  { recall }: Extract<CaCommand, { kind: 'revoke' }>,
  certificate: StoredRecord,
  model: NodeModelStore,
): boolean {
  if (recall === undefined) return false;
  const { id, atMs } = recall as { readonly [member: string]: Json };
  const end = model.lookingBack(() => model.get('notice', `recall/${id}`));
  const isEnded = Number(atMs) <= (readField(NOTICE, end, 'over') ?? -1);
  return isEnded || !sameJson(registerValue(certificate.fields['recall']) ?? null, recall);
}
