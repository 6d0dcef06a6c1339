// The target of `npm run cluster`: three nodes, on SQLite, PostgreSQL and MariaDB, behind a balancer
// that picks a healthy node at random for every request. At first there are no faults, and clients
// must not notice that there are several nodes. With `--from`, the nodes start on the previous
// release and are then upgraded one by one. Last come the faults in nemesis.ts.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { runAkamu } from '../rig/akamu-command.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { TestCluster } from '../rig/cluster.ts';
import { untilSettled, untilStatusPasses } from '../rig/cluster-status.ts';
import { missingFor } from '../rig/databases.ts';
import { Prng } from '../rig/prng.ts';
import { installRelease } from '../rig/release-build.ts';
import type { Testbed } from '../rig/testbed.ts';
import { holdsWithin } from '../rig/until.ts';
import { upgradeNode } from '../rig/upgrade.ts';
import { TransientError } from '../rig/verdict.ts';
import { Availability } from './availability.ts';
import { Gate } from './gate.ts';
import { Ledger } from './ledger.ts';
import { eachOnce, Nemesis, obstacleTo } from './nemesis.ts';
import type { ClusterOptions } from './options.ts';
import type { Report } from './report.ts';
import type { Round, Target } from './target.ts';
import type { Workload } from './workload.ts';

const SETTLE_LIMIT_MS = 60_000;
/** A flow takes tenths of a second, with all clients at once. */
const FLOW_LIMIT_MS = 1_000;
const START_LIMIT_MS = 60_000;
/** For one fault and its examination, without the grace period. */
const ROUND_LIMIT_MS = 300_000;
/** From the 503 for a request that was forwarded to a node as it stopped. */
const LOST_RESPONSE = 'may or may not have been applied';

export class Cluster implements Target {
  readonly baseUrl: string;
  readonly nodes: readonly AkamuProcess[];
  readonly gate: Gate = new Gate({ isCluster: true });
  readonly ledger: Ledger = new Ledger({ isCluster: true });
  readonly observer: Availability = new Availability(this.ledger.violations);
  readonly #cluster: TestCluster;
  readonly #options: ClusterOptions;
  readonly #backups: string;
  readonly #report: Report;

  private constructor(
    cluster: TestCluster,
    options: ClusterOptions,
    backups: string,
    report: Report,
  ) {
    this.baseUrl = cluster.baseUrl;
    this.nodes = cluster.nodes;
    this.#cluster = cluster;
    this.#options = options;
    this.#backups = backups;
    this.#report = report;
  }

  static async start(wanted: ClusterOptions, testbed: Testbed, report: Report): Promise<Cluster> {
    const { seed, flows, clients, seconds, isEachOnce, intervalSecs, roundTripMs, from } = wanted;
    const duration = isEachOnce ? '--each' : `--seconds ${seconds}`;
    report.row('cluster test', `--seed ${seed} --flows ${flows} --clients ${clients} ${duration}`);
    report.row(
      'timing',
      `--grace ${wanted.graceSecs} --interval ${intervalSecs} --latency ${roundTripMs}`,
    );
    report.row('chosen faults', wanted.faults.join(','));
    const options = withoutImpossibleParts(wanted, report);
    report.row('nodes', options.databases.join(', '));
    const { directory, validation } = testbed;
    const cluster = await TestCluster.start({
      directory,
      databases: options.databases,
      validation,
      seed,
      roundTripMs,
      each: {
        program: from && installRelease(from, directory),
        gossip: { interval_secs: intervalSecs },
        hasShutdownDelay: isEachOnce || seconds > 0 || from !== undefined,
      },
    });
    const backups = join(directory, 'backups');
    mkdirSync(backups);
    return new Cluster(cluster, options, backups, report);
  }

