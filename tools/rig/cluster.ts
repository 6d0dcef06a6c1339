// A cluster of server processes, each with its own database. Clients reach it through a load balancer
// that picks a random node, and nodes reach each other through links that can be cut or delayed.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type AkamuOptions, AkamuProcess, type Validation } from './akamu-process.ts';
import { type Balancer, startBalancer } from './balancer.ts';
import { getText } from './connection.ts';
import { createDatabase, type DatabaseKind, type NodeDatabase } from './databases.ts';
import { Link } from './link.ts';
import { freeStablePort } from './ports.ts';
import { Prng } from './prng.ts';
import { makeTlsIdentity } from './tls-identity.ts';
import { until } from './until.ts';

export interface ClusterOptions {
  readonly directory: string;
  /** One for each node. */
  readonly databases: readonly DatabaseKind[];
  /** Names each node and its directory. Default: unnamed nodes in `node-0`, `node-1` and so on. */
  readonly names?: readonly string[];
  readonly validation: Validation;
  /** Options for every node. Without `gossip`, the gossip interval is one second. */
  readonly each?: Partial<AkamuOptions>;
  /** Seeds the balancer's choices. */
  readonly seed?: number;
  /** Latency of the links between nodes. Default: no delay. */
  readonly roundTripMs?: number;
  /** Nodes call each other without links, whose CPU time would distort a benchmark. */
  readonly isDirect?: boolean;
  /**
   * Nodes serve HTTPS and gossip on a separate port, as after `akamu init --cluster`. Clients must
   * then use `origins`, because the balancer forwards plain HTTP.
   */
  readonly isTls?: boolean;
  /** Each node records its core's inputs and effects in `records` in its directory. */
  readonly isRecorded?: boolean;
}

const BALANCER_STREAM = 7;

export class TestCluster {
  readonly baseUrl: string;
  readonly nodes: readonly AkamuProcess[];
  readonly origins: readonly string[];
  readonly balancer: Balancer;
  readonly #links = new Map<string, Link>();
  readonly #databases: readonly NodeDatabase[];

  private constructor(
    nodes: readonly AkamuProcess[],
    databases: readonly NodeDatabase[],
    balancer: Balancer,
  ) {
    this.baseUrl = nodes[0]!.baseUrl;
    this.nodes = nodes;
    this.origins = nodes.map(({ origin }) => origin);
    this.balancer = balancer;
    this.#databases = databases;
  }

  /** Starts all nodes and waits until they are ready. */
  static async start(options: ClusterOptions): Promise<TestCluster> {
    const cluster = await TestCluster.#create(options);
    const { nodes } = cluster;
    try {
      // Only a node without peers creates the key of an issuance log.
      if (options.each?.more?.includes('[mtc]'))
        await nodes[0]!.startListening().then(() => nodes[0]!.stop());
      if (options.isDirect) for (const node of nodes) node.setPeers(nodes);
      else await cluster.#openLinks(options.roundTripMs);
      // The first node creates the CA.
      await nodes[0]!.startListening();
      for (const node of nodes.slice(1)) {
        node.copyCa(nodes[0]!.caDirectory);
        node.launch();
      }
      await Promise.all(nodes.map((node) => node.untilReady()));
    } catch (error) {
      // A node that is still starting may not stop cleanly, and that error would replace this one.
      await Promise.all(nodes.map((node) => node.kill()));
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  static async #create(options: ClusterOptions): Promise<TestCluster> {
    mkdirSync(options.directory, { recursive: true });
    const port = await freeStablePort();
    const identity = makeTlsIdentity(options.directory, Date.now());
    const nodes: AkamuProcess[] = [];
    const databases: NodeDatabase[] = [];
    for (const [index, kind] of options.databases.entries()) {
      const name = options.names?.[index];
      const directory = join(options.directory, name ?? `node-${index}`);
      const database = await createDatabase(kind, directory);
      const node = await AkamuProcess.create({
        gossip: { interval_secs: 1 },
        ...options.each,
        ...(options.isRecorded && { recordDir: join(directory, 'records') }),
        directory,
        validation: options.validation,
        databaseUrl: database.url,
        plainHost: `127.0.0.${index + 1}`,
        ...(!options.isTls && { tls: false }),
        baseUrl: `https://localhost:${port}`,
        trustFile: identity.certificateFile,
      });
      if (name !== undefined) node.setGossip({ node_name: name });
      if (options.isTls) node.setGossip({ listen_addr: `127.0.0.1:${await freeStablePort()}` });
      databases.push(database);
      nodes.push(node);
    }
    const ports = nodes.map(({ origin }) => Number(new URL(origin).port));
    const prng = new Prng(options.seed ?? 1, BALANCER_STREAM);
    return new TestCluster(nodes, databases, await startBalancer(port, identity, ports, prng));
  }

  /** Carries the connections that one node opens to another. */
  link(from: number, to: number): Link {
    return this.#links.get(`${from} ${to}`)!;
  }

  peersOf(node: number): readonly number[] {
    return [...this.nodes.keys()].filter((other) => other !== node);
  }

  /** Waits until the node is ready and the balancer's health checks agree. */
  async untilServing(node: number): Promise<void> {
    const akamu = this.nodes[node]!;
    await akamu.untilReady();
    await akamu.until('pass its health checks', () => this.balancer.health[node]!.isSteady);
  }

  /** Sends SIGTERM. Rejects unless the node still serves when the balancer first notices. */
  async stopGracefully(node: number): Promise<void> {
    const akamu = this.nodes[node]!;
    const servesMeanwhile = async (): Promise<boolean> => {
      await until(
        () => !akamu.isRunning || !this.balancer.health[node]!.isSteady,
        () => `node ${node} kept passing health checks after SIGTERM`,
      );
      return (await getText(`${akamu.origin}/acme/directory`)) !== undefined;
    };
    const [hasServed] = await Promise.all([servesMeanwhile(), akamu.stop()]);
    if (!hasServed) throw new Error(`node ${node} stopped serving before a health check failed`);
  }

  /** The end of each node's log. */
  logTails(): string {
    return this.nodes.map((node, index) => `log of node ${index}:\n${node.logTail()}`).join('\n');
  }

  /** Rejects if a node does not stop cleanly. */
  async close(): Promise<void> {
    this.balancer.close();
    const stops = await Promise.allSettled(this.nodes.map((node) => node.stop()));
    for (const link of this.#links.values()) link.close();
    for (const database of this.#databases) await database.dispose();
    for (const stop of stops) if (stop.status === 'rejected') throw stop.reason;
  }

  async #openLinks(roundTripMs: number | undefined): Promise<void> {
    for (const [from, node] of this.nodes.entries()) {
      for (const to of this.peersOf(from)) {
        this.#links.set(`${from} ${to}`, await Link.open(this.nodes[to]!.gossipUrl, roundTripMs));
      }
      node.setGossip({ peers: this.peersOf(from).map((to) => this.link(from, to).url) });
    }
  }
}
