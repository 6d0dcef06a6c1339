// What devices and workloads do: they enroll, renew and make mistakes, one request at a time, while
// operators withdraw their credentials.
// Invariant: after a mistake, a device sends the correct request, which shows that a refusal has
// consumed nothing.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import { readField } from '../../check/read-field.ts';
import type { OperatorDecision } from '../../plan/plan.ts';
import type { World } from '../../world/world.ts';
import type { Operator, OperatorActions } from '../operator.ts';
import { impersonate, register } from './acme-requests.ts';
import { type Device, enqueue, fleetOf, type Issued, send, senderOf, withKey } from './fleet.ts';
import { type DeviceKey, deviceKey, type KeyKind } from './keys.ts';
import {
  certificateCredential,
  type Enroll,
  passwordOrToken,
  requestOf,
  TOKEN_MISTAKES,
} from './requests.ts';
import { withWithdrawal } from './withdrawals.ts';

type Action = Pick<OperatorDecision, 'node' | 'with'>;

const LAST_RENEWALS = 3;
/** More than the throttle allows. */
const GUESSES = 12;

export const DEVICE_OPERATIONS: NonNullable<OperatorActions['operations']> = {
  'create-device-key': (operator, { node, with: what }) => {
    withKey(operator, node, keyIn(what), () => {});
  },
  'register-device-key': (operator, { node, with: what }) => {
    const key = keyIn(what);
    withKey(operator, node, key, () => register(operator, operator.member(node), key));
  },
  enroll,
  reenroll,
  impersonate: (operator, { node, with: what }) => {
    withCertificate(operator, what, (_, { account }, finish) => {
      if (account) impersonate(operator, operator.member(node), account, Number(what['pick'] ?? 0));
      finish();
    });
  },
};

/** Once the faults have ended, devices drop their backlog, and the latest ones renew once more. */
export function renewAfterFaults(operator: Operator): void {
  const devices = [...fleetOf(operator).devices.values()];
  for (const { tasks } of devices) tasks.splice(1);
  for (const { index, tokenProfile } of devices.slice(-LAST_RENEWALS)) {
    const renew = tokenProfile ? enroll : reenroll;
    renew(operator, { node: index % operator.world.nodes.length, with: { device: index } });
  }
}

/** A device keeps the EAB key, or the subject and the profile, with which it first appears. */
function enroll(operator: Operator, action: Action): void {
  const { node, with: what } = action;
  const { devices } = fleetOf(operator);
  const index = Number(what['device'] ?? 0);
  const tokenProfile = choiceIn(what, 'token');
  const device = devices.get(index) ?? {
    index,
    key: keyIn(what),
    tokenProfile,
    tasks: [],
    requests: 0,
    keyPair: 0,
  };
  devices.set(index, device);
  const planned = choiceIn(what, 'mistake');
  const isForTokens = planned !== undefined && TOKEN_MISTAKES.includes(planned);
  // A shrink can change the credential that a mistake needs.
  if (planned !== undefined && isForTokens !== (device.tokenProfile !== undefined)) return;
  const credentialFor = (mistake: string) => passwordOrToken(operator.world, device, mistake);
  enqueue(device.tasks, (finish) => {
    const start = (): void => request(operator, device, action, credentialFor, finish);
    if (device.tokenProfile) start();
    else withKey(operator, node, device.key, start);
  });
}

function reenroll(operator: Operator, action: Action): void {
  withCertificate(operator, action.with, (device, { der }, finish) => {
    const credentialFor = (mistake: string) => {
      const isForeign = mistake === 'a certificate without an enrollment';
      const foreign = isForeign ? foreignCertificate(operator.world, action.node) : undefined;
      return certificateCredential(foreign ?? der, mistake);
    };
    request(operator, device, action, credentialFor, finish);
  });
}

/** Sends the requests with the action's mistake, if it has one, and then the correct request. */
function request(
  operator: Operator,
  device: Device,
  { node, with: what }: Action,
  credentialFor: (mistake: string) => Enroll['credential'],
  finish: () => void,
): void {
  const { world } = operator;
  const planned = String(what['mistake'] ?? 'none');
  const mistakes: string[] = Array(planned === 'many wrong passwords' ? GUESSES : 1).fill(planned);
  const attempt = (): void => {
    const mistake = mistakes.shift() ?? 'none';
    withWithdrawal(operator, device, mistake === 'none' ? what : {}, () => sendWith(mistake));
  };
  const sendWith = (mistake: string): void => {
    const choices = { label: choiceIn(what, 'label'), keepsKey: what['keepsKey'] === true };
    const command = requestOf(world, device, credentialFor(mistake), choices, mistake);
    send(operator, node, command, (issued) => {
      if (issued !== undefined) {
        if (command.credential.type === 'certificate')
          markRenewal(world, device.certificate!, issued);
        else world.mark(`${senderOf(command)} enrolled`, issued.node);
        device.predecessor = device.certificate;
        device.certificate = issued;
      }
      if (mistake === 'none' || world.phase !== 'safety') finish();
      else attempt();
    });
  };
  attempt();
}

/** Does nothing unless the device has a certificate when its turn comes. */
function withCertificate(
  operator: Operator,
  what: JsonObject,
  task: (device: Device, certificate: Issued, finish: () => void) => void,
): void {
  const device = fleetOf(operator).devices.get(Number(what['device'] ?? 0));
  if (device === undefined) return;
  enqueue(device.tasks, (finish) => {
    if (device.certificate === undefined) finish();
    else task(device, device.certificate, finish);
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

function choiceIn(what: JsonObject, member: string): string | undefined {
  const choice = String(what[member] ?? 'none');
  return choice === 'none' ? undefined : choice;
}

function foreignCertificate({ nodes }: World, node: number): string | undefined {
  return nodes[node]!.disk.select({ kind: 'certificate', state: 'valid', limit: Infinity })
    .map((record) => readField(CERTIFICATE, record, 'made'))
    .find((made) => made !== undefined && !/^(est|login)\//.test(made.order))?.der;
}
