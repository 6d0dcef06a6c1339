// Builds CSRs with the oddities of real devices, and says what should become of each oddity.
// Invariant: expectations are written out here, never computed by the code under test.

import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import * as fc from 'fast-check';
import { GENERAL_NAME } from '../../../../core/lib/names/name-types.ts';
import {
  bitString,
  boolean,
  characterString,
  encode,
  explicit,
  integer,
  nullValue,
  objectIdentifier,
  octetString,
  sequence,
  setOf,
  TAG,
} from '../../der.ts';
import {
  basicConstraintsCa,
  basicConstraintsLeaf,
  extension,
  extKeyUsage,
  keyUsage,
} from '../extensions.ts';
import { encodedOid, OID } from '../oids.ts';

/** A piece of a CSR, and how it is reported if the certificate lacks it. */
interface Piece {
  readonly der: Uint8Array;
  readonly labels: readonly string[];
  /** For a valid CN or SAN: as written, and canonical. */
  readonly text?: string;
  readonly name?: string;
}

export interface OddCsr {
  readonly der: Uint8Array;
  readonly commonName: Piece;
  readonly altNames: readonly Piece[];
  readonly others: readonly Piece[];
  readonly isRsa: boolean;
  /** Why it must be refused. */
  readonly cause: RegExp | undefined;
}

const NOTHING = new Uint8Array();
const TRUNCATED = Uint8Array.of(TAG.sequence, 9, 1);
const piece = (der: Uint8Array, ...labels: string[]): Piece => ({ der, labels });
const utf8 = (text: string) => characterString(TAG.utf8String, text);
const field = (oid: string, value: Uint8Array) => sequence(objectIdentifier(oid), value);
const rdn = (oid: string, value: Uint8Array) => setOf(field(oid, value));

function cn(text: string, name?: string, tag: number = TAG.utf8String): Piece {
  const der = rdn(OID.commonName, characterString(tag, text));
  return { ...piece(der, `CN "${text}"`), ...(name && { text, name }) };
}

function san(text: string, name?: string, tag: number = GENERAL_NAME.dns): Piece {
  return { ...piece(characterString(tag, text), `SAN "${text}"`), ...(name && { text, name }) };
}

const COMMON_NAMES = [
  piece(NOTHING),
  cn('ILO7.Example.com', 'ilo7.example.com'),
  cn('www.example.com.', 'www.example.com'),
  cn('*.example.com', '*.example.com', TAG.printableString),
  cn('192.0.2.7', '192.0.2.7'),
  cn('HP LaserJet'),
  piece(rdn(OID.commonName, encode(TAG.utf8String, Uint8Array.of(0xfc))), 'an unreadable CN'),
];

const SUBJECT_FIELDS = [
  piece(rdn(OID.organization, characterString(TAG.printableString, 'R&D')), 'O "R&D"'),
  piece(rdn(OID.organizationalUnit, utf8('a\x1b[2J\n\u202e')), 'OU "a\ufffd[2J\ufffd\ufffd"'),
  piece(rdn(OID.country, utf8(''))),
  piece(rdn(OID.locality, TRUNCATED), 'an unreadable L'),
  piece(rdn('1.2.3.4', utf8('x')), '1.2.3.4 "x"'),
  piece(nullValue(), 'an unreadable subject field'),
];

const ALT_NAMES = [
  san('www.example.com', 'www.example.com'),
  san('API.example.com', 'api.example.com'),
  san('192.0.2.8', '192.0.2.8'),
  san('not a name'),
  san('admin@example.com', undefined, GENERAL_NAME.email),
  piece(characterString(GENERAL_NAME.uri, 'urn:a'), 'SAN "URI:urn:a"'),
  piece(characterString(GENERAL_NAME.uri, 'urn:b'), 'SAN "URI:urn:b"'),
  piece(explicit(0, objectIdentifier('1.2.3'), explicit(0, utf8('a'))), 'a SAN of type otherName'),
  piece(encode(GENERAL_NAME.ip, new Uint8Array(8)), 'an unreadable SAN'),
];