  async *rounds(workload: Workload): AsyncIterable<Round> {
    yield await this.#withoutFaults(workload);
    if (this.#options.from !== undefined) yield* this.#upgrades();
    // Only the faults need health checks. An upgrade takes each node out of the balancer itself.
    this.#cluster.balancer.startHealthChecks();
    yield* this.#faults();
  }

  async settle(): Promise<void> {
    this.#report.time('equal digests', await untilSettled(this.nodes, SETTLE_LIMIT_MS));
  }

  close(): Promise<void> {
    return this.#cluster.close();
  }

  async #withoutFaults(workload: Workload): Promise<Round> {
    const { flows, clients } = this.#options;
    const startedMs = performance.now();
    const limitMs = START_LIMIT_MS + (flows * FLOW_LIMIT_MS) / clients;
    await holdsWithin(limitMs, () => workload.flows() >= flows || workload.isBroken());
    const finished = workload.flows();
    const tookSecs = (performance.now() - startedMs) / 1000;
    if (finished < flows) {
      this.ledger.fail(new TransientError(`only ${finished} of ${flows} flows finished`));
    }
    const rate = (this.ledger.certificates.size / tookSecs).toFixed(0);
    this.#report.row('flows', `${finished} in ${tookSecs.toFixed(1)} s, ${rate} certificates/s`);
    this.#report.row('requests', `${this.#cluster.balancer.counts.join(', ')} by node`);
    this.#report.row('max latency', `${this.gate.slowestMs.toFixed(0)} ms`);
    const maxRetries = { badNonce: 0, unavailable: 0, broken: 0 };
    return { description: 'no fault', everything: true, maxRetries };
  }

  /**
   * Clients keep running, and every flow must succeed. While a node is replaced, each client may get
   * one 503 for a lost response. Once the node is back, no client may get any.
   */
  async *#upgrades(): AsyncIterable<Round> {
    for (const node of this.nodes.keys()) {
      await this.observer.require(
        ['unavailable'],
        () => upgradeNode(this.#cluster, node),
        LOST_RESPONSE,
      );
      await this.observer.require([], () => this.observer.burst());
      yield {
        description: `upgrade of node ${node}`,
        everything: true,
        maxRetries: { unavailable: this.#options.clients, broken: 0 },
      };
    }
    await this.gate.close();
    const { directory } = this.nodes[0]!;
    await untilStatusPasses(() => runAkamu(['cluster', 'status'], directory));
    this.gate.open();
  }

  async *#faults(): AsyncIterable<Round> {
    const { seed, clients, faults, databases, seconds, isEachOnce, graceSecs } = this.#options;
    const graceMs = graceSecs * 1000;
    const nemesis = new Nemesis({
      cluster: this.#cluster,
      gate: this.gate,
      availability: this.observer,
      prng: new Prng(seed),
      databases,
      backups: this.#backups,
      graceMs,
    });
    // Each flow is later examined on every node, so the load decides what a run costs.
    if (isEachOnce) this.observer.throttle();
    const endMs = performance.now() + seconds * 1000;
    const planned = isEachOnce ? [...eachOnce(faults)] : undefined;
    const isOver = (): boolean => (planned ? planned.length === 0 : performance.now() >= endMs);
    const watchdog = setTimeout(() => {
      throw new Error(`the test hangs\n${this.#cluster.logTails()}`);
    }, ROUND_LIMIT_MS + graceMs);
    try {
      while (faults.length > 0 && !isOver()) {
        watchdog.refresh();
        const { name, details, cleanStops } = await nemesis.strike(
          this.ledger,
          planned?.splice(0, 1) ?? faults,
        );
        this.#report.count('faults', name);
        await this.observer.burst();
        // A clean stop can lose the response to each client's forwarded request, but no more.
        const maxRetries = cleanStops === undefined ? {} : { unavailable: cleanStops * clients };
        yield { description: `${name} ${details}`, everything: isOver(), maxRetries };
      }
    } finally {
      clearTimeout(watchdog);
    }
  }
}

/** Replaces missing database servers with SQLite, and drops faults that cannot be injected. */
function withoutImpossibleParts(options: ClusterOptions, report: Report): ClusterOptions {
  const databases = options.databases.map((kind) => {
    const variable = missingFor(kind);
    if (variable === undefined) return kind;
    report.skip(`a node on ${kind}: ${variable} is not set`);
    return 'sqlite';
  });
  const faults = options.faults.filter((name) => {
    const obstacle = obstacleTo(name, databases);
    if (obstacle !== undefined) report.skip(`the fault "${name}": ${obstacle}`);
    return obstacle === undefined;
  });
  return { ...options, databases, faults };
}
