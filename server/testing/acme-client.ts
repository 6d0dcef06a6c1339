// An ACME client for members of a cluster in one process: each request can go to another node.
// Invariant: it follows the protocol and nothing else; a badNonce is answered by trying again with
// the nonce that came with it (RFC 8555 §6.5).

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { toBase64Url } from '../../core/lib/bytes.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { generateCaKey } from '../../io/pki/x509/keys.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { SigningKey } from '../../tools/rig/signing-key.ts';
import { BASE_URL, type Member } from './member.ts';

// biome-ignore lint/suspicious/noExplicitAny: a test says what it expects of every member it reads.
type JsonBody = { [member: string]: any };

export interface Reply {
  readonly status: number;
  readonly text: string;
  readonly body: JsonBody;
  readonly location: string;
}

const TRIES = 5;
const POLL_MS = 20;
/** An order whose maker has died goes on once that node is back, however long its start takes. */
const TIMEOUT_MS = 60_000;

export class AcmeClient {
  readonly #key = new SigningKey();
  #kid: string | undefined;
  #nonce: string | undefined;
  /** How many requests were refused with badNonce. */
  badNonces = 0;
  /** Where each request gets a nonce of its own, as with acme-tiny; undefined: the last answer has one. */
  nonceFrom: (() => Member) | undefined;

  /** The account URL. */
  get kid(): string {
    return this.#kid ?? '';
  }

  async register(at: Member, account: JsonBody = {}): Promise<Reply> {
    const reply = await this.post(at, `${BASE_URL}/acme/new-account`, account);
    this.#kid = reply.location;
    return reply;
  }

  /** POST, or POST-as-GET without a payload, to the node `at`. */
  async post(at: Member, url: string, payload?: JsonBody): Promise<Reply> {
    for (let tries = 1; ; tries++) {
      if (this.nonceFrom !== undefined) this.#nonce = await this.#freshNonce(this.nonceFrom());
      this.#nonce ??= await this.#freshNonce(at);
      const reply = await this.#send(at, url, payload, this.#nonce);
      const isBadNonce = String(reply.body['type'] ?? '').endsWith(':badNonce');
      if (isBadNonce) this.badNonces++;
      if (!isBadNonce || tries === TRIES) return reply;
    }
  }

  /** The whole flow, each step at the next node: URL and PEM of the certificate. */
  async certificate(
    nodes: readonly Member[] | (() => Member),
    name: string,
    more: JsonBody = {},
  ): Promise<{
    readonly url: string;
    readonly pem: string;
    readonly order: string;
    readonly key: string;
  }> {
    let step = 0;
    const inTurn = nodes as readonly Member[];
    const next =
      typeof nodes === 'function' ? nodes : (): Member => inTurn[step++ % inTurn.length]!;
    const identifiers = [{ type: 'dns', value: name }] as const;
    const order = await this.post(next(), `${BASE_URL}/acme/new-order`, { identifiers, ...more });
    for (const url of order.body['authorizations'] as string[]) {
      const authorization = await this.post(next(), url);
      const [challenge] = authorization.body['challenges'] as JsonBody[];
      await this.post(next(), challenge!['url'], {});
    }
    const ready = await this.#settled(next, order.location, ['pending']);
    if (ready.body['status'] !== 'ready') throw new Error(`not ready: ${ready.text}`);
    const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
    const csr = toBase64Url(makeCsr({ key, names: identifiers }));
    await this.post(next(), order.body['finalize'], { csr });
    const done = await this.#settled(next, order.location, ['pending', 'ready', 'processing']);
    const url = done.body['certificate'] as string | undefined;
    if (url === undefined) throw new Error(`no certificate: ${done.text}`);
    const { text: pem } = await this.post(next(), url);
    return { url, pem, order: order.location, key: key.toPem() };
  }

  async #settled(next: () => Member, url: string, waiting: readonly string[]): Promise<Reply> {
    const endMs = performance.now() + TIMEOUT_MS;
    for (;;) {
      const reply = await this.post(next(), url);
      if (!waiting.includes(reply.body['status']) || performance.now() > endMs) return reply;
      await sleep(POLL_MS);
    }
  }

  async #freshNonce(at: Member): Promise<string> {
    const reply = await ask(at, 'HEAD', `${BASE_URL}/acme/new-nonce`, '');
    return header(reply, 'replay-nonce')!;
  }

  async #send(
    at: Member,
    url: string,
    payload: JsonBody | undefined,
    nonce: string,
  ): Promise<Reply> {
    const who = this.#kid === undefined ? { jwk: this.#key.jwk } : { kid: this.#kid };
    const jws = JSON.stringify(this.#key.jws(who, url, nonce, payload));
    const response = await ask(at, 'POST', url, jws);
    this.#nonce = header(response, 'replay-nonce');
    const text = Buffer.from(response.body as string).toString();
    const isJson = header(response, 'content-type')?.endsWith('json') === true;
    return {
      status: response.status,
      text,
      body: isJson ? (JSON.parse(text) as JsonBody) : {},
      location: header(response, 'location') ?? '',
    };
  }
}

function ask(at: Member, method: string, url: string, body: string): Promise<WebResponse> {
  const target = url.slice(BASE_URL.length);
  const contentType = body === '' ? '' : 'application/jose+json';
  return new Promise((resolve, reject) => {
    at.engine.answer({ method, target, contentType, body }, (response) => {
      if (response === undefined) reject(new Error('the node stopped'));
      else resolve(response);
    });
  });
}

function header({ headers }: WebResponse, name: string): string | undefined {
  return headers.find(([key]) => key.toLowerCase() === name)?.[1];
}
