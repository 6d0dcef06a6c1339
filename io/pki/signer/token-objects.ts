// The objects that Akamu keeps in a token: key pairs, and small secrets as private data objects.
// Runs in the token process. Arguments and results are JSON, with bytes in base64url.
// Invariant: a private key is created sensitive and non-extractable, and nothing is overwritten.

import { isUtf8 } from 'node:buffer';
import { randomBytes, type webcrypto } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { objectIdentifier, octetString } from '../der.ts';
import type { KeyType } from '../x509/key-type.ts';
import { CryptokiError, type Session, type Template, unlessRefused } from './cryptoki.ts';
import { CKA, CKO } from './cryptoki-constants.ts';
import { CURVES, FAMILIES, keyKind, signMessage } from './token-algorithms.ts';
import { findPublicKey } from './token-public-key.ts';
import type { TokenUri } from './token-uri.ts';

export type SignResult = { readonly signature: string } | { readonly refusal: string };

/** Only private objects count: anyone can create a public one, without the PIN. */
const SECRET: Template = [
  [CKA.class, CKO.data],
  [CKA.token, true],
  [CKA.private, true],
];
const ED25519 = objectIdentifier('1.3.101.112');
/** The members of a private RSA JWK, in the order of their CKA_ numbers from CKA_PUBLIC_EXPONENT. */
const RSA_MEMBERS = ['e', 'd', 'p', 'q', 'dp', 'dq', 'qi'] as const;
/** The errors with which modules reject a message, usually for its length. */
const INPUT_ERRORS = [
  'ARGUMENTS_BAD',
  'BUFFER_TOO_SMALL',
  'DATA_INVALID',
  'DATA_LEN_RANGE',
  'FUNCTION_REJECTED',
] as const;
const TEST_MESSAGE = Buffer.from('akamu token probe');

export class TokenObjects {
  readonly #session: Session;
  readonly #name: readonly (readonly [number, Buffer])[];
  #key: bigint | undefined;

