// The objects that Akamu keeps in a token: key pairs, and small secrets as private data objects.
// Runs in the token process. Arguments and results are JSON, with bytes in base64url.
// Invariant: a private key is created sensitive and non-extractable, and nothing is overwritten.

import { createPublicKey, hash, type JsonWebKey, randomBytes } from 'node:crypto';
import { equalBytes, toBase64Url } from '../../../core/lib/bytes.ts';
import { nullValue, objectIdentifier, octetString, sequence, unsignedInteger } from '../der.ts';
import type { KeyType } from '../x509/key-type.ts';
import type { Session, Template } from './cryptoki.ts';
import type { TokenUri } from './token-uri.ts';

const CKA = {
  class: 0,
  token: 1,
  private: 2,
  label: 3,
  value: 0x11,
  keyType: 0x100,
  id: 0x102,
  sensitive: 0x103,
  decrypt: 0x105,
  unwrap: 0x107,
  sign: 0x108,
  verify: 0x10a,
  modulus: 0x120,
  modulusBits: 0x121,
  publicExponent: 0x122,
  extractable: 0x162,
  ecParams: 0x180,
  ecPoint: 0x181,
} as const;
const CKO = { data: 0, publicKey: 2, privateKey: 3 } as const;
/** For each JWK key type: CKK_, and the CKM_ that generates and the one that signs. */
const FAMILIES = {
  RSA: { keyType: 0, generate: 0, sign: 1 },
  EC: { keyType: 3, generate: 0x1040, sign: 0x1041 },
  OKP: { keyType: 0x40, generate: 0x1055, sign: 0x1057 },
} as const;
const CURVES = {
  'P-256': { oid: objectIdentifier('1.2.840.10045.3.1.7'), digest: 'sha256', bytes: 32 },
  'P-384': { oid: objectIdentifier('1.3.132.0.34'), digest: 'sha384', bytes: 48 },
} as const;
const ED25519 = objectIdentifier('1.3.101.112');
const SHA256 = sequence(objectIdentifier('2.16.840.1.101.3.4.2.1'), nullValue());
/** The members of a private RSA JWK, in the order of their CKA_ numbers from CKA_PUBLIC_EXPONENT. */
const RSA_MEMBERS = ['e', 'd', 'p', 'q', 'dp', 'dq', 'qi'] as const;

type Curve = keyof typeof CURVES;

export class TokenObjects {
  readonly #session: Session;
  readonly #name: Template;
  #key: bigint | undefined;

