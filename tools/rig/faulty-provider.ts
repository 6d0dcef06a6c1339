// An OIDC provider that sends whatever a test tells it to, even what a real one never would.
// It has no login page: the authorization endpoint returns the callback's parameters as JSON.

import { generateKeyPairSync, sign } from 'node:crypto';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { listen } from '../../io/http/listen.ts';

const newSigningKey = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });

export interface Faults {
  readonly metadata?: object;
  readonly claims?: object;
  readonly userInfo?: object;
  readonly tokenError?: object;
  /** The only scopes, and the only method of client authentication, that it accepts. */
  readonly scopes?: readonly string[];
  readonly authMethod?: 'client_secret_basic';
  /** What the ID token's header claims. */
  readonly algorithm?: string;
  readonly hasWrongSignature?: true;
  readonly isDown?: true;
  /** Replaces the responses of one endpoint. */
  readonly outage?: { readonly path: string; readonly respond: (response: ServerResponse) => void };
}

export class FaultyProvider {
  faults: Faults = {};
  issuer = '';
  #keys = newSigningKey();
  readonly #server = createServer(async (request, response) => {
    if (this.faults.isDown) return void response.destroy();
    const { outage } = this.faults;
    if (outage && outage.path === request.url) return outage.respond(response);
    const body = await this.#respond(request);
    response.writeHead('error' in body ? 400 : 200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(body));
  });

  async start(port = 0): Promise<void> {
    this.issuer = `http://${await listen(this.#server, `127.0.0.1:${port}`, 'issuer')}`;
  }

  /** It stops publishing the old key at once. */
  rotateKey(): void {
    this.#keys = newSigningKey();
  }

  async close(): Promise<void> {
    this.#server.close().closeAllConnections();
  }

  async #respond(request: IncomingMessage): Promise<object> {
    const { issuer, faults } = this;
    const { pathname, searchParams } = new URL(request.url!, issuer);
    switch (pathname) {
      case '/authorize':
        return { state: searchParams.get('state'), ...this.#authorize(searchParams) };
      case '/keys':
        return { keys: [this.#keys.publicKey.export({ format: 'jwk' })] };
      case '/userinfo':
        return { sub: 'jane', ...faults.userInfo };
      case '/token': {
        if (faults.authMethod && !request.headers.authorization) return { error: 'invalid_client' };
        if (faults.tokenError) return faults.tokenError;
        const code = new URLSearchParams(await text(request)).get('code')!;
        if (!code.startsWith('{')) return { error: 'invalid_grant' };
        return { token_type: 'Bearer', access_token: 'a', id_token: this.#idToken(code) };
      }
      default:
        return {
          issuer,
          authorization_endpoint: `${issuer}/authorize`,
          token_endpoint: `${issuer}/token`,
          userinfo_endpoint: `${issuer}/userinfo`,
          jwks_uri: `${issuer}/keys`,
          id_token_signing_alg_values_supported: ['ES256'],
          ...faults.metadata,
        };
    }
  }

  /** The code holds the claims that depend on the request. Entra ID has this error for a scope. */
  #authorize(query: URLSearchParams): object {
    const requested = query.get('scope')!.split(' ');
    const unknown = requested.find((scope) => this.faults.scopes?.includes(scope) === false);
    if (unknown !== undefined) {
      const description = `AADSTS650053: the scope '${unknown}' does not exist`;
      return { error: 'invalid_client', error_description: description };
    }
    return { code: JSON.stringify({ aud: query.get('client_id'), nonce: query.get('nonce') }) };
  }

  #idToken(code: string): string {
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: this.issuer, sub: 'jane', iat, exp: iat + 600, ...JSON.parse(code) };
    const signed = [
      { alg: this.faults.algorithm ?? 'ES256' },
      { ...claims, groups: ['help-desk'], ...this.faults.claims },
    ]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const { privateKey: key } = this.faults.hasWrongSignature ? newSigningKey() : this.#keys;
    const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
    return `${signed}.${signature.toString('base64url')}`;
  }
}
