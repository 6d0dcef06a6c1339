// A minimal issuer of workload tokens, and the settings that make a node accept an issuer's tokens.
// Invariant: like GitHub, GitLab and Kubernetes, it signs with RS256. It serves its key on loopback.

import { generateKeyPairSync, sign } from 'node:crypto';
import { createServer } from 'node:http';
import { stringify } from 'smol-toml';
import { listen } from '../../io/http/listen.ts';
import { encodeJson } from './signing-key.ts';

export interface TokenIssuer {
  /** TOML for the nodes. */
  readonly settings: string;
  /** A token for the name `SUBJECT.DOMAIN`. */
  token(subject: string): Token;
  close(): void;
}

export interface Token {
  readonly profile: string;
  readonly jwt: string;
  readonly name: string;
}

const PROFILE = 'workloads';
const AUDIENCE = 'akamu';
const CLAIMS = { team: 'ours' };
const LIFETIME_SECS = 3_600;

/** `url` is the issuer's address as the nodes know it, if their ports are mapped. */
export async function startTokenIssuer(
  domain: string,
  { port = 0, url }: { readonly port?: number; readonly url?: string } = {},
): Promise<TokenIssuer> {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const header = { alg: 'RS256', kid: 'only' };
  const keys = JSON.stringify({ keys: [{ ...publicKey.export({ format: 'jwk' }), ...header }] });
  const server = createServer((_, response) => response.end(keys));
  const address = await listen(server, `127.0.0.1:${port}`, 'issuer');
  const issuer = url ?? `http://${address}`;
  return {
    settings: tokenSettings(tokenSections(issuer, domain), [
      `dns:.+\\.${domain.replaceAll('.', '\\.')}`,
    ]),
    token: (sub) => {
      const exp = Math.floor(Date.now() / 1000) + LIFETIME_SECS;
      const payload = { iss: issuer, aud: AUDIENCE, sub, exp, ...CLAIMS };
      const input = `${encodeJson(header)}.${encodeJson(payload)}`;
      const signature = sign('sha256', Buffer.from(input), privateKey).toString('base64url');
      return { profile: PROFILE, jwt: `${input}.${signature}`, name: `${sub}.${domain}` };
    },
    close: () => server.close().closeAllConnections(),
  };
}

/** The `[tokens]` sections that admit this issuer's tokens to the profile `workloads`. */
export function tokenSections(issuer: string, domain: string): Readonly<Record<string, object>> {
  const names = [`dns:{sub}.${domain}`];
  return {
    [PROFILE]: { issuer, audience: AUDIENCE, jwks_url: `${issuer}/jwks`, claims: CLAIMS, names },
  };
}

/** TOML for these `[tokens]` sections, and for a profile of the same name for each. */
export function tokenSettings(
  tokens: Readonly<Record<string, object>>,
  patterns: readonly string[],
): string {
  const profile = { description: 'workloads', eku: ['client_auth'], allowed_identifiers: patterns };
  const profiles = Object.fromEntries(Object.keys(tokens).map((name) => [name, profile]));
  return stringify({ profiles: { providers: { local: { type: 'builtin', profiles } } }, tokens });
}
