// The public keys of the issuers in [tokens]: from a file, a URL or OpenID Connect discovery.
// Invariant: the settings alone say where keys come from, never a token. Whatever clients send, a
// node fetches an issuer's keys at most twice in `MIN_PAUSE_MS`.

import type { JSONWebKeySet } from 'jose';
import { errorMessage } from '../../../core/lib/errors.ts';
import { isJsonObject, type JsonObject, parseJson } from '../../../core/lib/json.ts';
import { readTextFile } from '../../../io/files/operator-file.ts';
import { secureFetch } from '../../../io/http/secure-fetch.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { quote } from '../../../io/printable.ts';
import type { TokenConfig } from './settings.ts';
import { canVerify } from './signature.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly issuerKeys: IssuerKeys;
  }
}

export type KeysOrError = JSONWebKeySet | Error;
/** Each has its own pause, so that a routine fetch cannot delay the use of a new key. */
type Cause = 'routine' | 'unknown key';

/** The cached state of one URL or issuer. */
interface Source {
  readonly startedMs: Map<Cause, number>;
  latest?: Promise<KeysOrError>;
  /** Of the fetches that have succeeded, the one that started last. */
  good?: { readonly keys: JSONWebKeySet; readonly atMs: number };
}

export const MIN_PAUSE_MS = 10_000;
/** For how long a key works after its issuer has withdrawn it, at worst. */
export const MAX_AGE_MS = 600_000;
/** For each request. Less than `akamu status` waits for a check. */
const TIMEOUT_MS = 4_000;

export class IssuerKeys {
  readonly #tls: ClientTls;
  readonly #monoMs: () => number;
  readonly #sources = new Map<string, Source>();
  /** An unchanged file gives the same object, so its keys are imported only once. */
  readonly #files = new Map<string, { readonly text: string; readonly keys: JSONWebKeySet }>();

  constructor(tls: ClientTls, monoMs: () => number = () => performance.now()) {
    this.#tls = tls;
    this.#monoMs = monoMs;
  }

  /** Keys that are recent enough to trust, also during a short outage. */
  async cached(section: TokenConfig): Promise<KeysOrError> {
    const { good } = this.#sourceOf(section);
    const isRecent = good !== undefined && this.#monoMs() - good.atMs < MAX_AGE_MS;
    return isRecent ? good.keys : this.refresh(section, 'routine');
  }

  /** Loads the keys again, unless they were just fetched for this cause. */
  async refresh(section: TokenConfig, cause: Cause): Promise<KeysOrError> {
    if (section.jwksFile !== undefined) return this.#read(section.jwksFile).catch(toError);
    const source = this.#sourceOf(section);
    const atMs = this.#monoMs();
    const pauseMs = atMs - (source.startedMs.get(cause) ?? -Infinity);
    if (source.latest !== undefined && pauseMs < MIN_PAUSE_MS) return source.latest;
    source.startedMs.set(cause, atMs);
    source.latest = fetchKeys(section, this.#tls).then((keys) => {
      // A later fetch may have finished first.
      if (source.good === undefined || source.good.atMs <= atMs) source.good = { keys, atMs };
      return source.good.keys;
    }, toError);
    return source.latest;
  }

  async #read(file: string): Promise<JSONWebKeySet> {
    const text = readTextFile(file);
    const previous = this.#files.get(file);
    if (previous?.text === text) return previous.keys;
    const keys = await usableKeysIn(parseJson(text), file);
    this.#files.set(file, { text, keys });
    return keys;
  }

  /** Sections with the same source share it, and a reload keeps it. */
  #sourceOf({ issuer, jwksUrl, jwksFile, proxy }: TokenConfig): Source {
    const id = JSON.stringify([issuer, jwksUrl, jwksFile, proxy]);
    return this.#sources.getOrInsertComputed(id, () => ({ startedMs: new Map() }));
  }
}

/** Throws an OperatorError. */
export function readKeyFile(file: string): JSONWebKeySet {
  return keySetIn(parseJson(readTextFile(file)), file);
}

export function noUsableKey(source: string): { readonly problem: string; readonly fix: string } {
  const fix = 'use RSA (2048 bits or more), ECDSA or Ed25519 keys, with "use" absent or "sig"';
  return { problem: `${source} has no key that can verify a token`, fix };
}

function toError(thrown: unknown): Error {
  return new Error(errorMessage(thrown));
}

async function fetchKeys(section: TokenConfig, tls: ClientTls): Promise<JSONWebKeySet> {
  const { issuer, jwksUrl } = section;
  const get = (url: string) => fetchObject(url, section, tls);
  if (jwksUrl !== undefined) return usableKeysIn(await get(jwksUrl), jwksUrl);
  const discoveryUrl = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { issuer: actual, jwks_uri: url } = await get(discoveryUrl);
  if (actual !== issuer) throw new Error(`${discoveryUrl} is for ${quote(String(actual))}`);
  if (typeof url === 'string' && URL.canParse(url)) return usableKeysIn(await get(url), url);
  throw new Error(`${discoveryUrl} has no jwks_uri`);
}

async function fetchObject(
  url: string,
  { proxy }: TokenConfig,
  tls: ClientTls,
): Promise<JsonObject> {
  const response = await secureFetch({
    url: new URL(url),
    method: 'GET',
    headers: { accept: 'application/json, application/jwk-set+json', 'user-agent': 'akamu' },
    body: undefined,
    tls,
    proxy: proxy === undefined ? undefined : { url: proxy, name: 'proxy in [tokens]' },
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`${url} returned HTTP ${response.status}`);
  const body = parseJson(await response.text());
  if (isJsonObject(body)) return body;
  throw new Error(`${url} did not return a JSON object`);
}

async function usableKeysIn(document: unknown, source: string): Promise<JSONWebKeySet> {
  const keys = keySetIn(document, source);
  if (await canVerify(keys)) return keys;
  throw new OperatorError(noUsableKey(source));
}

/** RFC 7517 §5. The library checks each key when a token needs it. */
function keySetIn(document: unknown, source: string): JSONWebKeySet {
  const keys = isJsonObject(document) ? document['keys'] : undefined;
  const isPublic = ({ kty, d }: JsonObject) =>
    kty !== undefined && kty !== 'oct' && d === undefined;
  if (Array.isArray(keys) && keys.every(isJsonObject) && keys.some(isPublic)) return { keys };
  throw new OperatorError({
    problem: `${source} ${document === undefined ? 'is not valid JSON' : 'has no public key in a JSON Web Key Set'}`,
    fix: 'use the issuer\'s public keys, in the form {"keys": [...]}',
  });
}
