import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sequence, setOf, TAG } from '../../../../io/pki/der.ts';
import { encodedOid, type Oid } from '../../../../io/pki/x509/oids.ts';
import { mismatch, parseIndexLine } from './index-file.ts';

const notAfterMs = Date.UTC(2030, 0, 1);

function line(subject: string, revocation = '') {
  const status = revocation ? 'R' : 'V';
  return parseIndexLine(`${status}\t300101000000Z\t${revocation}\t000A\tunknown\t${subject}`);
}

function attribute(oid: Oid, text: string | Buffer, tag: number = TAG.utf8String) {
  const content = Buffer.from(text);
  return sequence(encodedOid(oid), Buffer.concat([Buffer.of(tag, content.length), content]));
}

function differs(subject: string, ...attributes: Uint8Array[]) {
  const name = sequence(...attributes.map((each) => setOf(each)));
  return mismatch(line(subject), { serial: '0a', notAfterMs, subject: name });
}

test('a line has dates of either length, and every reason that OpenSSL writes', () => {
  assert.equal(line('/CN=a'), { serial: '0a', notAfterMs, subject: '/CN=a' });
  assert.is(parseIndexLine('V\t20600101000000Z\t\t01\tunknown\t').notAfterMs, Date.UTC(2060, 0, 1));
  for (const [suffix, reason] of [
    ['', 0],
    [',CACompromise', 2],
    [',keyTime,20231231000000Z', 1],
    [',certificateHold', 6],
    [',holdInstruction,holdInstructionReject', 6],
  ] as const) {
    const { revocation } = line('/CN=a', `240102030405Z${suffix}`);
    assert.equal(revocation, { atMs: Date.UTC(2024, 0, 2, 3, 4, 5), reason });
  }
  assert.is(line('/CN=a', '240102030405Z,removeFromCRL').revocation, undefined);
  for (const revocation of ['yesterday', '240230000000Z', '240102030405Z,constructor']) {
    assert.throws(() => line('/CN=a', revocation));
  }
  assert.throws(() => parseIndexLine('R\t300101000000Z\t240102030405Z\t0A'), /format/);
});

test('a subject matches as each version of OpenSSL writes it', () => {
  const cn = (text: string) => attribute('commonName', text);
  const mail = attribute('1.2.840.113549.1.9.1', 'a@example.com', TAG.ia5String);
  const wide = attribute('commonName', Buffer.from('Jo', 'utf16le').swap16(), TAG.bmpString);
  assert.not(differs('/CN=Jos\\xC3\\xA9/emailAddress=a@example.com', cn('José'), mail));
  assert.not(differs('/CN=José', cn('José')));
  assert.not(differs('/CN=\\x00J\\x00o', wide));
  assert.not(differs('/CN=a\\/b\\+c', cn('a/b+c')));
  assert.not(differs('/CN=a/b+c', cn('a/b+c')));
  assert.not(differs('/CN=EXAMPLE\\jdoe', cn('EXAMPLE\\jdoe')));
  assert.not(differs('0A'));
});

test('any other subject or expiry is a mismatch', () => {
  const alice = attribute('commonName', 'alice');
  for (const subject of ['/CN=alice2', '/CN=alic', '/CN=Alice', '/O=alice', '/CN=alice/O=x', '']) {
    assert.is(differs(subject, alice), 'the subject differs', subject);
  }
  const later = { serial: '0a', notAfterMs: notAfterMs + 1000, subject: sequence(setOf(alice)) };
  assert.is(mismatch(line('/CN=alice'), later), 'the expiry differs');
});

test.run();
