// The commands with which an operator withdraws a device's credential, timed against its request.

import type { JsonObject } from '../../../core/lib/json.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { MS, SECOND } from '../../lib/clock.ts';
import { act } from '../acme/operations.ts';
import type { Operator } from '../operator.ts';
import type { Device } from './fleet.ts';

export const WITHDRAWALS = [
  'key',
  'certificate',
  'account',
  'serial',
  'predecessor',
  'recall',
] as const;
export type Withdrawal = (typeof WITHDRAWALS)[number];

/** By how long the withdrawal precedes the request. */
const LEADS_US = {
  /** Most CAA lookups take longer, so it arrives between the two checks of the request. */
  during: -200 * MS,
  /** Its node has not pushed it yet. */
  'just before': (LIMITS.pushDelayMs / 4) * MS,
  before: SECOND,
};
type Timing = keyof typeof LEADS_US;
export const TIMINGS = Object.keys(LEADS_US) as readonly Timing[];

/** Calls `request`, and sends the withdrawal that `what` names, if it names one. */
export function withWithdrawal(
  operator: Operator,
  device: Device,
  what: JsonObject,
  request: () => void,
): void {
  const { world } = operator;
  const { withdraws = 'none', timing = 'during' } = what;
  const leadUs = withdraws === 'none' ? 0 : LEADS_US[timing as Timing];
  const target = { ...device };
  if (leadUs < 0) world.schedule(world.nowUs - leadUs, () => withdraw(operator, target, what));
  if (leadUs <= 0) {
    request();
    return;
  }
  withdraw(operator, target, what);
  world.schedule(world.nowUs + leadUs, request);
}

function withdraw(operator: Operator, device: Device, what: JsonObject): void {
  const { index, key, certificate, predecessor } = device;
  const { withdraws } = what;
  const at = Number(what['of'] ?? 0);
  // keyCompromise and superseded.
  const reason = Number(what['reason'] ?? (index % 2 === 0 ? 1 : 4));
  if (withdraws === 'key') act(operator, at, { kind: 'revoke-eab', kid: key.kid });
  if (certificate === undefined) return;
  const { serial, account } = certificate;
  if (withdraws === 'account' && account) act(operator, at, { kind: 'deactivate', account });
  if (withdraws === 'certificate') act(operator, at, { kind: 'revoke', serial, reason });
  if (withdraws === 'predecessor' && predecessor)
    act(operator, at, { kind: 'revoke', serial: predecessor.serial, reason });
  if (withdraws === 'recall') {
    const recall = `device-${index}`;
    operator.commandAny(at, { kind: 'recall', recall, serials: [serial], reason: 0 }, false);
  }
  // Under another CA, the revocation gets a record of its own, as it does without the certificate.
  const bySerial = { kind: 'revoke-serial', ca: 'retired', serial, reason, force: true } as const;
  if (withdraws === 'serial') operator.commandAny(at, bySerial, false);
}
