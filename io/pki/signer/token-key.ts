// A signer whose key is in a PKCS#11 token. The key's seed (x509/signer.ts) cannot be computed from
// a key that never leaves the token, so it is stored next to it as a private data object.
// A token that only signs cannot store it: see `hasStableSeed`.
// Invariant: every signature is verified before it is used. After a failure, signing fails at once
// until `probe` succeeds, so that requests never queue up behind a dead token. A message that a
// working token refuses does not count as a failure.

import { createPrivateKey, createPublicKey, randomBytes } from 'node:crypto';
import { toBase64Url, toUtf8 } from '../../../core/lib/bytes.ts';
import {
  type Explanation,
  explainError,
  explanationText,
  withContext,
} from '../../../core/lib/explanation.ts';
import { OperatorError } from '../../operator-error.ts';
import { type CaKey, type CaKeyType, caVerifier } from '../x509/keys.ts';
import { attempt, explainReading } from '../x509/refusal.ts';
import { SignatureRefused, type Signer, SignerUnavailable, type Verifier } from '../x509/signer.ts';
import { keyName } from './key-name.ts';
import { ModuleError, Token } from './token.ts';
import type { SignResult } from './token-objects.ts';
import { parseTokenUri } from './token-uri.ts';

export interface TokenKey extends Signer {
  /** Why the token is unavailable; undefined if it works. */
  lastError(): string | undefined;
  /** The same without the module's output, so that it stays the same while its cause does. */
  lastCause(): string | undefined;
  /** Tries a signature, which sets or clears the fault. Never rejects. */
  probe(): Promise<void>;
  /** Looks the key up without signing, which can set the fault but not clear it. Never rejects. */
  ping(): Promise<void>;
  /** Stores the seed, unless the token has one for this key. Returns the stored one, if any. */
  keepSeed(seed: Uint8Array): Uint8Array | undefined;
  /** Undefined if the token only signs. Throws an OperatorError if it could have one, but does not. */
  storedSeed(): Uint8Array | undefined;
}

const PROBE = toUtf8('akamu token probe');

/** By URI, so that reloading a CA neither blocks nor needs the token. */
const opened = new Map<string, TokenKey>();

export function isInToken(key: Signer): key is TokenKey {
  return 'probe' in key;
}

/**
 * False for a key in a token that only signs. Its seed is random and lasts only for this process,
 * so it can start a new cluster secret, but other nodes and later starts cannot derive from it.
 */
export function hasStableSeed(key: Signer): boolean {
  return !isInToken(key) || key.storedSeed() !== undefined;
}

/** Throws an OperatorError if the URI is invalid. */
export function tokenAt(location: string): Token {
  const uri = parseTokenUri(location);
  if ('message' in uri) throw new OperatorError({ problem: uri.message, fix: uri.fix });
  return new Token(uri);
}

/** Undefined if the token has no such key. Throws an OperatorError. */
export function openTokenKey(
  location: string,
  token: Token = tokenAt(location),
): TokenKey | undefined {
  if (opened.has(location)) return opened.get(location);
  const spki = token.callSync('publicKey');
  if (spki === null) return undefined;
  const key = createPublicKey({ key: Buffer.from(spki, 'base64url'), format: 'der', type: 'spki' });
  const reading = attempt('the key', () => caVerifier(key));
  if (!reading.ok) throw new OperatorError(explainReading(reading));
  opened.set(location, tokenKey(token, reading.value, keyName(location)));
  return opened.get(location);
}

export function generateTokenKey(location: string, type: CaKeyType): TokenKey {
  tokenAt(location).callSync('generate', type);
  const key = openTokenKey(location)!;
  key.keepSeed(randomBytes(32));
  return key;
}

/** Copies a key into the token. Its seed is a separate step, because the key may be there already. */
export function importTokenKey(location: string, key: CaKey): TokenKey {
  if (key.type.startsWith('ml-dsa'))
    throw new OperatorError('ML-DSA keys cannot be kept in a token');
  tokenAt(location).callSync(
    'import',
    key.type,
    createPrivateKey(key.toPem()).export({ format: 'jwk' }),
  );
  return openTokenKey(location)!;
}

function tokenKey(token: Token, verifier: Verifier, name: string): TokenKey {
  const label = `akamu seed ${verifier.publicKey.spkiHash.slice(0, 20)}`;
  let failure: Explanation | undefined;
  let cause: string | undefined;
  /** Undefined until the token has been asked, and null if it only signs. */
  let seed: string | null | undefined;
  const temporarySeed = randomBytes(32);
  const readSeed = (): string | null => {
    const stored = token.callSync('readSecret', label);
    if (stored !== null || !token.storesSecrets()) return stored;
    throw new OperatorError({
      problem: `${name} has not been prepared for Akamu`,
      fix:
        'run "akamu ca token --import FILE" if this key was ever used as a key file, or ' +
        'else "akamu ca token --adopt"',
    });
  };
  const storedSeed = (): Uint8Array | undefined => {
    if (seed === undefined) seed = readSeed();
    return seed === null ? undefined : Buffer.from(seed, 'base64url');
  };
  const verified = (message: Uint8Array, result: SignResult): Uint8Array => {
    if ('refusal' in result) {
      // ACME clients see this, so it does not name the token.
      throw new SignatureRefused(
        `the CA's token refused to sign ${message.length} bytes (${result.refusal})`,
      );
    }
    const signature = Buffer.from(result.signature, 'base64url');
    if (verifier.verify(message, signature)) return signature;
    throw new SignerUnavailable({
      problem: 'the token returned an invalid signature',
      fix: 'check that its key was not replaced',
    });
  };
  const signAsync = async (message: Uint8Array): Promise<Uint8Array> => {
    const result = await token.call('sign', verifier.type, toBase64Url(message));
    const signature = verified(message, result);
    failure = undefined;
    return signature;
  };
  const noteFailure = (error: unknown): void => {
    failure = withContext(name, explainError(error));
    cause = error instanceof ModuleError ? error.summary : failure.problem;
  };
  const requireAvailable = (): void => {
    if (failure !== undefined) throw new SignerUnavailable(failure);
    if (token.isBusy) throw new SignerUnavailable(`${name}: too many signatures are waiting`);
  };
  return {
    ...verifier,
    lastError: () => failure && explanationText(failure),
    lastCause: () => failure && cause,
    probe: () => signAsync(PROBE).then(() => {}, noteFailure),
    ping: () => token.call('ping').then(() => {}, noteFailure),
    signAsync: async (message) => {
      requireAvailable();
      try {
        return await signAsync(message);
      } catch (error) {
        if (error instanceof SignatureRefused) throw error;
        noteFailure(error);
        throw new SignerUnavailable(failure!);
      }
    },
    sign: (message) => {
      requireAvailable();
      return verified(message, token.callSync('sign', verifier.type, toBase64Url(message)));
    },
    storedSeed,
    seed: () => storedSeed() ?? temporarySeed,
    keepSeed: (value) => {
      seed = token.keepSecret(label, toBase64Url(value));
      return storedSeed();
    },
  };
}
