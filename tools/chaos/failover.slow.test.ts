// A real node is killed in the middle of an order, and its client continues at the other node. These
// are the cases that .ci/stages/failover leaves out: dns-01 and signing.

import { createHash } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DnsServer } from '../../io/dns/testing/dns-server.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { AcmeClient, type Authorization, http01Solver } from '../rig/acme-client.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { TestCluster } from '../rig/cluster.ts';
import { untilEqual } from '../rig/cluster-status.ts';
import { makeCsr } from '../rig/csr.ts';
import { connectTo } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import { until } from '../rig/until.ts';
import { isSameCertificate } from './same-certificate.ts';

const NAME = 'www.example.test';
const RECORD = `_acme-challenge.${NAME}`;
/** Generous, but far below the default lease of 150 s. */
const ASSIST_LIMIT_MS = 30_000;
const POLL_MS = 250;

/** One account's order for `NAME`, whose requests can go to either node. */
class Order {
  readonly #cluster: TestCluster;
  readonly #dns: DnsServer;
  readonly #clients = new Map<AkamuProcess, AcmeClient>();
  readonly #csr = Buffer.from(makeCsr(NAME)).toString('base64url');
  readonly #key = new SigningKey();
  #urls = { order: '', authorization: '', challenge: '', finalize: '' };
  #proof = '';

