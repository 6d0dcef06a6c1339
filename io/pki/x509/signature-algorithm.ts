// Signature AlgorithmIdentifiers (RFC 4055, RFC 5758 §3.2, RFC 8410 §3, RFC 9881 §3): which ones we
// sign with, which ones we verify, and how.
// Invariant: one row per algorithm; SHA-1, MD5 and unknown OIDs are rejected by name.

import { constants, verify } from 'node:crypto';
import { type MlDsaKind, verifyMlDsa } from '../crypto/ml-dsa.ts';
import { contextTag, nullValue, sequence, TAG } from '../der.ts';
import {
  DerReader,
  type DerValue,
  readDer,
  readObjectIdentifier,
  readSequence,
  readSmallInteger,
} from '../der-reader.ts';
import { encodedOid, OID, type OidName } from './oids.ts';
import type { KeyKind, PublicKey } from './public-key.ts';
import { refuse, unlessMalformed } from './refusal.ts';

export type SignatureHash = 'sha256' | 'sha384' | 'sha512';

export interface SignatureAlgorithm {
  readonly family: 'ec' | 'rsa' | 'ed25519' | 'ml-dsa-44' | 'ml-dsa-65' | 'ml-dsa-87';
  /** Undefined where the scheme fixes it. */
  readonly hash: SignatureHash | 'sha1' | undefined;
  /** Bytes of salt when the padding is PSS. */
  readonly pssSaltLength?: number;
}

const ALGORITHMS: ReadonlyMap<string, SignatureAlgorithm> = new Map<string, SignatureAlgorithm>([
  [OID.ecdsaWithSha256, { family: 'ec', hash: 'sha256' }],
  [OID.ecdsaWithSha384, { family: 'ec', hash: 'sha384' }],
  [OID.ecdsaWithSha512, { family: 'ec', hash: 'sha512' }],
  [OID.sha256WithRsa, { family: 'rsa', hash: 'sha256' }],
  [OID.sha384WithRsa, { family: 'rsa', hash: 'sha384' }],
  [OID.sha512WithRsa, { family: 'rsa', hash: 'sha512' }],
  [OID.ed25519, { family: 'ed25519', hash: undefined }],
  [OID.mlDsa44, { family: 'ml-dsa-44', hash: undefined }],
  [OID.mlDsa65, { family: 'ml-dsa-65', hash: undefined }],
  [OID.mlDsa87, { family: 'ml-dsa-87', hash: undefined }],
]);

/** Broken hashes that old tools still sign with, and what to call them. */
const BROKEN: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.1.1.2', 'MD2'],
  ['1.2.840.113549.1.1.4', 'MD5'],
  ['1.2.840.113549.1.1.5', 'SHA-1'],
  ['1.2.840.10045.4.1', 'SHA-1'],
  ['1.2.840.10040.4.3', 'SHA-1'],
]);

const HASHES: readonly SignatureHash[] = ['sha256', 'sha384', 'sha512'];

/** The AlgorithmIdentifier a CA key of this kind signs with. */
export function signatureAlgorithmOf(kind: KeyKind): { oid: OidName; der: Uint8Array } {
  const oid = CA_ALGORITHMS[kind];
  const parameters = kind === 'rsa' ? [nullValue()] : [];
  return { oid, der: sequence(encodedOid(oid), ...parameters) };
}

/** The hash to sign with matches the curve's strength (RFC 5480 §4); RSA always takes SHA-256. */
const CA_ALGORITHMS = {
  'ec:P-256': 'ecdsaWithSha256',
  'ec:P-384': 'ecdsaWithSha384',
  'ec:P-521': 'ecdsaWithSha512',
  rsa: 'sha256WithRsa',
  ed25519: 'ed25519',
  'ml-dsa-44': 'mlDsa44',
  'ml-dsa-65': 'mlDsa65',
  'ml-dsa-87': 'mlDsa87',
} as const satisfies Record<KeyKind, OidName>;

/** The name of the algorithm's hash, if that is known to be broken. */
export function brokenHash(der: Uint8Array): string | undefined {
  return unlessMalformed(() => {
    const { oid, fields } = readAlgorithmId(der, 'the signature algorithm');
    if (oid !== OID.rsaPss) return BROKEN.get(oid);
    const { hashField, maskField } = readPssFields(fields);
    const hash =
      hashField && maskField ? readAlgorithmId(hashField.content, 'the hash').oid : OID.sha1;
    return hash === OID.sha1 ? 'SHA-1' : undefined;
  });
}

/**
 * Parses an AlgorithmIdentifier. `what` names the signed object. Throws X509Refusal or DerError.
 */
