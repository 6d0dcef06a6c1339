import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../lib/time.ts';
import { Client, path, type Reply } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { POLICY, Rig } from '../../../testing/rig.ts';
import type { DiskState } from '../contract/rules.ts';
import { orderRules } from '../testing/rules.ts';
import { type DiskReading, diskReading, withDiskLimits } from './disk-reserve.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

function setDisk(rig: Rig, disk: DiskState | undefined): void {
  rig.configure(withDiskLimits(rig.policy, disk));
}

/** What a client can repeat to make the database grow, and how often on a disk that is nearly full. */
const LOOPS: { [what: string]: [limit: number, (client: Client, count: number) => Reply] } = {
  orders: [100, (client, count) => client.order([`h${count}.example.com`])],
  authorizations: [
    100,
    (client, count) =>
      client.post('/acme/new-authz', { identifier: { type: 'dns', value: `h${count}.test` } }),
  ],
  'new accounts': [10, (client) => new Client(client.rig).register()],
  'account updates': [
    100,
    (client, count) => client.post(path(client.kid), { contact: [`mailto:a${count}@example.com`] }),
  ],
};

test('only a disk with little space, both as a share and in bytes, is nearly full', () => {
  const diskState = (free: number, total: number) => diskReading(free, total).state;
  assert.is(diskState(40 * MIB, 400 * MIB), undefined);
  assert.is(diskState(39 * MIB, 400 * MIB), 'nearly full');
  assert.is(diskState(2 * GIB, 1000 * GIB), undefined);
  assert.is(diskState(2 * GIB - 1, 1000 * GIB), 'nearly full');
  assert.is(diskState(10 * MIB, 400 * MIB), 'nearly full');
  assert.is(diskState(10 * MIB - 1, 400 * MIB), 'full');
  assert.is(
    diskState(0, 0),
    undefined,
    'a file system that reports no size must not count as full',
  );
});

test('a warning or a limit ends only well above its threshold', () => {
  const follow = (totalMib: number, ...freeMib: number[]) => {
    let last: DiskReading | undefined;
    return freeMib.map((free) => {
      last = diskReading(free * MIB, totalMib * MIB, last);
      return last.state ?? (last.isLow ? 'low' : 'fine');
    });
  };
  assert.equal(follow(400, 39, 47, 49, 41), ['nearly full', 'nearly full', 'fine', 'fine']);
  assert.equal(follow(400, 9, 11, 13, 11), ['full', 'full', 'nearly full', 'nearly full']);
  assert.equal(follow(1e5, 2000, 2400, 2500), ['nearly full', 'nearly full', 'low']);
  assert.equal(follow(1e5, 10_000, 9000, 11_900, 12_100), ['fine', 'low', 'low', 'fine']);
});

for (const [what, [limit, send]] of Object.entries(LOOPS)) {
  test(`${what} are limited while the disk is nearly full, even from an unknown address`, () => {
    const rig = new Rig();
    const client = Client.registered(rig);
    let count = 0;
    const succeed = (times: number): void => {
      for (let left = times; left > 0; left--) assert.ok(send(client, count++).status < 300);
    };
    succeed(limit + 1);
    setDisk(rig, 'nearly full');
    succeed(limit);
    const detail = new RegExp(`disk is nearly full.* frees space.* limited to ${limit} ${what}`);
    refused(send(client, count), 'rateLimited', detail);
    setDisk(rig, undefined);
    succeed(1);
  });
}

/** A client whose certificate for a.example.com is due. */
function dueClient() {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem } = client.certificate(['a.example.com']);
  const [certificate] = rig.select({ kind: 'certificate', limit: 1 });
  const serial = Buffer.from(certificate!.id.replace(/^(?=[89a-f])/, '00'), 'hex');
  const replaces = `${POLICY.cas[0].keyId}.${serial.toString('base64url')}`;
  rig.advance(70 * DAY_MS);
  return { rig, client, pem, replaces };
}

test('on a disk that is nearly full, a renewal that is due passes after a flood', () => {
  const { rig, client, replaces } = dueClient();
  setDisk(rig, 'nearly full');
  for (let count = 0; count < 100; count++) client.order([`h${count}.example.com`]);
  refused(client.order(['a.example.com']), 'rateLimited', /nearly full/);
  accepted(client.order(['a.example.com'], { replaces }), 201);
});

test('on a full disk, clients add nothing, but can revoke', () => {
  const { rig, client, pem, replaces } = dueClient();
  setDisk(rig, 'full');
  for (const [, send] of Object.values(LOOPS)) refused(send(client, 0), 'rateLimited', /is full/);
  const keyChange = client.keyChange(new Client(rig));
  refused(client.post('/acme/key-change', keyChange), 'rateLimited', /is full/);
  refused(client.order(['a.example.com'], { replaces }), 'rateLimited', /is full/);
  accepted(client.revoke(pem), 200);
  accepted(client.post(path(client.kid), { status: 'deactivated' }), 200);
});

test("the operator's rules stay in force, and so do lower limits", () => {
  const rules = orderRules({ profile: 'p', clientOrdersPerHour: 5, clientAccountsPerHour: 50 });
  assert.equal(withDiskLimits({ ...POLICY, rules }, 'nearly full').rules, {
    ...rules,
    clientAccountsPerHour: 10,
    disk: 'nearly full',
  });
});

test.run();
