import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../crdt/lattice.ts';
import { keyText, type StoredRecord } from '../../crdt/record.ts';
import { DAY_MS } from '../../lib/time.ts';
import { read } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted } from '../../testing/expect.ts';
import { POLICY, Rig } from '../../testing/rig.ts';
import { defaultTerms } from '../acme/orders/profile.ts';
import type { TokenRule } from '../enrollment/contract.ts';
import { readTemplate } from '../enrollment/name-template.ts';
import { auditText, enroll } from '../enrollment/testing/device.ts';
import type { Reminder } from './reminders.ts';

const ISSUER = 'https://issuer.test';

/** Logs a person in for a certificate that lasts `days`, and returns its serial number. */
function logIn(rig: Rig, user: string, days: number, label = 'vpn'): string {
  const template = readTemplate('email:{email:user}@example.com');
  assert.ok(template.ok);
  const rule = { issuer: ISSUER, audience: 'ca', claims: new Map(), names: [template.value] };
  const terms = { ...defaultTerms(POLICY.cas[0]), validityMs: days * DAY_MS };
  const allowed = { allowedIdentifiers: ['email:.+'], allowedBindings: [], allowedAccounts: [] };
  rig.configure({
    profiles: new Map([[label, { description: '', terms, ...allowed }]]),
    tokens: new Map<string, TokenRule>([[label, { credential: 'login', ...rule }]]),
  });
  const email = `${user}@example.com`;
  const exp = rig.now.wallMs / 1000 + 300;
  const claims = { iss: ISSUER, aud: 'ca', sub: user, exp, email, email_verified: true };
  const key = `key-${user}-${days}`;
  return accepted(enroll(rig, { type: 'login', claims }, { label, names: [], key })).body['serial'];
}

function command(days: number, skewedPeers: readonly string[] = []) {
  return { kind: 'due-reminders', leadsMs: { vpn: days * DAY_MS }, skewedPeers } as const;
}

/** The users whose reminders are due. */
function due(rig: Rig, days = 14, skewedPeers?: readonly string[]): readonly string[] {
  for (let page = 0; page < 20; page++) {
    const { body } = accepted(read(rig.administer(command(days, skewedPeers))!));
    if (body['hasMore']) continue;
    return body['due'].map(({ addresses }: Reminder) => addresses[0]!.split('@')[0]).sort();
  }
  throw new Error('the search must end');
}

function note(rig: Rig, serial: string): void {
  accepted(read(rig.administer({ kind: 'note-reminder', serial })!));
}

function restarted({ database, metadata, now }: Rig, aheadMs = 0): Rig {
  return new Rig({ database, metadata, wallMs: now.wallMs + aheadMs });
}

test('a reminder is due from its lead time until it is noted, also across restarts', () => {
  const rig = new Rig();
  const serial = logIn(rig, 'jane', 30);
  logIn(rig, 'joe', 30);
  const { expiresMs } = rig.columns('certificate', serial);
  rig.advance(expiresMs! - 14 * DAY_MS - rig.now.wallMs - 1);
  assert.equal(due(rig), []);
  rig.advance(1);
  assert.equal(due(rig), ['jane', 'joe']);
  note(rig, serial);
  assert.equal(due(rig), ['joe']);
  assert.equal(due(restarted(rig)), ['joe']);
});

test('a revoked or expired certificate gets no reminder, nor does that of another profile', () => {
  const rig = new Rig();
  const serial = logIn(rig, 'revoked', 10);
  logIn(rig, 'expired', 2);
  logIn(rig, 'other', 10, 'constructor');
  assert.equal(due(rig), ['expired', 'revoked']);
  accepted(read(rig.administer({ kind: 'revoke', serial, reason: 0 })!));
  rig.advance(2 * DAY_MS);
  assert.equal(due(rig), []);
  assert.equal(due(restarted(rig)), []);
});

test('a later certificate does not suppress a reminder', () => {
  const rig = new Rig();
  logIn(rig, 'jane', 10);
  logIn(rig, 'jane', 90);
  assert.equal(due(rig), ['jane']);
});

