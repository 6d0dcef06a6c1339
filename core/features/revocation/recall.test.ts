import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerValue } from '../../crdt/lattice.ts';
import { fromHex, toBase64Url } from '../../lib/bytes.ts';
import type { Json } from '../../lib/json.ts';
import { DAY_MS } from '../../lib/time.ts';
import { Client, serialIn } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import type { RecallCommand } from './recall.ts';
import { RECALL_PAGE } from './recall.ts';
import { candidateOf } from './replacement.ts';

const URL = 'https://intranet.example.com/incident';
const recall = (serials: readonly string[], changes: object = {}): RecallCommand => {
  return { kind: 'recall', recall: 'r1', serials, reason: 4, explanationUrl: URL, ...changes };
};

function administer(
  rig: Rig,
  command: RecallCommand,
): { status: number; [member: string]: unknown } {
  const { status, body } = rig.administer(command)!;
  return { ...JSON.parse(body as string), status };
}

/** A certificate's renewal information, and the time until its window starts. */
function renewalAdvice(rig: Rig, serial: string): { url: string | undefined; isOverdue: boolean } {
  const bytes = fromHex(serial)!;
  const der = bytes[0]! >= 0x80 ? Uint8Array.of(0, ...bytes) : bytes;
  const path = `/acme/renewal-info/${POLICY.cas[0].keyId}.${toBase64Url(der)}`;
  const { suggestedWindow, explanationURL } = accepted(new Client(rig).get(path)).body;
  return { url: explanationURL, isOverdue: Date.parse(suggestedWindow.end) < rig.now.wallMs };
}

function issued(client: Client, name: string): string {
  return serialIn(client.certificate([name]).url);
}

test('an invalid recall is rejected, and nothing is written', () => {
  const rig = new Rig();
  const serial = issued(Client.registered(rig), 'a.example.com');
  for (const [changes, status] of [
    [{ recall: 'a b' }, 400],
    [{ reason: 8 }, 400],
    [{ explanationUrl: 'javascript:alert(1)' }, 400],
    [{ explanationUrl: 'https://x/\nSet-Cookie: a' }, 400],
    [{ serials: Array(RECALL_PAGE + 1).fill(serial) }, 413],
  ] as const) {
    assert.is(administer(rig, recall([serial], changes)).status, status, JSON.stringify(changes));
  }
  assert.is(renewalAdvice(rig, serial).isOverdue, false);
});

test('RFC 9773 §4.2: the holder of a recalled certificate is told to renew now, and why', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const [serial, other] = [issued(client, 'a.example.com'), issued(client, 'b.example.com')];
  assert.equal(administer(rig, recall([serial, '0a'])), { status: 200, changed: 1, current: 1 });
  assert.equal(renewalAdvice(rig, serial), { url: URL, isOverdue: true });
  assert.equal(renewalAdvice(rig, other), { url: undefined, isOverdue: false });
  assert.is(administer(rig, recall([serial]))['changed'], 0, 'again changes nothing');
  assert.is(administer(rig, { kind: 'end-recall', recall: 'r2', serials: [serial] })['changed'], 0);
  assert.is(administer(rig, { kind: 'end-recall', recall: 'r1', serials: [serial] })['changed'], 1);
  assert.is(renewalAdvice(rig, serial).isOverdue, false);
});

test('all nodes agree on a recall, and a revoked certificate cannot be recalled', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  const client = Client.registered(cluster.rig('a'));
  const { url, pem } = client.certificate(['a.example.com']);
  const serial = serialIn(url);
  administer(cluster.rig('a'), recall([serial]));
  cluster.run(1);
  for (const node of ['a', 'b', 'c'])
    assert.ok(renewalAdvice(cluster.rig(node), serial).isOverdue, node);
  accepted(client.revoke(pem));
  assert.equal(administer(cluster.rig('a'), recall([serial], { recall: 'r2' })).status, 200);
  assert.is(administer(cluster.rig('a'), recall([serial], { recall: 'r2' }))['current'], 0);
});

