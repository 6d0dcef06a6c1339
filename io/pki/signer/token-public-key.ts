// Finds the public half of a private key in a token. Runs in the token process.
// Other tools may store no public key object, or give several keys the same ID.
// Invariant: a public key is accepted only if it verifies a signature of the private key.

import {
  createPublicKey,
  type KeyObject,
  randomBytes,
  verify,
  type webcrypto,
  X509Certificate,
} from 'node:crypto';
import { equalBytes, toBase64Url } from '../../../core/lib/bytes.ts';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { type Session, unlessRefused } from './cryptoki.ts';
import { CKA, CKO } from './cryptoki-constants.ts';
import {
  CURVES,
  type Curve,
  digestName,
  FAMILIES,
  type KeyKind,
  signMessage,
  UNSUPPORTED,
} from './token-algorithms.ts';

export async function findPublicKey(session: Session, key: bigint): Promise<KeyObject> {
  const related = relatedObjects(session, key);
  const kind = readKind(session, key, related);
  const message = testMessage();
  const signature = signMessage(session, key, kind, message);
  const verifies = (candidate: KeyObject): boolean =>
    verify(digestName(kind), message, candidate, signature);
  for (const object of [key, ...related]) {
    try {
      const candidate = readPublicKey(session, object, kind);
      if (verifies(candidate)) return candidate;
    } catch {
      // This object has no public key, or one of another type.
    }
  }
  const recovered = kind.crv && (await recoverPublicKeys(session, key, kind.crv)).find(verifies);
  if (recovered) return recovered;
  throw new ExplainedError({
    problem: 'the token has no public key for this key',
    fix: 'add it, or its certificate, with the same ID',
  });
}

/** The public keys and certificates that have the key's ID or its label. */
function relatedObjects(session: Session, key: bigint): readonly bigint[] {
  return [CKA.id, CKA.label].flatMap((type) => {
    const name = session.read(key, type);
    if (name.length === 0) return [];
    return [CKO.publicKey, CKO.certificate].flatMap(
      (objectClass) =>
        unlessRefused(() =>
          session.find([
            [CKA.class, objectClass],
            [type, name],
          ]),
        ) ?? [],
    );
  });
}

function readKind(session: Session, key: bigint, related: readonly bigint[]): KeyKind {
  const keyType = session.readNumber(key, CKA.keyType);
  if (keyType === FAMILIES.RSA.keyType) return { kty: 'RSA' };
  if (keyType === FAMILIES.OKP.keyType) return { kty: 'OKP' };
  const parameters = [key, ...related]
    .map((object) => session.read(object, CKA.ecParams))
    .find(({ length }) => length > 0);
  const curves = Object.keys(CURVES) as Curve[];
  const crv = parameters && curves.find((name) => equalBytes(CURVES[name].oid, parameters));
  if (crv === undefined) throw new ExplainedError(UNSUPPORTED);
  return { kty: 'EC', crv };
}

function readPublicKey(session: Session, object: bigint, { kty, crv }: KeyKind): KeyObject {
  const read = (type: number): Buffer => session.read(object, type);
  if (session.readNumber(object, CKA.class) === CKO.certificate)
    return new X509Certificate(read(CKA.value)).publicKey;
  if (kty !== 'RSA') return fromPoint(read(CKA.ecPoint), crv);
  const n = toBase64Url(read(CKA.modulus));
  const e = toBase64Url(read(CKA.publicExponent));
  return fromJwk({ kty, n, e });
}

/** An ECDSA signature fits two public keys, which can be computed from it. */
async function recoverPublicKeys(session: Session, key: bigint, crv: Curve): Promise<KeyObject[]> {
  const { p256, p384, p521 } = await import('@noble/curves/nist.js');
  const curve = { 'P-256': p256, 'P-384': p384, 'P-521': p521 }[crv];
  const message = testMessage();
  const der = signMessage(session, key, { kty: 'EC', crv }, message);
  return [0, 1].map((bit) => {
    const signature = curve.Signature.fromBytes(der, 'der').addRecoveryBit(bit);
    const point = curve.recoverPublicKey(signature.toBytes('recovered'), message);
    return fromPoint(curve.Point.fromBytes(point).toBytes(false), crv);
  });
}

/** Tokens return a point bare or in an OCTET STRING, so it is taken from the end. */
function fromPoint(point: Uint8Array, crv: Curve | undefined): KeyObject {
  const part = (start: number, end?: number): string => toBase64Url(point.subarray(start, end));
  if (crv === undefined) return fromJwk({ kty: 'OKP', crv: 'Ed25519', x: part(-32) });
  const { bytes } = CURVES[crv];
  return fromJwk({ kty: 'EC', crv, x: part(-2 * bytes, -bytes), y: part(-bytes) });
}

function fromJwk(key: webcrypto.JsonWebKey): KeyObject {
  return createPublicKey({ key, format: 'jwk' });
}

function testMessage(): Buffer {
  return Buffer.from(`akamu token probe ${randomBytes(16).toString('hex')}`);
}
