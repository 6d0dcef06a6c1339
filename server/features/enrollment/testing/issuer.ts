// A token issuer on loopback, and a section that trusts it.

import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

export const PROFILE = `[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles.ci]
description = "CI jobs"
validity_secs = 3600
allowed_identifiers = ['uri:spiffe://ci\\.test/.+', 'dns:.+\\.ci\\.test']
`;

export function section(issuer: string, more = '', claims = 'owner = "hidden-42"'): string {
  return `[tokens.ci]
issuer = "${issuer}"
audience = "hidden-audience"
names = ["uri:spiffe://ci.test/{repo:path}"]
claims = { ${claims} }
${more}
`;
}

export function encode(value: object): string {
  return Buffer.from(JSON.stringify(value)).toString('base64url');
}

export class IssuerKey {
  readonly #pair = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  readonly kid: string;

  constructor(kid: string) {
    this.kid = kid;
  }

  get publicKey(): KeyObject {
    return this.#pair.publicKey;
  }

  get jwk(): object {
    return { ...this.publicKey.export({ format: 'jwk' }), kid: this.kid };
  }

  sign(claims: object, header: object = {}): string {
    const input = `${encode({ alg: 'ES256', kid: this.kid, ...header })}.${encode(claims)}`;
    const options = { key: this.#pair.privateKey, dsaEncoding: 'ieee-p1363' } as const;
    return `${input}.${sign('sha256', Buffer.from(input), options).toString('base64url')}`;
  }
}

export class Issuer {
  keys: readonly IssuerKey[] = [new IssuerKey('first')];
  /** Replaces the response for a path. A number is a status. */
  readonly responses: Map<string, number | object | string> = new Map();
  readonly requests: string[] = [];
  url = '';
  /** Runs between choosing a response and sending it. */
  beforeResponse: (() => Promise<void>) | undefined;
  readonly #server = createServer(async ({ url = '' }, reply) => {
    this.requests.push(url);
    const discovery = { issuer: this.url, jwks_uri: `${this.url}/jwks` };
    const body = this.responses.get(url) ?? (url === '/jwks' ? this.jwks : discovery);
    await this.beforeResponse?.();
    if (typeof body === 'number') reply.writeHead(body, { Location: '/elsewhere' }).end();
    else reply.end(typeof body === 'string' ? body : JSON.stringify(body));
  });

  get jwks(): object {
    return { keys: this.keys.map(({ jwk }) => jwk) };
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening');
    this.url = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return this;
  }

  claims(change: object = {}): object {
    const exp = Math.floor(Date.now() / 1000) + 300;
    const own = { sub: 'repo:acme/web:main', owner: 'hidden-42', repo: 'acme/web' };
    return { iss: this.url, aud: 'hidden-audience', exp, ...own, ...change };
  }

  token(change?: object): string {
    return this.keys[0]!.sign(this.claims(change));
  }
}