test('an ended recall revokes nothing, even certificates that are not yet updated', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const serials = ['a.example.com', 'b.example.com'].map((name) => issued(client, name));
  const end: RecallCommand = { kind: 'end-recall', recall: 'r1', serials: [] };
  const isRevoked = (serial: string): unknown => {
    const because = registerValue(rig.record('certificate', serial).fields['recall'])!;
    const command = { kind: 'revoke', serial, reason: 4, recall: because } as const;
    return JSON.parse(rig.administer(command)!.body as string).changed;
  };
  administer(rig, recall(serials));
  assert.is(administer(rig, { ...end, isWhole: true })['changed'], 0);
  assert.is(isRevoked(serials[0]!), false);
  // Another recall with the same name starts while the first one is still being ended.
  administer(rig, recall([serials[0]!]));
  assert.is(administer(rig, { ...end, serials })['changed'], 1);
  assert.equal(serials.map(isRevoked), [true, false]);
});

test('a recall started on a fast clock is still ended completely', () => {
  const ahead = new Rig();
  const client = Client.registered(ahead);
  const serials = ['a.example.com', 'b.example.com'].map((name) => issued(client, name));
  for (const serial of serials) {
    administer(ahead, recall([serial]));
    ahead.advance(1000);
  }
  const { database, metadata, now } = ahead;
  const rig = new Rig({ database, metadata });
  rig.now = { ...now, wallMs: now.wallMs - 3_600_000 };
  const end: RecallCommand = { kind: 'end-recall', recall: 'r1', serials: [] };
  administer(rig, { ...end, serials: [serials[0]!], isWhole: true });
  const recalled = registerValue(rig.record('certificate', serials[1]!).fields['recall'])!;
  const command = { kind: 'revoke', serial: serials[1]!, reason: 4, recall: recalled } as const;
  assert.is(JSON.parse(rig.administer(command)!.body as string).changed, false);
  assert.is(administer(rig, { ...end, serials })['changed'], 1);
});

test('a recall revokes certificates only while it is active', () => {
  const rig = new Rig();
  const serial = issued(Client.registered(rig), 'a.example.com');
  administer(rig, recall([serial]));
  const read = registerValue(rig.record('certificate', serial).fields['recall'])!;
  administer(rig, { kind: 'end-recall', recall: 'r1', serials: [serial] });
  const revoke = (because: Json): unknown => {
    const command = { kind: 'revoke', serial, reason: 4, recall: because } as const;
    return JSON.parse(rig.administer(command)!.body as string).changed;
  };
  assert.is(revoke(read), false);
  administer(rig, recall([serial], { revokeMs: rig.now.wallMs }));
  assert.is(revoke(read), false, 'it is another now');
  assert.is(revoke(registerValue(rig.record('certificate', serial).fields['recall'])!), true);
  const logged = rig.logs.filter(({ message }) => message === 'certificate revoked');
  const how = logged.map(({ fields }) => fields?.['via']);
  assert.equal(how, ['recall'], 'by which the audit log tells it from what an operator does');
});

test('a recall starts now, even if the last one of its name was ended in the future', () => {
  const rig = new Rig();
  const serial = issued(Client.registered(rig), 'a.example.com');
  const { wallMs } = rig.now;
  rig.jumpClock(DAY_MS);
  administer(rig, { kind: 'end-recall', recall: 'r1', serials: [], isWhole: true });
  rig.jumpClock(-DAY_MS);
  administer(rig, recall([serial]));
  assert.is(candidateOf(rig.record('certificate', serial), wallMs).recalledMs, wallMs);
});

test("a recall's explanation URL takes the place of the configured one", () => {
  const rig = new Rig({ policy: { renewalExplanationUrl: 'https://ca.test/usual' } });
  const client = Client.registered(rig);
  const [recalled, other] = [issued(client, 'a.example.com'), issued(client, 'b.example.com')];
  assert.is(administer(rig, recall([recalled])).status, 200);
  assert.equal(
    [recalled, other].map((serial) => renewalAdvice(rig, serial).url),
    [URL, 'https://ca.test/usual'],
  );
});

test.run();
