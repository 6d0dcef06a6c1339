// Generates the key and the CSR for `cert create`, and packs the key with its issued certificate. The
// CLI runs this on the operator's machine, and the admin API on the node.
// Invariant: the private key exists only in memory and in the result.

import { generateKeyPair, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { KEY_TYPES, type KeyType } from '../../../io/pki/x509/key-type.ts';
import { type CaKey, generateCaKey, readCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodePkcs12 } from '../../../io/pki/x509/pkcs12.ts';
import { keyTypeOf, readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { unlessMalformed, unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { DEFAULT_KEY_TYPE, type KeyFormat } from './key-formats.ts';

export interface NewKey {
  /** PKCS#8. */
  readonly keyPem: string;
  /** It has no names: they are sent next to it. */
  readonly csrPem: string;
}

/** The parts of an issued certificate that go into a PKCS#12 file. */
interface Issued {
  readonly names: readonly string[];
  readonly chainPem: string;
  readonly rootPem: string;
}

export async function newKey(type: KeyType = DEFAULT_KEY_TYPE): Promise<NewKey> {
  const key = type.startsWith('rsa:')
    ? await newRsaKey(Number(type.slice('rsa:'.length)))
    : generateCaKey(type, (length) => new Uint8Array(randomBytes(length)));
  return { keyPem: key.toPem(), csrPem: toPem('CERTIFICATE REQUEST', makeCsr({ key, names: [] })) };
}

/** The key type of a certificate; undefined for one that Akamu does not generate, such as RSA 1024. */
export function keyTypeIn(pem: string): KeyType | undefined {
  const der = fromPem(pem)[0]?.der;
  const key = der && unlessMalformed(() => readPublicKey(parseCertificate(der).spki));
  return KEY_TYPES.find((type) => key?.ok && type === keyTypeOf(key.value));
}

/** A PKCS#12 file with the key and the whole chain, including the root. */
export function toPkcs12(
  { keyPem }: Pick<NewKey, 'keyPem'>,
  { names, chainPem, rootPem }: Issued,
  format: Exclude<KeyFormat, 'pem'>,
  password: string,
  iterations?: number,
): Uint8Array {
  const fullChain = chainPem.includes(rootPem) ? chainPem : chainPem + rootPem;
  return encodePkcs12({
    key: fromPem(keyPem)[0]!.der,
    certificates: fromPem(fullChain).map(({ der }) => der),
    alias: names[0]!,
    password,
    isLegacy: format === 'pkcs12-legacy',
    iterations,
  });
}

/** Why a password is unusable; undefined if it is fine. Java rejects all but printable ASCII. */
export function passwordError(password: string): string | undefined {
  if (/^[ -~]{6,200}$/.test(password)) return undefined;
  return 'the PKCS#12 password must be 6 to 200 printable ASCII characters';
}

/** RSA can take seconds, which must not block a node's event loop. */
async function newRsaKey(modulusLength: number): Promise<CaKey> {
  const { privateKey } = await promisify(generateKeyPair)('rsa', {
    modulusLength,
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });
  return unwrapOrRefuse(readCaKey(privateKey));
}
