// An ACME client's P-256 key, for accounts (JWS, RFC 7515) and for certificates (CSR).
// Invariant: JWS signatures are raw r‖s (RFC 7518 §3.4), those in a CSR are DER.

import {
  createHash,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
} from 'node:crypto';
import type { Identifier } from '../../core/lib/names/identifier.ts';
import { type CsrContent, makeCsr } from '../../io/pki/x509/make-csr.ts';
import { readPublicKey } from '../../io/pki/x509/public-key.ts';
import { signatureAlgorithmOf } from '../../io/pki/x509/signature-algorithm.ts';

/** Identifies the signer in a protected header: the key itself, or an account URL. */
type Identity = { readonly jwk: unknown } | { readonly kid: string };

export class SigningKey {
  /** Required members only, in the order RFC 7638 hashes them. */
  readonly jwk: { readonly [member: string]: string };
  /** RFC 7638. */
  readonly thumbprint: string;
  readonly #private: KeyObject;
  readonly #spki: Uint8Array;

  constructor(existing?: KeyObject) {
    const { privateKey, publicKey } = existing
      ? { privateKey: existing, publicKey: createPublicKey(existing) }
      : generateKeyPairSync('ec', { namedCurve: 'P-256' });
    const { x = '', y = '' } = publicKey.export({ format: 'jwk' });
    this.jwk = { crv: 'P-256', kty: 'EC', x, y };
    this.thumbprint = createHash('sha256').update(JSON.stringify(this.jwk)).digest('base64url');
    this.#private = privateKey;
    this.#spki = new Uint8Array(publicKey.export({ type: 'spki', format: 'der' }));
  }

  /** A flattened JWS. Without content, it is a POST-as-GET (RFC 8555 §6.3). */
  jws(
    identity: Identity,
    url: string,
    nonce: string | undefined,
    content: object | undefined,
  ): object {
    const payload = content === undefined ? '' : encodeJson(content);
    const header = encodeJson({ alg: 'ES256', ...identity, nonce, url });
    const input = Buffer.from(`${header}.${payload}`, 'latin1');
    const signature = sign('sha256', input, { key: this.#private, dsaEncoding: 'ieee-p1363' });
    return { protected: header, payload, signature: signature.toString('base64url') };
  }

  /** The private key, for a TLS client. */
  toPem(): string {
    return this.#private.export({ type: 'pkcs8', format: 'pem' }).toString();
  }

  /** A certificate request for these names, as finalize takes it. */
  csr(names: readonly Identifier[], subject: Pick<CsrContent, 'commonName'> = {}): string {
    const publicKey = readPublicKey(this.#spki);
    if (!publicKey.ok) throw new Error(publicKey.reason);
    const key: CsrContent['key'] = {
      publicKey: publicKey.value,
      signatureAlgorithm: signatureAlgorithmOf(publicKey.value.kind).der,
      sign: (message) => new Uint8Array(sign('sha256', message, this.#private)),
    };
    return Buffer.from(makeCsr({ key, names, ...subject })).toString('base64url');
  }
}

export function encodeJson(value: unknown): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}
