// What devices do: they enroll, renew and make mistakes, while operators withdraw their credentials.
// Invariant: after a mistake, a device sends the correct request, which shows that a refusal has
// consumed nothing.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { readField } from '../../check/read-field.ts';
import { MS } from '../../lib/clock.ts';
import type { OperatorDecision } from '../../plan/plan.ts';
import type { World } from '../../world/world.ts';
import { act } from '../acme/operations.ts';
import type { Operator, OperatorActions } from '../operator.ts';
import { impersonate, register } from './acme-requests.ts';
import { type Device, type Fleet, fleetOf, type Issued } from './fleet.ts';
import { type DeviceKey, deviceKey, type KeyKind } from './keys.ts';
import { type Choices, enrollmentOf, type Mistake, renewalOf } from './requests.ts';

export const WITHDRAWALS = ['none', 'key', 'certificate', 'account'] as const;

type Action = Pick<OperatorDecision, 'node' | 'with'>;

const LAST_RENEWALS = 3;
/** More than the throttle allows. */
const GUESSES = 12;
/** Most CAA lookups take longer, so the withdrawal arrives between the two checks of a request. */
const WITHDRAWAL_DELAY_US = 200 * MS;

export const DEVICE_OPERATIONS: NonNullable<OperatorActions['operations']> = {
  'create-device-key': (operator, { node, with: what }) => {
    fleetOf(operator).withKey(node, keyIn(what), () => {});
  },
  'register-device-key': (operator, { node, with: what }) => {
    const key = keyIn(what);
    fleetOf(operator).withKey(node, key, () => register(operator, operator.member(node), key));
  },
  enroll,
  reenroll,
  impersonate: (operator, { node, with: what }) => {
    const fleet = fleetOf(operator);
    inTurn(fleet, what, (device, finish) => {
      const account = accountOf(operator.world, device);
      if (account) impersonate(operator, operator.member(node), account, Number(what['pick'] ?? 0));
      finish();
    });
  },
};

/** Once the faults have ended, devices drop their backlog, and the latest ones renew once more. */
export function renewAfterFaults(operator: Operator): void {
  const devices = [...fleetOf(operator).devices.values()];
  for (const { tasks } of devices) tasks.splice(1);
  for (const { index } of devices.slice(-LAST_RENEWALS))
    reenroll(operator, { node: index % operator.world.nodes.length, with: { device: index } });
}

function enroll(operator: Operator, { node, with: what }: Action): void {
  const { world } = operator;
  const fleet = fleetOf(operator);
  const device = fleet.device(Number(what['device'] ?? 0), keyIn(what));
  const mistakes = mistakesIn(what);
  const attempt = (finish: () => void): void => {
    const choices = choicesOf(world, device, what, mistakes.shift());
    if (choices.mistake === 'none') withdrawSoon(operator, device, what);
    fleet.send(node, enrollmentOf(world, device, choices), (issued) => {
      if (issued !== undefined) {
        world.mark('a device enrolled', issued.node);
        device.certificate = issued;
      }
      if (choices.mistake === 'none' || world.phase !== 'safety') finish();
      else attempt(finish);
    });
  };
  fleet.enqueue(device, (finish) => fleet.withKey(node, device.key, () => attempt(finish)));
}

function reenroll(operator: Operator, { node, with: what }: Action): void {
  const { world } = operator;
  const fleet = fleetOf(operator);
  const mistakes = mistakesIn(what);
  const attempt = (device: Device, finish: () => void): void => {
    const old = device.certificate;
    if (old === undefined) {
      finish();
      return;
    }
    const choices = choicesOf(world, device, what, mistakes.shift());
    if (choices.mistake === 'none') withdrawSoon(operator, device, what);
    const isForeign = choices.mistake === 'a certificate without an enrollment';
    const der = (isForeign && foreignCertificate(world, node)) || old.der;
    fleet.send(node, renewalOf(world, device, choices, der), (issued) => {
      if (issued !== undefined) {
        markRenewal(world, old, issued);
        device.certificate = issued;
      }
      if (choices.mistake === 'none') finish();
      else attempt(device, finish);
    });
  };
  inTurn(fleet, what, attempt);
}

/** Does nothing if the device has never tried to enroll. */
function inTurn(
  fleet: Fleet,
  what: JsonObject,
  task: (device: Device, finish: () => void) => void,
): void {
  const device = fleet.devices.get(Number(what['device'] ?? 0));
  if (device !== undefined) fleet.enqueue(device, (finish) => task(device, finish));
}

function withdrawSoon(operator: Operator, device: Device, what: JsonObject): void {
  const { withdraws = 'none', of = 0 } = what;
  if (withdraws === 'none') return;
  const { world } = operator;
  const serial = device.certificate?.serial;
  const account = accountOf(world, device);
  // keyCompromise and superseded.
  const reason = device.index % 2 === 0 ? 1 : 4;
  world.schedule(world.nowUs + WITHDRAWAL_DELAY_US, () => {
    const at = Number(of);
    if (withdraws === 'key') act(operator, at, { kind: 'revoke-eab', kid: device.key.kid });
    if (withdraws === 'certificate' && serial)
      act(operator, at, { kind: 'revoke', serial, reason });
    if (withdraws === 'account' && account) act(operator, at, { kind: 'deactivate', account });
  });
}

function markRenewal(world: World, old: Issued, { node, boots, disks }: Issued): void {
  world.mark('a device renewed', node);
  if (node !== old.node) world.mark('a device renewed on another node', node);
  if (boots[node] !== old.boots[node]) world.mark('a device renewed on a restarted node', node);
  if (disks[node] !== old.disks[node]) world.mark('a device renewed on a replaced disk', node);
}

function keyIn({ site = 0, key = 'single' }: JsonObject): DeviceKey {
  return deviceKey(Number(site), key as KeyKind);
}

/** The mistakes of the requests that precede the correct one. */
function mistakesIn({ mistake = 'none' }: JsonObject): Mistake[] {
  return Array(mistake === 'many wrong passwords' ? GUESSES : 1).fill(mistake);
}

function choicesOf(
  { crypto }: World,
  device: Device,
  { label = 'none' }: JsonObject,
  mistake: Mistake = 'none',
): Choices {
  const pair = crypto.newKey(`device-${device.index}-key-${device.keyPairs++}`);
  return { pair, label: label === 'none' ? undefined : String(label), mistake };
}

/** An operator would look it up by the device's certificate. */
function accountOf({ ledger }: World, { certificate }: Device): string | undefined {
  const [write] = ledger.writesOf({ kind: 'certificate', id: certificate?.serial ?? '' });
  return readField(CERTIFICATE, write?.record, 'made')?.account;
}

function foreignCertificate({ nodes }: World, node: number): string | undefined {
  return nodes[node]!.disk.select({ kind: 'certificate', state: 'valid', limit: Infinity })
    .map((record) => readField(CERTIFICATE, record, 'made'))
    .find((made) => made !== undefined && !made.order.startsWith('est/'))?.der;
}
