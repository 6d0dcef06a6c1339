// A node with every public feature on, and its dependencies as stand-ins on loopback: a token that
// holds the CA's key, a name server, an identity provider and a token issuer.

import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { type RequestOptions, request as requestTls } from 'node:https';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { DnsServer } from '../../../io/dns/testing/dns-server.ts';
import { openSigner } from '../../../io/pki/signer/open.ts';
import { Token } from '../../../io/pki/signer/token.ts';
import { FaultyProvider } from '../../../tools/rig/faulty-provider.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { FileNode } from '../../features/cluster/testing/file-node.ts';
import { withEst } from '../../features/enrollment/testing/device.ts';
import { Issuer, PROFILE, section } from '../../features/enrollment/testing/issuer.ts';
import { JANE, peopleSettings } from '../../features/enrollment/testing/person.ts';
import type { Listeners } from '../../http/listeners.ts';

export type Listener = keyof Listeners;

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** One character for each byte. */
  readonly body: string;
}

/** The message of every injected error. Like a path, a query or a PIN, it is not for clients. */
export const INTERNAL = 'internal-detail';

const REAL_TOKEN = { call: Token.prototype.call, callSync: Token.prototype.callSync };

export class Site {
  readonly dns = new DnsServer();
  readonly provider = new FaultyProvider();
  readonly issuer = new Issuer();
  /** The owners of the TXT records in `dns`. */
  readonly challengeNames: string[] = [];
  isTokenDown = false;
  /** The node that clients call. */
  node!: FileNode;
  peer: FileNode | undefined;
  #dnsAddress = '';
  #keyUri = '';

  /** `gossip` continues that section. Without it, the node is in single-node mode. */
  static async start(gossip?: string): Promise<Site> {
    const site = new Site();
    site.#dnsAddress = await site.dns.listen();
    await Promise.all([site.provider.start(), site.issuer.start()]);
    site.provider.faults = { claims: JANE };
    site.node = await (await site.#configure(gossip)).start();
    await site.node.stop();
    site.#moveKeyToToken();
    await site.node.start();
    if (gossip !== undefined) site.peer = await (await site.newNode(site.node)).start();
    return site;
  }

  /** A node of the same cluster that has yet to start. */
  async newNode(member: FileNode): Promise<FileNode> {
    const node = await this.#configure(`existing_cluster = true\npeers = ["${member.url}"]`);
    for (const name of ['cert', 'root', 'cluster-secret', 'log-key'])
      cpSync(join(member.data, `ca/${name}.pem`), join(node.data, `ca/${name}.pem`));
    this.#useToken(node);
    return node;
  }

  async send(
    listener: Listener,
    path: string,
    options: RequestOptions = {},
    body?: string | Uint8Array,
  ): Promise<Reply> {
    const { listenAddr, caListenAddr, estListenAddr, admin, gossip } = this.node.server.config;
    const address = {
      acme: listenAddr,
      admin: admin.listenAddr,
      ca: caListenAddr,
      est: estListenAddr,
      gossip: gossip?.listenAddr,
    }[listener]!;
    const [host, port] = address.split(':');
    const method = body === undefined ? 'GET' : 'POST';
    const all = { host, port, path, method, agent: false, ...options };
    const trust = { ca: this.node.server.policy.cas[0].rootPem, servername: 'acme.test' };
    const sent = listener === 'est' ? requestTls({ ...trust, ...all }) : request(all);
    const [response] = (await once(sent.end(body), 'response')) as [IncomingMessage];
    const { statusCode, headers } = response;
    return { status: statusCode!, headers, body: (await buffer(response)).toString('latin1') };
  }

  async close(): Promise<void> {
    await FileNode.stopAll();
    Object.assign(Token.prototype, REAL_TOKEN);
    await Promise.all([this.dns.close(), this.provider.close()]);
  }

  async #configure(gossip: string | undefined): Promise<FileNode> {
    const node = await FileNode.create(
      `listen_addr = "127.0.0.1:${await freeStablePort()}"\n${gossip}`,
    );
    if (gossip === undefined) node.edit((text) => text.replace(/\[gossip\].*/s, ''));
    node.checks = [];
    return withEst(
      node,
      `ca_listen_addr = "127.0.0.1:${await freeStablePort()}"
[tls]
enabled = false
[server]
dns_resolver_addr = "${this.#dnsAddress}"
caa_identities = ["acme.test"]
validation_retry_secs = 0
star_max_duration_secs = 31536000
[mtc]
enabled = true
trust_anchor_id = "32473.1"
checkpoint_interval_secs = 1
[debug]
unlimited_starts = true
${PROFILE}${section(this.issuer.url)}${peopleSettings(this.provider.issuer)}`,
    );
  }

  /** Until `close`, every token of this process is this one, so no module is loaded. */
  #moveKeyToToken(): void {
    const { data } = this.node;
    const key = openSigner(join(data, 'ca/key.pem'), {})!;
    const callSync = (operation: string, _typeOrLabel?: string, message = '') => {
      if (this.isTokenDown) throw new Error(INTERNAL);
      if (operation === 'publicKey') return toBase64Url(key.publicKey.spki);
      if (operation !== 'sign') return toBase64Url(key.seed());
      return { signature: toBase64Url(key.sign(Buffer.from(message, 'base64url'))) };
    };
    const call = async (...request: Parameters<typeof callSync>) => callSync(...request);
    Object.assign(Token.prototype, { callSync, call });
    this.#keyUri = `pkcs11:token=hidden-token;object=ca?module-path=${data}/module.so`;
    rmSync(join(data, 'ca/key.pem'));
    this.#useToken(this.node);
  }

  #useToken(node: FileNode): void {
    node.edit((text) => text.replace(/^key_file.*/m, `key_file = "${this.#keyUri}"`));
  }
}
