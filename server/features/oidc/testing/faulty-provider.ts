// A provider that sends whatever a test tells it to, including what a real one never would.
// It has no login page: the test passes the nonce as the authorization code.

import { sign } from 'node:crypto';
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { listen } from '../../../../io/http/listen.ts';
import { newKeyPair } from '../../../../io/pki/crypto/key-pair.ts';
import { CLIENT_ID } from './settings.ts';

const newSigningKey = () => newKeyPair('ec', { namedCurve: 'P-256' });

export interface Faults {
  readonly metadata?: object;
  readonly claims?: object;
  readonly userInfo?: object;
  readonly tokenError?: object;
  readonly hasWrongSignature?: true;
  readonly isDown?: true;
}

export class FaultyProvider {
  faults: Faults = {};
  issuer = '';
  readonly #keys = newSigningKey();
  readonly #server = createServer(async (request, response) => {
    if (this.faults.isDown) return void response.destroy();
    const body = await this.#respond(request);
    response.writeHead('error' in body ? 400 : 200, { 'Content-Type': 'application/json' });
    response.end(JSON.stringify(body));
  });

  async start(): Promise<void> {
    this.issuer = `http://${await listen(this.#server, '127.0.0.1:0', 'issuer')}`;
  }

  async close(): Promise<void> {
    this.#server.close().closeAllConnections();
  }

  async #respond(request: IncomingMessage): Promise<object> {
    const { issuer, faults } = this;
    switch (request.url) {
      case '/keys':
        return { keys: [this.#keys.publicKey.export({ format: 'jwk' })] };
      case '/userinfo':
        return { sub: 'jane', ...faults.userInfo };
      case '/token': {
        const idToken = this.#idToken(new URLSearchParams(await text(request)).get('code'));
        return faults.tokenError ?? { token_type: 'Bearer', access_token: 'a', id_token: idToken };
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

  #idToken(nonce: string | null): string {
    const iat = Math.floor(Date.now() / 1000);
    const claims = { iss: this.issuer, aud: CLIENT_ID, sub: 'jane', iat, exp: iat + 600, nonce };
    const signed = [{ alg: 'ES256' }, { ...claims, groups: ['help-desk'], ...this.faults.claims }]
      .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
      .join('.');
    const { privateKey: key } = this.faults.hasWrongSignature ? newSigningKey() : this.#keys;
    const signature = sign('sha256', Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363' });
    return `${signed}.${signature.toString('base64url')}`;
  }
}
