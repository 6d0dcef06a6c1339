// Real cryptography for a simulation: hashes, keys, signatures, CSRs, certificates and CRLs from
// the production code. Keys are Ed25519 or RSA, whose signatures are deterministic, so runs stay as
// reproducible as with the fake cryptography. It uses no randomness and no files.

import { createHash, createPrivateKey, createPublicKey, sign } from 'node:crypto';
import { toBase64Url, toUtf8 } from '../../core/lib/bytes.ts';
import type { Identifier } from '../../core/lib/names/identifier.ts';
import type { Primitives } from '../../core/lib/primitives.ts';
import { createPrimitives } from '../../io/pki/crypto/primitives.ts';
import { toPem } from '../../io/pki/pem.ts';
import { readCertificate, signCertificate } from '../../io/pki/x509/certificate.ts';
import { buildCrl } from '../../io/pki/x509/crl.ts';
import { readCsr } from '../../io/pki/x509/csr.ts';
import { keyOfSecret } from '../../io/pki/x509/derived-key.ts';
import { makeIssuer } from '../../io/pki/x509/issuer.ts';
import { type CaKey, readCaKey } from '../../io/pki/x509/keys.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../io/pki/x509/name.ts';
import { issueLeaf, type LeafAuthority } from '../../server/ca/leaves/issue.ts';
import { planRoot } from '../../server/ca/profile.ts';
import { readToken, SEALING_KEY, type SimCrypto, type SimKey } from '../features/acme/crypto.ts';

/** The PKCS#8 prefix of a 32-byte Ed25519 private key (RFC 8410 §7). */
const PKCS8_HEAD = '302e020100300506032b657004220420';
const ROOT_FROM_MS = 1_500_000_000_000;
const ROOT_TO_MS = 4_000_000_000_000;
/** An RSA key takes 100 ms to derive, and all runs use the same few names. */
const RSA_PEMS = new Map<string, string>();

export function realCrypto(): SimCrypto {
  const primitives = createPrimitives(
    {
      readCsr,
      readCertificate,
      readAttestation: readToken,
    },
    () => [SEALING_KEY],
  );
  const authority = makeAuthority();
  return {
    primitives,
    newKey: (name, keyType) => newKey(name, keyType, primitives),
    encodeCsr: (names, key) => encodeCsr(names, key),
    issue: (request) => issueLeaf(authority, request),
    buildCrl: (order) => buildCrl({ ...order, issuer: authority.issuer }),
  };
}

/** A key pair that can also sign CSRs. */
interface RealKey extends SimKey {
  readonly caKey: CaKey;
}

function newKey(name: string, keyType: 'rsa:2048' | undefined, primitives: Primitives): RealKey {
  const isRsa = keyType !== undefined;
  const pem = isRsa ? rsaPemOf(name) : pemOf(name);
  const privateKey = createPrivateKey(pem);
  const reading = primitives.readKey(createPublicKey(privateKey).export({ format: 'jwk' }));
  if (!reading.ok) throw new Error(reading.reason);
  return {
    alg: isRsa ? 'RS256' : 'EdDSA',
    keyType: keyType ?? 'ed25519',
    ...reading.value,
    caKey: caKeyOf(pem),
    sign: (message) => new Uint8Array(sign(isRsa ? 'sha256' : null, toUtf8(message), privateKey)),
  };
}

function encodeCsr(names: readonly Identifier[], key: SimKey): string {
  return toBase64Url(makeCsr({ key: (key as RealKey).caKey, names }));
}

function makeAuthority(): LeafAuthority {
  const key = caKeyOf(pemOf('the simulated CA'));
  const root = planRoot({
    serial: Uint8Array.of(1),
    subject: encodeName({ commonName: 'Simulated CA' }),
    notBeforeMs: ROOT_FROM_MS,
    notAfterMs: ROOT_TO_MS,
    publicKey: key.publicKey,
  });
  return {
    issuer: makeIssuer(key, signCertificate(root, key)),
    policy: { validityDays: 90 },
    serialSecret: new Uint8Array(32).fill(5),
    ownKeys: new Set([key.publicKey.spkiHash]),
  };
}

function caKeyOf(pem: string): CaKey {
  const reading = readCaKey(pem);
  if (!reading.ok) throw new Error(reading.reason);
  return reading.value;
}

function rsaPemOf(name: string): string {
  if (!RSA_PEMS.has(name)) RSA_PEMS.set(name, keyOfSecret('rsa:2048', toUtf8(name)).toPem());
  return RSA_PEMS.get(name)!;
}

function pemOf(name: string): string {
  const seed = createHash('sha256').update(name).digest();
  const der = Buffer.concat([Buffer.from(PKCS8_HEAD, 'hex'), seed]);
  return toPem('PRIVATE KEY', der);
}