const EXTENSIONS = [
  piece(basicConstraintsCa(), 'CA:TRUE'),
  piece(basicConstraintsLeaf()),
  piece(keyUsage(['digitalSignature', 'keyCertSign']), 'key usage keyCertSign'),
  piece(
    extension('keyUsage', 'critical', bitString(Uint8Array.of(0x20, 0))),
    'key usage keyEncipherment',
  ),
  piece(extKeyUsage(['serverAuth', '1.3.6.1.5.5.7.3.3']), 'extended key usage codeSigning'),
  piece(extension('extKeyUsage', 'critical', TRUNCATED), 'an unreadable extKeyUsage'),
  piece(field('1.2.3.5', octetString(TRUNCATED)), 'extension 1.2.3.5'),
  piece(sequence(boolean(true)), 'an unreadable extension'),
];

const ATTRIBUTES = [
  piece(field('1.2.840.113549.1.9.7', setOf(utf8('secret'))), 'attribute challengePassword'),
  piece(field('1.2.840.113549.1.9.2', utf8('no SET')), 'attribute unstructuredName'),
  piece(sequence(TRUNCATED), 'an unreadable attribute'),
];

const ec = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const ECDSA = sequence(encodedOid('ecdsaWithSha256'));
const RSA = field(OID.sha256WithRsa, nullValue());

type KeyPair = Readonly<Record<'publicKey' | 'privateKey', KeyObject>>;
type Signer = readonly [keys: KeyPair, algorithm: Uint8Array, hash: string, cause?: RegExp];

const ACCEPTED: readonly Signer[] = [
  [ec, ECDSA, 'sha256'],
  [ec, field(OID.ecdsaWithSha256, nullValue()), 'sha256'],
  [ec, field(OID.ecdsaWithSha384, nullValue()), 'sha384'],
  [rsa, RSA, 'sha256'],
  [rsa, field('1.2.840.113549.1.1.5', NOTHING), 'sha1'],
];

const REFUSED: readonly Signer[] = [
  [ec, ECDSA, 'sha512', /signature does not verify/],
  [rsa, field('1.2.840.113549.1.1.4', nullValue()), 'md5', /signed with MD5/],
  [generateKeyPairSync('rsa', { modulusLength: 1024 }), RSA, 'sha256', /has 1024 bits/],
  [
    generateKeyPairSync('rsa-pss', { modulusLength: 1024 }),
    field(OID.rsaPss, sequence()),
    'sha1',
    /restricted to RSA-PSS/,
  ],
  [
    generateKeyPairSync('ec', { namedCurve: 'P-256', paramEncoding: 'explicit' }),
    ECDSA,
    'sha256',
    /explicit curve/,
  ],
  [
    generateKeyPairSync('ec', { namedCurve: 'secp256k1' }),
    ECDSA,
    'sha256',
    /curve \(1\.3\.132\.0\.10\)/,
  ],
];

export const oddCsr: fc.Arbitrary<OddCsr> = fc
  .record({
    version: fc.constantFrom(0, 2),
    signer: fc.constantFrom(...ACCEPTED, ...ACCEPTED, ...ACCEPTED, ...REFUSED),
    commonName: fc.constantFrom(...COMMON_NAMES),
    subject: fc.shuffledSubarray(SUBJECT_FIELDS),
    altNames: fc.shuffledSubarray(ALT_NAMES),
    extensions: fc.shuffledSubarray(EXTENSIONS),
    attributes: fc.shuffledSubarray(ATTRIBUTES),
    requestType: fc.constantFrom(OID.extensionRequest, OID.microsoftExtensionRequest),
  })
  .map(
    ({ version, signer, commonName, subject, altNames, extensions, attributes, requestType }) => {
      const [keys, algorithm, hash, cause] = signer;
      const join = (pieces: readonly Piece[]) => Buffer.concat(pieces.map(({ der }) => der));
      const names = extension('subjectAltName', 'not critical', sequence(join(altNames)));
      const info = sequence(
        integer(version),
        sequence(join(subject), commonName.der),
        keys.publicKey.export({ type: 'spki', format: 'der' }),
        explicit(0, join(attributes), field(requestType, setOf(sequence(join(extensions), names)))),
      );
      const der = sequence(info, algorithm, bitString(sign(hash, info, keys.privateKey)));
      const others = [...subject, ...extensions, ...attributes];
      return { der, commonName, altNames, others, isRsa: keys === rsa, cause };
    },
  );
