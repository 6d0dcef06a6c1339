// A node with every kind of client, and the requests that those clients send.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { AcmeClient } from '../../../tools/rig/acme-client.ts';
import type { FaultyProvider } from '../../../tools/rig/faulty-provider.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import type { Loose } from '../../api/testing/api-client.ts';
import { FileNode } from '../../features/cluster/testing/file-node.ts';
import {
  createKey,
  Device,
  type EabKey,
  json,
  withEst,
} from '../../features/enrollment/testing/device.ts';
import { JANE, peopleSettings } from '../../features/enrollment/testing/person.ts';
import { TRUSTED_PROXIES } from '../../http/testing/client-addresses.ts';
import { Visitor } from './visitor.ts';

/** In a cluster, a command would wait for peers after each skip of the clock. */
export async function createSingleNode(): Promise<FileNode> {
  const node = await FileNode.create();
  node.edit((text) => text.replace(/\[gossip\].*/s, ''));
  return node;
}

export class VisitedNode {
  node!: FileNode;
  visitor!: Visitor;
  url = '';
  readonly tokens = { administrator: '', auditor: '' };
  #key!: EabKey;
  #provider!: FaultyProvider;
  #text = '';
  #count = 0;
  #auditBytes = 0;

  get #auditFile(): string {
    return join(this.node.directory, 'audit.jsonl');
  }

  async start(provider: FaultyProvider): Promise<this> {
    this.node = await createSingleNode();
    this.#provider = provider;
    const sections = `ca_listen_addr = "127.0.0.1:${await freeStablePort()}"
[server]
trusted_proxies = ${JSON.stringify(TRUSTED_PROXIES)}
proxy_protocol = true
record_clients = true
audit_log_file = ${JSON.stringify(this.#auditFile)}
[policy]
orders_per_address = false
accounts_per_address = false
denied_names = ["denied.test"]
[tls.client_auth]
required = false
${peopleSettings(provider.issuer)}`;
    await (await withEst(this.node, sections)).start();
    this.url = this.node.url;
    this.#text = this.node.text;
    this.#key = await createKey(this.node, '--shared');
    for (const role of ['administrator', 'auditor'] as const)
      this.tokens[role] = (await json(this.node, 'operator', 'create', role, '--role', role)).token;
    this.visitor = new Visitor(this.node.listeners);
    return this;
  }

  /** Reloads the settings of the start, with these changes. */
  configure(changes: Readonly<Record<string, number | boolean>>): void {
    const change = (line: string, key: string) =>
      key in changes ? `${key} = ${changes[key]}` : line;
    this.node.edit(() => this.#text.replace(/^(\w+) = .*/gm, change));
    const reloaded = this.node.server.reload();
    assert.ok(reloaded.ok && reloaded.needRestart.length === 0, JSON.stringify(reloaded));
  }

  /** The audit entries since the last call. */
  async newAuditLines(): Promise<readonly string[]> {
    await this.node.server.audit.settled();
    const added = readFileSync(this.#auditFile).subarray(this.#auditBytes);
    this.#auditBytes += added.length;
    return added.toString().split('\n').slice(0, -1);
  }

  /** A new name that needs no challenge. */
  name(): string {
    return `host-${this.#count++}.net.test`;
  }

  async register() {
    const client = new AcmeClient('https://acme.test/acme/directory', {
      transport: this.visitor.transport,
      solver: { present: () => Promise.reject(new Error('a granted name must need no challenge')) },
      failFast: true,
    });
    const externalAccountBinding = await client.bindingFor(
      this.#key.kid,
      this.#key.auth.split(':')[1]!,
    );
    const { newAccount } = await client.session.directory();
    const response = await client.session.post(client, newAccount, { externalAccountBinding });
    client.kid = response.location;
    return { ...response, client };
  }

  async order(client: AcmeClient, value = this.name()) {
    const { newOrder } = await client.session.directory();
    return client.session.post(client, newOrder, { identifiers: [{ type: 'dns', value }] });
  }

  enroll(auth = this.#key.auth, device = new Device(this.name())) {
    const headers = { Authorization: `Basic ${btoa(auth)}` };
    return this.visitor.send('est', '/.well-known/est/simpleenroll', { headers, body: device.csr });
  }

  /** As a new person. */
  async logIn(claims: object = {}) {
    const sub = `person-${this.#count++}`;
    const person = { ...JANE, sub, email: `${sub}@example.com`, ...claims };
    this.#provider.faults = { claims: person, userInfo: { sub } };
    const { headers, body } = await this.visitor.send('acme', '/login/staff');
    const link = /<a href="([^"]+)"/.exec(body)![1]!.replaceAll('&amp;', '&');
    const query = new URLSearchParams((await (await fetch(link)).json()) as Loose);
    const cookie = headers['set-cookie']![0]!.split(';')[0];
    return this.visitor.send('acme', `/login/staff/callback?${query}`, { headers: { cookie } });
  }

  admin(token: string, path: string, body?: object) {
    const headers = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' };
    return this.visitor.send('admin', `/admin/${path}`, {
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
  }
}
