import { createHash, createPublicKey, verify } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { emptyHash } from '../../../core/features/issuance-log/tree-hash.ts';
import { fromBase64, toBase64, toHex, toUtf8 } from '../../../core/lib/bytes.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import {
  cosignedMessage,
  isSubtreeSigned,
  keyIdOf,
  namesCosigner,
  signCheckpoint,
  signedAt,
  signSubtree,
} from './cosignature.ts';
import { checkpointText, readCheckpoint, readNote, writeNote } from './note.ts';

const key = generateCaKey('ml-dsa-44', (length) => new Uint8Array(length).fill(1));
const cosigner = { id: '32473.1', publicKey: key.publicKey.bits, sign: key.sign };
const LOG = '32473.1.0.1';
const checkpoint = { size: 13, hash: sha256('a log') };

/** The example of signed-note, Example. */
const NOTE = `This is an example message.

— example.com/foo Uw2QOkn8srV1yJGh2VYRlL1Tnagv1YEq6TfXppzi2ONncAlTgK7Ztg1ERYNZXsYjOBH3mFXmRKuwHjG1Yu72IneyaQM=
`;
const NOTE_KEY = 'AekyeRrm56hApGFkyQR4ZCbV54Id2LKaANYcrnKv3U2k';

test('signed-note, Format: truncated, unsigned and malformed notes are rejected', () => {
  const wrong: readonly [note: string, reason: RegExp][] = [
    ['a text\n', /no signature/],
    [NOTE.slice(0, -1), /last line is truncated/],
    [NOTE.replace('—', '-'), /not a signature/],
    [NOTE.replace('example.com/foo', 'example.com+foo'), /not a signature/],
    [NOTE.replace('Uw2QOk', 'Uw2Q'), /not a signature/],
    [NOTE.replace('an', 'a\tn'), /control/],
    [`a\n\n${'— a AAAAAAA=\n'.repeat(65)}`, /more than 64/],
  ];
  for (const [note, reason] of wrong) {
    const reading = readNote(note);
    assert.match(reading.ok ? 'it was read' : reading.reason, reason);
  }
});

test('signed-note, Example: the text and signature verify with the example key', () => {
  const reading = readNote(NOTE);
  assert.ok(reading.ok);
  const { text, signatures } = reading.value;
  const [{ name, keyId, signature }] = signatures as [(typeof signatures)[0]];
  const material = fromBase64(NOTE_KEY)!;
  const x = Buffer.from(material.subarray(1)).toString('base64url');
  const publicKey = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
  assert.is(name, 'example.com/foo');
  assert.is(toHex(keyId), '530d903a');
  assert.ok(verify(null, toUtf8(text), publicKey, signature));
  assert.is(writeNote(reading.value), NOTE);
});

test('tlog-checkpoint, Note text: three lines, a number without leading zeros, a hash', () => {
  const example =
    'example.com/behind-the-sofa\n20852163\nCsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I=\n';
  const reading = readCheckpoint(example);
  assert.ok(reading.ok);
  assert.is(reading.value.size, 20_852_163);
  assert.is(checkpointText(reading.value), example);
  assert.ok(readCheckpoint(`${example}more\n`).ok, 'others may add lines');
  const wrong = [
    example.replace('2085', '02085'),
    example.replace('20852163', ''),
    example.replace('CsUY', ''),
    example.slice(0, -1),
    `${example}\n`,
    example.replace(/^.*/, ''),
  ];
  for (const text of wrong) assert.not(readCheckpoint(text).ok, text);
});

test('MTC, Signature Format: the message has the label, both names, and 64 bits for each number', () => {
  const hash = emptyHash(sha256);
  const message = cosignedMessage('32473.1', LOG, { start: 8, end: 2 ** 40, hash }, 0);
  const names = ['1.3.6.1.4.1.32473.1', '1.3.6.1.4.1.32473.1.0.1'].map((oid) => `oid/${oid}`);
  const expected = Buffer.concat([
    Buffer.from('subtree/v1\n\0'),
    Buffer.of(names[0]!.length),
    Buffer.from(names[0]!),
    Buffer.alloc(8),
    Buffer.of(names[1]!.length),
    Buffer.from(names[1]!),
    Buffer.from('00000000000000080000010000000000', 'hex'),
    createHash('sha256').digest(),
  ]);
  assert.is(toHex(message), expected.toString('hex'));
});

test('tlog-cosignature, Format: a line names the key, and its signature has a timestamp', () => {
  const line = signCheckpoint(cosigner, LOG, checkpoint, 1_679_315_147);
  assert.is(line.name, 'oid/1.3.6.1.4.1.32473.1');
  assert.is(line.signature.length, 8 + 2420);
  assert.ok(namesCosigner(cosigner, line));
  assert.not(namesCosigner({ ...cosigner, id: '32473.2' }, line));
  assert.is(signedAt(cosigner, LOG, checkpoint, line), 1_679_315_147);
  const content = `${line.name}\n\x06`;
  const id = createHash('sha256').update(content).update(cosigner.publicKey).digest();
  assert.is(toBase64(keyIdOf(cosigner)), id.subarray(0, 4).toString('base64'));
});

test('a signature is bound to one log, one tree and one timestamp', () => {
  const line = signCheckpoint(cosigner, LOG, checkpoint, 5);
  const later = Uint8Array.from(line.signature);
  later[7] = 6;
  assert.is(signedAt(cosigner, '32473.1.0.2', checkpoint, line), undefined);
  assert.is(signedAt(cosigner, LOG, { ...checkpoint, size: 14 }, line), undefined);
  assert.is(signedAt(cosigner, LOG, checkpoint, { ...line, signature: later }), undefined);
  assert.is(signedAt(cosigner, LOG, checkpoint, { ...line, signature: later.slice(9) }), undefined);
  const subtree = { start: 0, end: 13, hash: checkpoint.hash };
  const signature = signSubtree(cosigner, LOG, subtree);
  assert.ok(isSubtreeSigned(cosigner, LOG, subtree, signature));
  assert.not(isSubtreeSigned(cosigner, LOG, { ...subtree, start: 8 }, signature));
  assert.not(isSubtreeSigned(cosigner, LOG, subtree, line.signature.slice(8)));
});

test.run();