export function readSignatureAlgorithm(
  der: Uint8Array,
  what: string,
  { allowsNull = false } = {},
): SignatureAlgorithm {
  const name = `the signature algorithm of ${what}`;
  const { oid, fields } = readAlgorithmId(der, name);
  if (oid === OID.rsaPss) return readPss(fields, what);
  const algorithm = ALGORITHMS.get(oid);
  if (algorithm === undefined) {
    const broken = BROKEN.get(oid);
    const fix = `sign ${what} with SHA-256`;
    if (broken !== undefined)
      return refuse({ problem: `${what} is signed with ${broken}, which is insecure`, fix });
    return refuse({ problem: `${what} is signed with an unsupported algorithm (${oid})`, fix });
  }
  // RFC 4055 §5: RSA's NULL parameters may be left out; all others have none at all.
  if (algorithm.family === 'rsa' || allowsNull) fields.optional(TAG.null, name);
  fields.end();
  return algorithm;
}

/** True when `signature` over `data` was made with the private half of `key`. */
export function verifySignature(
  algorithm: SignatureAlgorithm,
  key: PublicKey,
  data: Uint8Array,
  signature: Uint8Array,
): boolean {
  const family = key.kind.startsWith('ec:') ? 'ec' : key.kind;
  if (family !== algorithm.family) return false;
  if (key.keyObject === undefined) {
    return verifyMlDsa(key.kind as MlDsaKind, key.bits, data, signature);
  }
  const { hash, pssSaltLength: saltLength } = algorithm;
  if (saltLength === undefined) return verify(hash, data, key.keyObject, signature);
  const padding = constants.RSA_PKCS1_PSS_PADDING;
  return verify(hash, data, { key: key.keyObject, padding, saltLength }, signature);
}

/** The OID of an AlgorithmIdentifier, and a reader for its parameters. */
export function readAlgorithmId(der: Uint8Array, name: string) {
  const fields = readSequence(der, name);
  return { oid: readObjectIdentifier(fields.next(TAG.objectIdentifier, name), name), fields };
}

/** RSASSA-PSS-params (RFC 4055 §3.1). The hash and the mask default to SHA-1. */
function readPssFields(algorithm: DerReader) {
  const parameters = new DerReader(
    algorithm.next(TAG.sequence, 'the PSS parameters').content,
    'the PSS parameters',
  );
  algorithm.end();
  const field = (number: number): DerValue | undefined =>
    parameters.optional(contextTag(number, 'constructed'), 'a PSS parameter');
  const hashField = field(0);
  const maskField = field(1);
  const saltField = field(2);
  const trailerField = field(3);
  parameters.end();
  return { hashField, maskField, saltField, trailerField };
}

function readPss(algorithm: DerReader, what: string): SignatureAlgorithm {
  const { hashField, maskField, saltField, trailerField } = readPssFields(algorithm);
  // RFC 4055 §3.1 allows only the default, which some programs write out.
  if (readInteger(trailerField, 'the trailer field', 1) !== 1) {
    return refuse(`${what} is signed with RSA-PSS whose trailer field is not 1`);
  }
  if (hashField === undefined || maskField === undefined) {
    return refuse({
      problem: `${what} is signed with RSA-PSS and SHA-1`,
      fix: 'use SHA-256 for hash and mask',
    });
  }
  const hash = readHash(hashField.content, what);
  const mask = readSequence(maskField.content, 'the mask');
  const maskOid = readObjectIdentifier(mask.next(TAG.objectIdentifier, 'the mask'), 'the mask');
  const maskHash = readHash(mask.next(TAG.sequence, 'the mask hash').bytes, what);
  mask.end();
  if (maskOid !== OID.mgf1 || maskHash !== hash) {
    return refuse(`${what} is signed with RSA-PSS whose mask is not MGF1 with the same hash`);
  }
  return { family: 'rsa', hash, pssSaltLength: readInteger(saltField, 'the salt length', 20) };
}

function readInteger(field: DerValue | undefined, what: string, fallback: number): number {
  return field ? readSmallInteger(readDer(field.content, TAG.integer, what), what) : fallback;
}

function readHash(der: Uint8Array, what: string): SignatureHash {
  const { oid, fields } = readAlgorithmId(der, 'the hash');
  fields.optional(TAG.null, 'the hash parameters');
  fields.end();
  return (
    HASHES.find((name) => OID[name] === oid) ??
    refuse({ problem: `${what} is signed with RSA-PSS over hash ${oid}`, fix: 'use SHA-256' })
  );
}
