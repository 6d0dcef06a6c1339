// An ACME account at a site. Unlike the usual test client, it never retries, and returns the headers.

import { hash, X509Certificate } from 'node:crypto';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { SigningKey } from '../../../tools/rig/signing-key.ts';
import type { Reply, Site } from './site.ts';

export const BASE = 'https://acme.test';
let names = 0;

export class Account {
  readonly #site: Site;
  readonly key = new SigningKey();
  kid: string | undefined;

  constructor(site: Site) {
    this.#site = site;
  }

  async post(url: string, payload?: object): Promise<Reply> {
    const nonce = (await this.#site.send('acme', '/acme/new-nonce')).headers['replay-nonce'];
    const path = url.replace(BASE, '');
    const identity = this.kid ? { kid: this.kid } : { jwk: this.key.jwk };
    const jws = this.key.jws(identity, BASE + path, `${nonce}`, payload);
    const headers = { 'Content-Type': 'application/jose+json' };
    return this.#site.send('acme', path, { headers }, JSON.stringify(jws));
  }

  async register(): Promise<this> {
    this.kid = (await this.post('/acme/new-account', {})).headers.location!;
    return this;
  }

  /** A pending order for a new name, whose DNS record is in place. */
  async order(fields: object = {}) {
    const identifiers = [newName()];
    const created = await this.post('/acme/new-order', { identifiers, ...fields });
    assert.is(created.status, 201, created.body);
    const { authorizations, finalize } = JSON.parse(created.body);
    const { challenges } = JSON.parse((await this.post(authorizations[0])).body);
    const { url, token } = challenges.find(({ type }: { type: string }) => type === 'dns-01');
    const digest = hash('sha256', `${token}.${this.key.thumbprint}`, 'base64url');
    const owner = `_acme-challenge.${identifiers[0]!.value}`;
    this.#site.dns.set(owner, 'TXT', [[digest]]);
    this.#site.challengeNames.push(owner);
    const csr = new SigningKey().csr(identifiers);
    return {
      url: created.headers.location!,
      authorization: authorizations[0] as string,
      validate: async () => {
        const reply = await this.post(url, {});
        return reply.status === 200 ? this.#settle(url) : reply;
      },
      finalize: () => this.post(finalize, { csr }),
    };
  }

  async issue(fields?: object) {
    const order = await this.order(fields);
    await order.validate();
    await order.finalize();
    const valid = JSON.parse((await this.#settle(order.url)).body);
    assert.is(valid.status, 'valid', JSON.stringify(valid));
    const url: string = valid['star-certificate'] ?? valid.certificate;
    const { raw, serialNumber } = new X509Certificate((await this.post(url)).body);
    const revoke = () => this.post('/acme/revoke-cert', { certificate: toBase64Url(raw) });
    return { order, url, serial: serialNumber.toLowerCase(), revoke };
  }

  async #settle(url: string): Promise<Reply> {
    let reply!: Reply;
    await this.#site.node.until(`finish ${url}`, async () => {
      reply = await this.post(url);
      return !['pending', 'processing'].includes(JSON.parse(reply.body).status);
    });
    return reply;
  }
}

export function newName() {
  return { type: 'dns', value: `host-${++names}.net.test` } as const;
}
