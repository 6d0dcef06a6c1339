import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64, fromUtf8, toBase64, toUtf8 } from '../../lib/bytes.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { KID } from '../acme/testing/eab-key.ts';
import { ENROLLMENT_LIMITS } from './limits.ts';
import {
  command,
  enroll,
  enrolled,
  grant,
  holding,
  PASSWORD,
  password,
  refuses,
  specOf,
} from './testing/device.ts';

const WRONG = /wrong user name or password/;
const { passwordCharacters, wrongPasswords, lockoutMs } = ENROLLMENT_LIMITS;

test('any start of the secret that is long enough is the password, and nothing else', () => {
  const rig = grant(new Rig());
  for (let length = 0; length <= PASSWORD.length; length++) {
    const [start, client] = [PASSWORD.slice(0, length), `client ${length}`];
    refuses(rig, 401, WRONG, password(`${start}!`), { client });
    if (length < passwordCharacters) refuses(rig, 401, WRONG, password(start), { client });
    else enrolled(rig, password(start));
  }
});

test('an unknown key ID gets the same error, even with the password that equals an empty MAC key', () => {
  const rig = grant(new Rig());
  for (const text of [PASSWORD, '\0'.repeat(passwordCharacters)]) {
    const { body } = refuses(rig, 401, WRONG, password(text, 'other'));
    assert.is(body['isAuthenticated'], false);
  }
  enrolled(rig, password(PASSWORD, KID));
});

test('wrong passwords from one address are throttled for a while, and the right one never is', () => {
  const rig = grant(new Rig());
  const [wrong, from] = [password('x'.repeat(43)), { client: '10.0.0.1' }];
  for (let count = 0; count < wrongPasswords; count++) refuses(rig, 401, WRONG, wrong, from);
  assert.is(refuses(rig, 429, /too many failed/, wrong, from).body['retryAfter'], '60');
  refuses(rig, 401, WRONG, wrong, { client: '10.0.0.2' });
  enrolled(rig, password(), from);
  refuses(rig, 429, /too many failed/, wrong, from);
  rig.advance(lockoutMs);
  refuses(rig, 401, WRONG, wrong, from);
});

test('a throttled address no longer makes the node ask its peers', () => {
  const cluster = new Cluster(['a', 'b']);
  const rig = cluster.rig('a');
  const barriers = () =>
    rig.effects.filter((each) => each.kind === 'mark' && /barrier ran/.test(each.name));
  for (let count = 0; count < wrongPasswords + 5; count++)
    enroll(rig, password(PASSWORD, `kid${count}`));
  assert.is(barriers().length, wrongPasswords);
});

test('a certificate counts only if it is the stored one, byte for byte', () => {
  const rig = grant(new Rig());
  const first = enrolled(rig);
  const fields = JSON.parse(fromUtf8(fromBase64(first.body['der'])!)!);
  const forged = [{ ...fields, spkiHash: 'stranger' }, { ...fields, serial: '0a' }, 'garbage'];
  for (const each of forged) {
    const der = toBase64(toUtf8(JSON.stringify(each)));
    refuses(rig, 403, /no record of the client certificate/, { type: 'certificate', der });
  }
  enrolled(rig, holding(first));
});

test('a node learns of what its peer has just created or withdrawn', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  const first = enrolled(grant(a));
  const second = enrolled(b, holding(first));
  command(a, { kind: 'revoke', serial: first.body['serial'] });
  assert.match(enroll(b, holding(first)).body['error'], /was revoked/);
  enrolled(a, holding(second));
  command(a, { kind: 'deactivate', account: specOf(a, first).account });
  assert.match(enroll(b).body['error'], /is deactivated/);
});

test('a credential that only an unreachable peer may know gets a temporary error', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  grant(a);
  cluster.split(['a'], ['b']);
  const first = enrolled(a);
  const statuses = () =>
    [holding(first), password(PASSWORD, 'other')].map((each) => enroll(b, each).status);
  assert.equal(statuses(), [503, 503]);
  cluster.heal();
  cluster.run(20);
  assert.equal(statuses(), [200, 401]);
});

test.run();