  constructor(cluster: TestCluster, dns: DnsServer) {
    this.#cluster = cluster;
    this.#dns = dns;
    for (const node of cluster.nodes) {
      const transport = connectTo([node.origin]);
      const options = { transport, key: this.#key, solver: http01Solver(new Map()) };
      this.#clients.set(node, new AcmeClient(node.directoryUrl, { ...options, failFast: true }));
    }
  }

  async create(node: AkamuProcess): Promise<void> {
    const client = this.#clients.get(node)!;
    const { location: kid } = await client.register();
    for (const each of this.#clients.values()) each.kid = kid;
    const { location, body } = await client.newOrder({
      identifiers: [{ type: 'dns', value: NAME }],
    });
    const { authorizations, finalize } = JSON.parse(body);
    const { challenges }: Authorization = await this.#post(node, authorizations[0]);
    const { url, token } = challenges.find(({ type }) => type === 'dns-01')!;
    this.#urls = { order: location, authorization: authorizations[0], challenge: url, finalize };
    const hash = createHash('sha256').update(`${token}.${this.#key.thumbprint}`);
    this.#proof = hash.digest('base64url');
  }

  publishProof(): void {
    this.#dns.delete(RECORD);
    this.#dns.set(RECORD, 'TXT', [this.#proof]);
  }

  async respond(node: AkamuProcess): Promise<void> {
    await this.#post(node, this.#urls.challenge, {});
  }

  async finalize(node: AkamuProcess): Promise<string> {
    return (await this.#post(node, this.#urls.finalize, { csr: this.#csr })).status;
  }

  async status(node: AkamuProcess, of: 'order' | 'authorization'): Promise<string> {
    return (await this.#post(node, this.#urls[of])).status;
  }

  async download(node: AkamuProcess): Promise<string> {
    const { certificate } = await this.#post(node, this.#urls.order);
    return (await this.#clients.get(node)!.step('certificate', certificate)).body;
  }

  /** Repeats a request until it reports this status. */
  async poll(goal: string, request: () => Promise<string>, limitMs?: number): Promise<void> {
    const why = (): string => `the status must become ${goal}\n${this.#cluster.logTails()}`;
    await until(async () => (await request()) === goal, why, limitMs, POLL_MS);
  }

  /** The next requests use new connections and nonces. */
  disconnect(): void {
    for (const client of this.#clients.values()) client.close();
  }

  async #post(node: AkamuProcess, url: string, payload?: object) {
    return JSON.parse((await this.#clients.get(node)!.step(url, url, payload)).body);
  }
}

interface Fixture {
  readonly cluster: TestCluster;
  readonly dns: DnsServer;
  readonly order: Order;
  /** Creates the order, and is killed. */
  readonly holder: AkamuProcess;
  readonly survivor: AkamuProcess;
}

async function withCluster(run: (fixture: Fixture) => Promise<void>): Promise<void> {
  const dns = new DnsServer();
  const validation = { dnsAddress: await dns.listen(), httpPort: 80, tlsAlpnPort: 443 };
  let cluster: TestCluster | undefined;
  let order: Order | undefined;
  try {
    const databases = ['sqlite', 'sqlite'] as const;
    const options = { directory: tempDir(), databases, validation, isDirect: true };
    cluster = await TestCluster.start(options);
    order = new Order(cluster, dns);
    await run({ cluster, dns, order, holder: cluster.nodes[0]!, survivor: cluster.nodes[1]! });
  } finally {
    order?.disconnect();
    await cluster?.close();
    await dns.close();
  }
}

/** Returns the milliseconds from the start of the validation to the certificate. */
async function killWhileValidating(fixture: Fixture): Promise<number> {
  const { cluster, dns, order, holder, survivor } = fixture;
  await order.create(holder);
  dns.misbehave(RECORD, 'silent');
  const startedMs = performance.now();
  await order.respond(holder);
  await holder.until('look up the proof', () => dns.queries.includes(`${RECORD} TXT`));
  await untilEqual(cluster.nodes);
  await holder.kill();
  order.publishProof();
  await order.poll('valid', () => order.status(survivor, 'authorization'), 2 * ASSIST_LIMIT_MS);
  await order.poll('valid', () => order.finalize(survivor));
  return performance.now() - startedMs;
}

/** CAA is turned on after the validation, so the holder must look it up before it signs. */
async function killWhileSigning({ cluster, dns, order, holder, survivor }: Fixture): Promise<void> {
  await order.create(holder);
  order.publishProof();
  await order.respond(holder);
  await order.poll('ready', () => order.status(holder, 'order'));
  for (const node of cluster.nodes) {
    node.setServer({ caa_identities: ['ca.example.test'] });
    assert.match(await node.command('reload'), 'caa_identities');
  }
  dns.misbehave(NAME, 'silent');
  const finalized = order.finalize(holder).catch(() => 'reset');
  await holder.until('look up CAA', () => dns.queries.includes(`${NAME} CAA`));
  await order.poll('processing', () => order.status(survivor, 'order'));
  await holder.kill();
  await finalized;
  dns.delete(NAME);
}

/** Starts the holder again. Both nodes must then have the survivor's certificate, and no other. */
async function expectOneCertificate({ cluster, order, holder, survivor }: Fixture): Promise<void> {
  const chain = await order.download(survivor);
  order.disconnect();
  await holder.start();
  await order.poll('valid', () => order.status(holder, 'order'));
  await untilEqual(cluster.nodes);
  // The holder may have signed too, and then either signature is kept.
  const kept = await order.download(holder);
  assert.ok(isSameCertificate(kept, chain), 'only the signature may differ');
  for (const node of cluster.nodes) {
    assert.is(await order.download(node), kept);
    const list = await node.command('cert', 'list', '--json');
    assert.is(list.match(/"serial":/g)?.length, 1, list);
  }
}

test("a killed node's dns-01 validation does not wait for the lease", () =>
  withCluster(async (fixture) => {
    const tookMs = await killWhileValidating(fixture);
    assert.ok(tookMs < ASSIST_LIMIT_MS, `the order must not wait for the lease: ${tookMs} ms`);
    await expectOneCertificate(fixture);
  }));

test('a poll of the order gets the certificate that a killed node was about to sign', () =>
  withCluster(async (fixture) => {
    const { order, survivor } = fixture;
    await killWhileSigning(fixture);
    await order.poll('valid', () => order.status(survivor, 'order'), ASSIST_LIMIT_MS);
    await expectOneCertificate(fixture);
  }));

test('so does a repeated finalize', () =>
  withCluster(async (fixture) => {
    const { order, survivor } = fixture;
    await killWhileSigning(fixture);
    await order.poll('valid', () => order.finalize(survivor), ASSIST_LIMIT_MS);
    await expectOneCertificate(fixture);
  }));

test.run();