  constructor(session: Session, { object, id }: TokenUri) {
    this.#session = session;
    this.#name = [
      ...(object === undefined ? [] : [[CKA.label, object] as const]),
      ...(id === undefined ? [] : [[CKA.id, Buffer.from(id, 'hex')] as const]),
    ];
  }

  /** The key's SubjectPublicKeyInfo; null if the token has no such key. */
  publicKey(): string | null {
    const key = this.#privateKey();
    if (key === undefined) return null;
    const publicKey = createPublicKey({ key: this.#publicJwk(key), format: 'jwk' });
    return publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
  }

  /** Returns the signature as X.509 encodes it. Hashing happens here, as not all tokens can. */
  sign(type: KeyType, message: string): string {
    const key = this.#privateKey();
    if (key === undefined) throw new Error('the key is no longer in the token; restore it');
    const { kty, crv } = kindOf(type);
    const sign = (input: Uint8Array): Buffer => this.#session.sign(key, FAMILIES[kty].sign, input);
    const bytes = decode(message);
    if (kty === 'OKP') return toBase64Url(sign(bytes));
    if (kty === 'RSA')
      return toBase64Url(sign(sequence(SHA256, octetString(hash('sha256', bytes, 'buffer')))));
    const pair = sign(hash(CURVES[crv!].digest, bytes, 'buffer'));
    const [r, s] = [pair.subarray(0, pair.length / 2), pair.subarray(pair.length / 2)];
    return toBase64Url(sequence(unsignedInteger(r), unsignedInteger(s)));
  }

  generate(type: KeyType): null {
    const { kty, crv, bits } = kindOf(type);
    const [publicKey, privateKey] = this.#newPair(kty);
    const size: Template =
      bits === undefined
        ? [[CKA.ecParams, crv === undefined ? ED25519 : CURVES[crv].oid]]
        : [
            [CKA.modulusBits, bits],
            [CKA.publicExponent, Uint8Array.of(1, 0, 1)],
          ];
    this.#session.generate(FAMILIES[kty].generate, [...publicKey, ...size], privateKey);
    return null;
  }

  import(type: KeyType, jwk: JsonWebKey): null {
    const { kty, crv } = kindOf(type);
    const [publicKey, privateKey] = this.#newPair(kty);
    const part = (name: string): Buffer => decode(jwk[name] as string);
    if (kty === 'RSA') {
      const modulus = [CKA.modulus, part('n')] as const;
      const numbers = RSA_MEMBERS.map((name, at) => [CKA.publicExponent + at, part(name)] as const);
      this.#session.create([...privateKey, modulus, ...numbers]);
      this.#session.create([...publicKey, modulus, numbers[0]!]);
      return null;
    }
    const curve = [CKA.ecParams, crv === undefined ? ED25519 : CURVES[crv].oid] as const;
    const point = kty === 'EC' ? [Uint8Array.of(4), part('x'), part('y')] : [part('x')];
    this.#session.create([...privateKey, curve, [CKA.value, part('d')]]);
    this.#session.create([...publicKey, curve, [CKA.ecPoint, octetString(...point)]]);
    return null;
  }

  /** Null if there is no secret with this label. */
  readSecret(label: string): string | null {
    // Nodes that share a token may have stored one each at the same moment. All pick the same.
    const values = this.#session.find(secretNamed(label)).map((object) => {
      return toBase64Url(this.#session.read(object, CKA.value));
    });
    return values.sort()[0] ?? null;
  }

  /** Stores a secret unless there is one with this label, and returns the one that is stored. */
  keepSecret(label: string, value: string): string {
    if (this.readSecret(label) === null) {
      this.#session.create([...secretNamed(label), [CKA.value, decode(value)]]);
    }
    return this.readSecret(label)!;
  }

  #privateKey(): bigint | undefined {
    if (this.#key !== undefined) return this.#key;
    const found = this.#session.find([[CKA.class, CKO.privateKey], ...this.#name]);
    if (found.length > 1) throw new Error('several keys match; add id= or object= to the URI');
    this.#key = found[0];
    return this.#key;
  }

  #publicJwk(key: bigint): JsonWebKey {
    const session = this.#session;
    const keyType = session.readNumber(key, CKA.keyType);
    if (keyType === FAMILIES.RSA.keyType) {
      const [n, e] = [CKA.modulus, CKA.publicExponent].map((type) =>
        toBase64Url(session.read(key, type)),
      );
      return { kty: 'RSA', n: n!, e: e! };
    }
    // A private key object has no point. Its public key has the same ID, or else the same label.
    const id = session.read(key, CKA.id);
    const name: Template = id.length > 0 ? [[CKA.id, id]] : this.#name;
    const [publicKey] = session.find([[CKA.class, CKO.publicKey], ...name]);
    if (publicKey === undefined) {
      throw new Error('the token has no public key object for this key; add one with the same ID');
    }
    // Tokens return the point bare or in an OCTET STRING, so it is taken from the end.
    const point = session.read(publicKey, CKA.ecPoint);
    if (keyType === FAMILIES.OKP.keyType && point.length <= 34) {
      return { kty: 'OKP', crv: 'Ed25519', x: toBase64Url(point.subarray(-32)) };
    }
    const parameters = session.read(publicKey, CKA.ecParams);
    const [crv, curve] =
      Object.entries(CURVES).find(([, { oid }]) => equalBytes(oid, parameters)) ?? [];
    if (crv === undefined || curve === undefined) throw new Error(UNSUPPORTED);
    const [x, y] = [point.subarray(-2 * curve.bytes, -curve.bytes), point.subarray(-curve.bytes)];
    return { kty: 'EC', crv, x: toBase64Url(x), y: toBase64Url(y) };
  }

  /** The attributes of a new public key and a new private key. */
  #newPair(kty: keyof typeof FAMILIES): readonly [Template, Template] {
    if (this.#privateKey() !== undefined) throw new Error('the token already has this key');
    const hasId = this.#name.some(([type]) => type === CKA.id);
    const id: Template = hasId ? [] : [[CKA.id, randomBytes(16)]];
    const both: Template = [
      ...this.#name,
      ...id,
      [CKA.token, true],
      [CKA.keyType, FAMILIES[kty].keyType],
    ];
    const allowed = [CKA.private, CKA.sensitive, CKA.sign].map((type) => [type, true] as const);
    const denied = [CKA.extractable, CKA.decrypt, CKA.unwrap].map((type) => [type, false] as const);
    return [
      [[CKA.class, CKO.publicKey], ...both, [CKA.private, false], [CKA.verify, true]],
      [[CKA.class, CKO.privateKey], ...both, ...allowed, ...denied],
    ];
  }
}

const UNSUPPORTED = 'this key type is not supported in a token; use P-256, P-384, RSA or Ed25519';

function kindOf(type: KeyType): { kty: keyof typeof FAMILIES; crv?: Curve; bits?: number } {
  const [family, size] = type.split(':');
  if (family === 'ec') return { kty: 'EC', crv: size as Curve };
  if (family === 'rsa') return { kty: 'RSA', bits: Number(size) };
  if (family === 'ed25519') return { kty: 'OKP' };
  throw new Error(UNSUPPORTED);
}

/** Only private objects count: anyone can create a public one, without the PIN. */
function secretNamed(label: string): Template {
  return [
    [CKA.class, CKO.data],
    [CKA.token, true],
    [CKA.private, true],
    [CKA.label, label],
  ];
}

function decode(text: string): Buffer {
  return Buffer.from(text, 'base64url');
}