test('a change of the lead time neither skips nor repeats a reminder', () => {
  const rig = new Rig();
  const serial = logIn(rig, 'jane', 10);
  logIn(rig, 'joe', 20);
  assert.equal(due(rig, 14), ['jane']);
  note(rig, serial);
  assert.equal(due(rig, 30), ['joe']);
  assert.equal(due(rig, 5), []);
  rig.advance(16 * DAY_MS);
  assert.equal(due(rig, 5), ['joe']);
});

test('a certificate that is issued below the watermark is due at once', () => {
  const rig = new Rig();
  note(rig, logIn(rig, 'jane', 10));
  assert.equal(due(rig), []);
  logIn(rig, 'joe', 5);
  assert.equal(due(rig), ['joe']);
});

test('what is issued or revoked while a page loads is not overlooked', () => {
  const rig = new Rig();
  const serial = logIn(rig, 'jane', 10);
  rig.holds = ({ selections }) => selections.some(({ byExpiry }) => byExpiry);
  assert.is(rig.administer(command(14)), undefined);
  logIn(rig, 'joe', 5);
  accepted(read(rig.administer({ kind: 'revoke', serial, reason: 0 })!));
  rig.releaseLoads();
  assert.equal(due(rig), ['joe']);
});

test('each certificate is read once, even if several pages expire in the same second', () => {
  const rig = new Rig();
  const model = rig.record('certificate', logIn(rig, 'jane', 10));
  const { at, value } = model.fields['made'] as { at: string; value: object };
  for (let count = 0; count < 450; count++) {
    const identifiers = [{ type: 'email', value: `user${count}@example.com` }];
    const made = first(at, { ...value, identifiers, ...(count >= 250 && { notAfterMs: 1e9 }) });
    const record: StoredRecord = {
      ...model,
      id: `${1000 + count}`,
      fields: { ...model.fields, made },
    };
    rig.database.set(keyText(record), record);
  }
  let rows = 0;
  const select = rig.select.bind(rig);
  rig.select = (selection) => {
    rows += select(selection).length;
    return select(selection);
  };
  assert.is(due(rig).length, 251);
  assert.is(due(rig).length, 251);
  assert.is(rows, 251, 'neither an expired certificate nor a second run must cost a row');
});

test('a clock that jumps ahead sends nothing early, and loses nothing', () => {
  const rig = new Rig();
  logIn(rig, 'jane', 10);
  logIn(rig, 'joe', 30);
  assert.equal(due(rig), ['jane']);
  rig.jumpClock(20 * DAY_MS);
  assert.equal(due(rig), []);
  rig.jumpClock(-20 * DAY_MS);
  assert.equal(due(rig), ['jane']);
});

test('nothing is lost to a clock that was ahead unnoticed', () => {
  const before = new Rig();
  logIn(before, 'jane', 10);
  const rig = restarted(before, 365 * DAY_MS);
  assert.equal(due(rig), []);
  rig.jumpClock(-365 * DAY_MS);
  rig.advance(3_600_000);
  assert.equal(due(rig), ['jane']);
});

test('a rejection is audited, and ends the reminder', () => {
  const rig = new Rig();
  const serial = logIn(rig, 'jane', 10);
  rig.administer({ kind: 'note-reminder', serial, rejection: '550 5.1.1 unknown' });
  assert.match(auditText(rig), /reminder rejected.*jane@example\.com.*550 5\.1\.1 unknown/);
  assert.equal(due(rig), []);
  assert.is(rig.administer({ kind: 'note-reminder', serial: 'ab' })?.status, 404);
});

test('a certificate that replicates late is due, and a peer does not repeat its reminder', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  const b = cluster.rig('b');
  cluster.split(['a'], ['b']);
  note(a, logIn(a, 'jane', 10));
  const serial = logIn(b, 'joe', 5);
  assert.equal(due(a), []);
  cluster.heal();
  cluster.run(5);
  assert.equal(due(a), ['joe']);
  assert.equal(due(a, 14, ['b']), [], 'a node whose peers dispute its clock must send nothing');
  note(b, serial);
  assert.equal(due(a), [], 'a node must ask its peers before it sends a reminder');
});

test.run();
