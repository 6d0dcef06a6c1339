// A node where people log in at the faulty provider, and a browser's part of such a login.

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import * as assert from 'uvu/assert';
import { parseCertificates } from '../../../ca/files/read.ts';
import { configAt } from '../../../cli/testing/node-directory.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';

export const JANE = { email: 'jane@example.com', email_verified: true, groups: ['hidden-group'] };

export function peopleSettings(issuer: string, name = 'staff', keyType = 'ec:P-256'): string {
  return `[profiles.providers.${name}]
type = "builtin"
[profiles.providers.${name}.profiles.${name}]
description = "For <${name}>"
validity_days = 30
eku = ["client_auth"]
allowed_accounts = ["manual"]
allowed_identifiers = ['email:.+@example\\.com']
allowed_key_types = [${keyType && `"${keyType}"`}]
[tokens.${name}]
issuer = "${issuer}"
audience = "hidden-client"
client_secret = "hidden-secret"
names = ["email:{email:user}@example.com"]
claims = { groups = ["hidden-group", "hidden-other"] }
`;
}

export interface Page {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

/** A login that has returned from the provider. */
export interface Callback {
  readonly path: string;
  readonly cookie: string;
  readonly query: Readonly<Record<string, string>>;
}

export async function visit(node: FileNode, path: string, init: RequestInit = {}): Promise<Page> {
  const url = `http://${configAt(node.file).listenAddr}${path}`;
  const response = await fetch(url, { redirect: 'manual', ...init });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

export async function begin(node: FileNode, path = '/login/staff', cookie = ''): Promise<Callback> {
  const { status, headers, text } = await visit(node, path, { headers: { cookie } });
  assert.is(status, 200, text);
  const link = /<a href="([^"]+)"/.exec(text)![1]!.replaceAll('&amp;', '&');
  const query = (await (await fetch(link)).json()) as Callback['query'];
  return { path: `${path}/callback`, cookie: headers.getSetCookie()[0]!.split(';')[0]!, query };
}

export function end(node: FileNode, { path, cookie, query }: Callback, method = 'GET') {
  return visit(node, `${path}?${new URLSearchParams(query)}`, { method, headers: { cookie } });
}

export async function logIn(node: FileNode, path?: string): Promise<Page> {
  return end(node, await begin(node, path));
}

export function chainIn(pem: string): X509Certificate[] {
  return parseCertificates(pem).map(({ der }) => new X509Certificate(der));
}

/** The contents of the file on a page, as OpenSSL reads them with the page's password. */
export function unpack({ status, text }: Page) {
  assert.is(status, 200, text);
  const file = /base64,([^"]+)/.exec(text)![1]!;
  const password = /class="value">([^<]+)/.exec(text)![1]!;
  const args = ['pkcs12', '-nodes', '-passin', `pass:${password}`];
  const pem = execFileSync('openssl', args, { input: Buffer.from(file, 'base64') }).toString();
  const chain = chainIn(pem);
  return { file, password, pem, chain, leaf: chain[0]! };
}