  constructor(session: Session, { object, id }: TokenUri) {
    this.#session = session;
    this.#name = [
      ...(object === undefined ? [] : [[CKA.label, Buffer.from(object)] as const]),
      ...(id === undefined ? [] : [[CKA.id, Buffer.from(id, 'hex')] as const]),
    ];
  }

  /** The key's SubjectPublicKeyInfo; null if the token has no such key. */
  async publicKey(): Promise<string | null> {
    const key = this.#privateKey();
    if (key === undefined) return null;
    const publicKey = await findPublicKey(this.#session, key);
    return publicKey.export({ type: 'spki', format: 'der' }).toString('base64url');
  }

  /** Looks the key up again, which tests the connection without a signature. */
  ping(): null {
    this.#key = undefined;
    this.#requireKey();
    return null;
  }

  sign(type: KeyType, message: string): SignResult {
    const key = this.#requireKey();
    const sign = (input: Uint8Array) => signMessage(this.#session, key, keyKind(type), input);
    try {
      return { signature: toBase64Url(sign(decode(message))) };
    } catch (error) {
      if (!(error instanceof CryptokiError && error.is(...INPUT_ERRORS))) throw error;
      // The message is at fault only if the token still signs another one. Otherwise this throws.
      sign(TEST_MESSAGE);
      return { refusal: error.message };
    }
  }

  generate(type: KeyType): null {
    const { kty, crv, bits } = keyKind(type);
    const [publicKey, privateKey] = this.#newPair(kty);
    const size: Template =
      bits === undefined
        ? [[CKA.ecParams, crv === undefined ? ED25519 : CURVES[crv].oid]]
        : [
            [CKA.modulusBits, bits],
            [CKA.publicExponent, Uint8Array.of(1, 0, 1)],
          ];
    return this.#addKey('generate', () =>
      this.#session.generate(FAMILIES[kty].generate, [...publicKey, ...size], privateKey),
    );
  }

  import(type: KeyType, jwk: webcrypto.JsonWebKey): null {
    const { kty, crv } = keyKind(type);
    const [publicKey, privateKey] = this.#newPair(kty);
    const part = (name: keyof typeof jwk): Buffer => decode(jwk[name] as string);
    const create = (...templates: readonly Template[]): null =>
      this.#addKey('import', () => templates.map((each) => this.#session.create(each)));
    if (kty === 'RSA') {
      const modulus = [CKA.modulus, part('n')] as const;
      const numbers = RSA_MEMBERS.map((name, at) => [CKA.publicExponent + at, part(name)] as const);
      return create([...privateKey, modulus, ...numbers], [...publicKey, modulus, numbers[0]!]);
    }
    const curve = [CKA.ecParams, crv === undefined ? ED25519 : CURVES[crv].oid] as const;
    const point = kty === 'EC' ? [Uint8Array.of(4), part('x'), part('y')] : [part('x')];
    return create(
      [...privateKey, curve, [CKA.value, part('d')]],
      [...publicKey, curve, [CKA.ecPoint, octetString(...point)]],
    );
  }

  /** Null if there is no secret with this label. */
  readSecret(label: string): string | null {
    const session = this.#session;
    // The label is not part of the search, because NetHSM would take it for a key's ID.
    const values = (unlessRefused(() => session.find(SECRET)) ?? [])
      .filter((object) => session.read(object, CKA.label).toString() === label)
      .map((object) => toBase64Url(session.read(object, CKA.value)));
    // Nodes that share a token may have stored one each at the same moment. All pick the same.
    return values.filter((value) => value !== '').sort()[0] ?? null;
  }

  /** Stores a secret unless there is one with this label. Returns the stored one, if any. */
  keepSecret(label: string, value: string): string | null {
    const stored = this.readSecret(label);
    if (stored !== null || !this.storesSecrets()) return stored;
    this.#createSecret(label, decode(value));
    return this.readSecret(label);
  }

  /** No flag reports this, so it is tested with an object that is deleted again. */
  storesSecrets(): boolean {
    const label = 'akamu test object';
    const object = unlessRefused(() => this.#createSecret(label, randomBytes(32)));
    if (object === undefined) return false;
    const isStored = this.readSecret(label) !== null;
    unlessRefused(() => this.#session.destroy(object));
    return isStored;
  }

  #createSecret(label: string, value: Uint8Array): bigint {
    return this.#session.create([...SECRET, [CKA.label, label], [CKA.value, value]]);
  }

  #requireKey(): bigint {
    const key = this.#privateKey();
    if (key === undefined)
      throw new ExplainedError({ problem: 'the key is no longer in the token', fix: 'restore it' });
    return key;
  }

  #privateKey(): bigint | undefined {
    if (this.#key !== undefined) return this.#key;
    const found = this.#session.find([[CKA.class, CKO.privateKey], ...this.#name]);
    if (found.length > 1)
      throw new ExplainedError({
        problem: 'several keys match',
        fix: 'add id= or object= to the URI',
      });
    this.#key = found[0];
    return this.#key;
  }

  /** Runs `add`, which returns the objects that it created. */
  #addKey(verb: 'generate' | 'import', add: () => readonly bigint[]): null {
    if (this.#privateKey() !== undefined) throw new Error('the token already has this key');
    this.#refuseSimilarKey();
    const fix = `${verb} it with the token's own tools, then see "akamu ca token --help"`;
    let created: readonly bigint[];
    try {
      created = add();
    } catch (error) {
      if (!(error instanceof CryptokiError)) throw error;
      throw new ExplainedError({
        problem: `the token has no such key, and cannot ${verb} it (${error.message})`,
        fix,
      });
    }
    if (this.#privateKey() !== undefined) return null;
    // Otherwise every start would add another key.
    for (const object of created) this.#session.destroy(object);
    throw new ExplainedError({
      problem: 'the token did not keep the label or ID of the new key',
      fix,
    });
  }

  /** A URI that almost matches a key is more likely a mistake than a request for a second key. */
  #refuseSimilarKey(): void {
    const wanted = this.#name.flatMap(([, name]) => spellings(name));
    for (const key of this.#session.find([[CKA.class, CKO.privateKey]])) {
      const label = this.#session.read(key, CKA.label);
      const id = this.#session.read(key, CKA.id);
      if (![label, id].flatMap(spellings).some((name) => wanted.includes(name))) continue;
      const name = `object=${encodeURIComponent(label.toString())};id=${id.toString('hex').replace(/../g, '%$&')}`;
      throw new ExplainedError({
        problem: `the token has no such key, but has the similar ${name}`,
        fix: 'put that in the URI, or choose a different label and ID for a new key',
      });
    }
  }

  /** The attributes of a new public key and a new private key. */
  #newPair(kty: keyof typeof FAMILIES): readonly [Template, Template] {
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
      // AWS CloudHSM rejects CKA_PRIVATE = false, and tpm2-pkcs11 takes CKA_VERIFY for CKA_DECRYPT.
      [[CKA.class, CKO.publicKey], ...both],
      [[CKA.class, CKO.privateKey], ...both, ...allowed, ...denied],
    ];
  }
}

/** Ignores case, punctuation, and whether an ID was written as bytes or as hex digits. */
function spellings(name: Buffer): readonly string[] {
  const text = name
    .toString()
    .toLowerCase()
    .replace(/^0x|[\s_.:"'-]/g, '');
  const forms = [name.toString('hex'), ...(isUtf8(name) ? [text] : [])];
  return forms.filter((form) => form !== '').map((form) => form.replace(/^0+/, ''));
}

function decode(text: string): Buffer {
  return Buffer.from(text, 'base64url');
}
