// A device that speaks EST to a node within the test's process.

import { randomBytes, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import * as assert from 'uvu/assert';
import { TAG } from '../../../../io/pki/der.ts';
import { readDer } from '../../../../io/pki/der-reader.ts';
import { readMembers } from '../../../../io/pki/x509/csr-parts.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../../io/pki/x509/make-csr.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { configAt } from '../../../cli/testing/node-directory.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly body: string;
}

export interface EabKey {
  readonly kid: string;
  /** `user:password` */
  readonly auth: string;
}

/** Turns EST on for a node that has yet to start. `settings` are whole sections. */
export async function withEst(node: FileNode, settings = ''): Promise<FileNode> {
  const listener = `est_listen_addr = "127.0.0.1:${await freeStablePort()}"`;
  node.edit((before) => before.replace('[admin]', `${listener}\n${settings}\n[admin]`));
  return node;
}

export function connectionTo(node: FileNode) {
  const port = Number(configAt(node.file).estListenAddr!.split(':')[1]);
  const ca = readFileSync(join(node.data, 'ca/root.pem'), 'utf8');
  return { host: '127.0.0.1', port, servername: 'acme.test', ca };
}

/** A GET, or a POST if there is a body. A path without a leading slash is that of an operation. */
export async function send(
  node: FileNode,
  path: string,
  options: RequestOptions = {},
  body?: string | Uint8Array,
): Promise<Reply> {
  const target = path.startsWith('/') ? path : `/.well-known/est/${path}`;
  const method = body === undefined ? 'GET' : 'POST';
  const sent = request({ ...connectionTo(node), path: target, method, agent: false, ...options });
  const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage];
  const { statusCode, headers, rawHeaders } = response;
  return { status: statusCode!, headers, rawHeaders, body: await text(response) };
}

export function certificatesIn({ status, body }: Reply): X509Certificate[] {
  assert.is(status, 200, body);
  const [, content] = readMembers(readDer(Buffer.from(body, 'base64'), TAG.sequence, 'CMS'));
  const certificates = readMembers(readMembers(content!)[0]!)[3]!;
  return readMembers(certificates).map(({ bytes }) => new X509Certificate(bytes));
}

export async function akamu(node: FileNode, ...args: string[]): Promise<string> {
  const { code, out, err } = await node.run(...args);
  assert.is(code, 0, `akamu ${args.join(' ')} must succeed:\n${out}${err}`);
  return out + err;
}

export async function json(node: FileNode, ...args: string[]) {
  return JSON.parse((await node.run(...args, '--json')).out);
}

export async function createKey(node: FileNode, ...options: string[]): Promise<EabKey> {
  const { kid, secret } = await json(node, 'eab', 'create', '--grant', '*.net.test', ...options);
  return { kid, auth: `${kid}:${secret}` };
}

export class Device {
  readonly key = generateCaKey('ec:P-256', randomBytes);
  readonly csr: string;
  certificate: X509Certificate | undefined;

  constructor(name: string) {
    const der = makeCsr({ key: this.key, names: [{ type: 'dns', value: name }] });
    this.csr = Buffer.from(der).toString('base64');
  }

  get serial(): string {
    return this.certificate!.serialNumber.toLowerCase();
  }

  /** The options that send its certificate. */
  get identity(): RequestOptions {
    return { cert: this.certificate!.toString(), key: this.key.toPem() };
  }

  async enroll(node: FileNode, { auth }: EabKey, options: RequestOptions = {}): Promise<this> {
    [this.certificate] = certificatesIn(
      await send(node, 'simpleenroll', { auth, ...options }, this.csr),
    );
    return this;
  }

  tryRenewal(node: FileNode, options: RequestOptions = {}): Promise<Reply> {
    return send(node, 'simplereenroll', { ...this.identity, ...options }, this.csr);
  }

  async renew(node: FileNode, options?: RequestOptions): Promise<X509Certificate> {
    [this.certificate] = certificatesIn(await this.tryRenewal(node, options));
    return this.certificate!;
  }
}
