// The public keys of the issuers in [tokens]: from a file, a URL or OpenID Connect discovery.
// Invariant: the settings alone say where keys come from, never a token. Whatever clients send, a
// node asks an issuer at most once in `MIN_PAUSE_MS`.

import type { JSONWebKeySet } from 'jose';
import { errorMessage } from '../../../core/lib/errors.ts';
import { isJsonObject, type JsonObject, parseJson } from '../../../core/lib/json.ts';
import { readTextFile } from '../../../io/files/operator-file.ts';
import { secureFetch } from '../../../io/http/secure-fetch.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { ClientTls } from '../../../io/pki/client-tls.ts';
import { quote } from '../../../io/printable.ts';
import type { Config } from '../../config/config.ts';
import type { TokenConfig } from './settings.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly issuerKeys: IssuerKeys;
  }
}

/** The keys, or why they are unavailable. */
export type Keys = JSONWebKeySet | Error;

/** What is known of one source of keys. */
interface Source {
  latest?: { readonly keys: Promise<Keys>; readonly atMs: number };
  /** The latest fetch that has succeeded. */
  good?: { readonly keys: JSONWebKeySet; readonly atMs: number };
}

/** Longer than two timeouts, so fetches never overlap. */
export const MIN_PAUSE_MS = 10_000;
/** For how long a key works after its issuer has withdrawn it, at worst. */
export const MAX_AGE_MS = 600_000;
/** For each request. Less than `akamu status` waits for a check. */
const TIMEOUT_MS = 4_000;

export class IssuerKeys {
  readonly #tls: ClientTls;
  readonly #monoMs: () => number;
  /** By `sourceOf`, so that sections share a fetch, and a reload keeps it. */
  readonly #sources = new Map<string, Source>();

  constructor(tls: ClientTls, monoMs: () => number = () => performance.now()) {
    this.#tls = tls;
    this.#monoMs = monoMs;
  }

  /** Keys that are recent enough to trust, also during a short outage. */
  async known(section: TokenConfig): Promise<Keys> {
    const good = this.#sources.get(sourceOf(section))?.good;
    return good && this.#monoMs() - good.atMs < MAX_AGE_MS ? good.keys : this.latest(section);
  }

  /** Fetches the keys again, unless that was just tried. */
  async latest(section: TokenConfig): Promise<Keys> {
    const { jwksFile } = section;
    if (jwksFile !== undefined) return orError(async () => readKeyFile(jwksFile));
    const source = this.#sources.get(sourceOf(section)) ?? {};
    this.#sources.set(sourceOf(section), source);
    const atMs = this.#monoMs();
    if (source.latest && atMs - source.latest.atMs < MIN_PAUSE_MS) return source.latest.keys;
    const keys = orError(async () => {
      source.good = { keys: await fetchKeys(section, this.#tls), atMs };
      return source.good.keys;
    });
    source.latest = { keys, atMs };
    return keys;
  }

  /** Forgets the keys that no section uses any more. */
  configure({ tokens }: Config): void {
    const used = [...tokens.values()].map(sourceOf);
    for (const source of this.#sources.keys()) {
      if (!used.includes(source)) this.#sources.delete(source);
    }
  }
}

/** Throws an OperatorError. */
export function readKeyFile(file: string): JSONWebKeySet {
  return keySetIn(parseJson(readTextFile(file)), file);
}

function sourceOf({ issuer, jwksUrl, jwksFile, proxy }: TokenConfig): string {
  return JSON.stringify([issuer, jwksUrl, jwksFile, proxy]);
}

function orError(load: () => Promise<JSONWebKeySet>): Promise<Keys> {
  return load().catch((error: unknown) => new Error(errorMessage(error)));
}

async function fetchKeys(section: TokenConfig, tls: ClientTls): Promise<JSONWebKeySet> {
  const { issuer, jwksUrl } = section;
  const get = (url: string) => fetchObject(url, section, tls);
  if (jwksUrl !== undefined) return keySetIn(await get(jwksUrl), jwksUrl);
  const discoveryUrl = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { issuer: actual, jwks_uri: url } = await get(discoveryUrl);
  if (actual !== issuer) throw new Error(`${discoveryUrl} is for ${quote(String(actual))}`);
  if (typeof url === 'string' && URL.canParse(url)) return keySetIn(await get(url), url);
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

/** RFC 7517 §5. The library checks each key when a token needs it. */
function keySetIn(document: unknown, source: string): JSONWebKeySet {
  const keys = isJsonObject(document) ? document['keys'] : undefined;
  if (Array.isArray(keys) && keys.length > 0 && keys.every(isJsonObject)) return { keys };
  throw new OperatorError({
    problem: `${source} has no JSON Web Key Set`,
    fix: 'use the issuer\'s public keys, in the form {"keys": [...]}',
  });
}
