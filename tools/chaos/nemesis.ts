// Faults on a cluster of real processes: stops, crashes, pauses, cut links, a hung disk, a wrong
// clock, an old backup. Each is healed before the next, so that the caller can examine the nodes.
// Invariant: the seed determines the fault schedule, but not the machine's timing.

import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { TestCluster } from '../rig/cluster.ts';
import { untilSettled } from '../rig/cluster-status.ts';
import type { DatabaseKind } from '../rig/databases.ts';
import type { Link } from '../rig/link.ts';
import type { Prng } from '../rig/prng.ts';
import type { Availability } from './availability.ts';
import type { Gate } from './gate.ts';
import { hungDiskArguments } from './hung-disk.ts';
import type { Ledger } from './ledger.ts';

export interface Setup {
  readonly cluster: TestCluster;
  readonly gate: Gate;
  readonly availability: Availability;
  readonly prng: Prng;
  readonly databases: readonly DatabaseKind[];
  /** A directory for copies of databases. */
  readonly backups: string;
  /** Flows that start this long into a lasting fault must succeed. */
  readonly graceMs: number;
}

type Direction = 'outbound' | 'inbound';

interface Fault {
  readonly name: string;
  readonly weight: number;
  /**
   * Running nodes may be unable to exchange data, which excuses stale reads, and failed flows that
   * start before the grace period is over. No other fault excuses anything.
   */
  readonly partitions?: true;
  readonly needsSqlite?: true;
  /** The fault is nothing but this many clean stops and starts. */
  readonly cleanStops?: number;
  readonly strike: (nemesis: Nemesis) => Promise<string>;
}

const BRIEF_FAULTS: readonly Fault[] = [
  { name: 'restart', weight: 20, cleanStops: 1, strike: (it) => it.restart() },
  { name: 'rolling restart', weight: 5, cleanStops: 3, strike: (it) => it.rollingRestart() },
  { name: 'kill', weight: 30, strike: (it) => it.kill() },
  { name: 'kill all', weight: 5, strike: (it) => it.killAll() },
  { name: 'crash loop', weight: 5, strike: (it) => it.crashLoop() },
  { name: 'standstill', weight: 15, partitions: true, strike: (it) => it.pause() },
  { name: 'isolation', weight: 15, partitions: true, strike: (it) => it.isolate() },
  { name: 'wrong clock', weight: 10, strike: (it) => it.wrongClock() },
  { name: 'old backup', weight: 10, needsSqlite: true, strike: (it) => it.oldBackup() },
];

/** These outlast the grace period. */
const LASTING_FAULTS: readonly Fault[] = [
  { name: 'one-way cut', weight: 5, partitions: true, strike: (it) => it.cutOneWay() },
  { name: 'outbound cut', weight: 3, partitions: true, strike: (it) => it.cutAll('outbound') },
  { name: 'inbound cut', weight: 3, partitions: true, strike: (it) => it.cutAll('inbound') },
  {
    name: 'hung disk',
    weight: 5,
    partitions: true,
    needsSqlite: true,
    strike: (it) => it.hangDisk(),
  },
];

const FAULTS = [...BRIEF_FAULTS, ...LASTING_FAULTS];

export const FAULT_NAMES: readonly string[] = FAULTS.map(({ name }) => name);

/** Names for several faults at once. */
export const FAULT_GROUPS: ReadonlyMap<string, readonly string[]> = new Map([
  ['brief', BRIEF_FAULTS.map(({ name }) => name)],
  ['lasting', LASTING_FAULTS.map(({ name }) => name)],
]);

/** An order in which each fault strikes once. A backup is taken first, to be restored later. */
export function eachOnce(names: readonly string[]): readonly string[] {
  return [...names.filter((name) => name === 'old backup'), ...names];
}

/** Why this fault cannot be injected into nodes with these databases, if it cannot. */
export function obstacleTo(name: string, databases: readonly DatabaseKind[]): string | undefined {
  const { needsSqlite = false } = FAULTS.find((fault) => fault.name === name)!;
  if (!needsSqlite || databases.includes('sqlite')) return undefined;
  return 'no node is on SQLite, and this test cannot reach the disk of a database server';
}

const DOWN_MS = { low: 50, high: 4_000 } as const;
const CUT_MS = { low: 500, high: 6_000 } as const;
/** How long a process in a crash loop survives after it has reached its stage. */
const LIFE_MS = { low: 20, high: 600 } as const;
const CRASH_ROUNDS = 3;
/** How long a fault lasts after its grace period: several health checks and gossip rounds. */
const JUDGED_MS = 8_000;
const CLOCK_OFF_MS = 10_000;
const SETTLE_MS = 30_000;
/** Clients may get a 503 while any node is down, but one that stops finishes its requests. */
const STOP_OUTAGES = ['unavailable'] as const;
const CRASH_OUTAGES = ['unavailable', 'broken'] as const;

export class Nemesis {
  readonly #cluster: TestCluster;
  readonly #gate: Gate;
  readonly #availability: Availability;
  readonly #prng: Prng;
  readonly #databases: readonly DatabaseKind[];
  readonly #backups: string;
  readonly #graceMs: number;

  constructor(setup: Setup) {
    this.#cluster = setup.cluster;
    this.#gate = setup.gate;
    this.#availability = setup.availability;
    this.#prng = setup.prng;
    this.#databases = setup.databases;
    this.#backups = setup.backups;
    this.#graceMs = setup.graceMs;
  }

  /** Injects and heals one of these faults. */
  async strike(
    ledger: Pick<Ledger, 'isPartitioned'>,
    names: readonly string[],
  ): Promise<Pick<Fault, 'name' | 'cleanStops'> & { readonly details: string }> {
    const faults = FAULTS.filter(({ name }) => names.includes(name));
    let at = this.#prng.between(0, faults.reduce((sum, { weight }) => sum + weight, 0) - 1);
    const fault = faults.find(({ weight }) => (at -= weight) < 0)!;
    for (const node of this.#cluster.nodes.keys()) await this.#cluster.untilServing(node);
    await this.#availability.burst();
    ledger.isPartitioned = fault.partitions ?? false;
    return { ...fault, details: await fault.strike(this) };
  }

  /** SIGTERM, a pause, and a new process. The balancer learns of it only from its health checks. */
  async restart(): Promise<string> {
    const node = this.#pick();
    const downMs = this.#prng.between(DOWN_MS.low, DOWN_MS.high);
    const flows = await this.#availability.require(STOP_OUTAGES, () =>
      this.#stopAndStart(node, downMs),
    );
    return `of node ${node}, down for ${downMs} ms (${flows})`;
  }

  async rollingRestart(): Promise<string> {
    const flows = await this.#availability.require(STOP_OUTAGES, async () => {
      for (const node of this.#cluster.nodes.keys()) await this.#stopAndStart(node, 0);
    });
    return `of all nodes (${flows})`;
  }

  /** SIGKILL, a pause, and a new process. */
  async kill(): Promise<string> {
    const node = this.#pick();
    const downMs = this.#prng.between(DOWN_MS.low, DOWN_MS.high);
    await this.#restart(node, downMs);
    return `of node ${node}, down for ${downMs} ms`;
  }

  /** Kills each new process: while it starts, once it is ready, or once it has clients. */
  async crashLoop(): Promise<string> {
    const node = this.#pick();
    const akamu = this.#cluster.nodes[node]!;
    const stages = [() => this.#cluster.untilServing(node), () => {}, () => akamu.untilReady()];
    const flows = await this.#availability.require(CRASH_OUTAGES, async () => {
      for (let round = 0; round < CRASH_ROUNDS; round++) {
        for (const reachStage of stages) {
          await reachStage();
          await sleep(this.#prng.between(LIFE_MS.low, LIFE_MS.high));
          await akamu.kill();
          akamu.launch();
        }
      }
      await akamu.untilReady();
    });
    return `of node ${node} with ${CRASH_ROUNDS * stages.length} crashes (${flows})`;
  }

  async killAll(): Promise<string> {
    const downMs = this.#prng.between(DOWN_MS.low, DOWN_MS.high);
    await Promise.all(this.#cluster.nodes.map((akamu) => akamu.kill()));
    await sleep(downMs);
    await Promise.all(this.#cluster.nodes.map((akamu) => akamu.start()));
    return `for ${downMs} ms`;
  }

  async pause(): Promise<string> {
    const node = this.#pick();
    const forMs = this.#prng.between(DOWN_MS.low, DOWN_MS.high);
    this.#cluster.nodes[node]!.signal('SIGSTOP');
    await sleep(forMs);
    this.#cluster.nodes[node]!.signal('SIGCONT');
    return `of node ${node} for ${forMs} ms`;
  }

  async cutOneWay(): Promise<string> {
    const from = this.#pick();
    const peers = this.#cluster.peersOf(from);
    const to = peers[this.#prng.between(0, peers.length - 1)]!;
    const flows = await this.#cut([this.#cluster.link(from, to)]);
    return `from node ${from} to node ${to} (${flows})`;
  }

  /** A firewall drops all connections that a node opens to its peers, or that they open to it. */
  async cutAll(direction: Direction): Promise<string> {
    const node = this.#pick();
    return `of node ${node} (${await this.#cut(this.#links(node, direction))})`;
  }

  async isolate(): Promise<string> {
    const node = this.#pick();
    const forMs = this.#prng.between(CUT_MS.low, CUT_MS.high);
    const links = [...this.#links(node, 'outbound'), ...this.#links(node, 'inbound')];
    for (const link of links) link.cut();
    await sleep(forMs);
    for (const link of links) link.heal();
    return `of node ${node} for ${forMs} ms`;
  }

  /** Commits on the SQLite node hang. Afterwards it must recover without a restart. */
  async hangDisk(): Promise<string> {
    const node = this.#databases.indexOf('sqlite');
    const marker = join(this.#cluster.nodes[node]!.directory, 'disk-hangs');
    await this.#restart(node, 0, hungDiskArguments(marker));
    await this.#cluster.untilServing(node);
    writeFileSync(marker, '');
    const flows = await this.#outlast();
    const wasUp = this.#cluster.balancer.health[node]!.isUp;
    rmSync(marker);
    if (wasUp) throw new Error(`node ${node} stayed ready with a hung disk (${flows})`);
    await this.#cluster.nodes[node]!.untilReady();
    return `of node ${node} (${flows})`;
  }

  /** The node's next process has a clock that is off by 10 s; the one after it is right again. */
  async wrongClock(): Promise<string> {
    const node = this.#pick();
    const offMs = this.#prng.chance(50) ? CLOCK_OFF_MS : -CLOCK_OFF_MS;
    await this.#restart(node, 100, clockArguments(offMs));
    const forMs = this.#prng.between(CUT_MS.low, CUT_MS.high);
    await sleep(forMs);
    await this.#availability.burst();
    await this.#restart(node, 100);
    return `of node ${node}, off by ${offMs} ms for ${forMs} ms`;
  }

  /**
   * Restores a node from an old backup. Writes that only it holds would be lost, as with any disk
   * loss, so it is first taken out of service until its peers have everything.
   */
  async oldBackup(): Promise<string> {
    const node = this.#databases.indexOf('sqlite');
    const { directory } = this.#cluster.nodes[node]!;
    const backup = join(this.#backups, `node-${node}`);
    const hadOne = existsSync(backup);
    await this.#gate.close();
    this.#cluster.balancer.use(node, false);
    await untilSettled(this.#cluster.nodes, SETTLE_MS);
    await this.#cluster.nodes[node]!.kill();
    this.#gate.open();
    await this.#restart(node, 1_000, [], async () => {
      const fresh = `${backup}.new`;
      copyDatabase(directory, fresh);
      if (hadOne) copyDatabase(backup, directory);
      rmSync(backup, { recursive: true, force: true });
      cpSync(fresh, backup, { recursive: true });
      rmSync(fresh, { recursive: true });
    });
    this.#cluster.balancer.use(node, true);
    return hadOne ? `on node ${node}` : `of node ${node} was taken`;
  }

  async #cut(links: readonly Link[]): Promise<string> {
    for (const link of links) link.cut();
    const flows = await this.#outlast();
    for (const link of links) link.heal();
    return flows;
  }

  /** Keeps the current fault beyond the grace period, and judges the flows that start after it. */
  async #outlast(): Promise<string> {
    await this.#availability.gracePeriod(this.#graceMs);
    const flows = await this.#availability.require([], () => sleep(JUDGED_MS));
    return `after ${this.#graceMs / 1000} s, ${flows}`;
  }

  async #stopAndStart(node: number, downMs: number): Promise<void> {
    await this.#cluster.stopGracefully(node);
    await this.#restart(node, downMs);
    await this.#cluster.untilServing(node);
  }

  async #restart(
    node: number,
    downMs: number,
    nodeArguments: readonly string[] = [],
    meanwhile: () => Promise<void> = async () => {},
  ): Promise<void> {
    const akamu = this.#cluster.nodes[node]!;
    await akamu.kill();
    // A killed node's search processes outlive it for a moment, and the last one deletes the WAL.
    await sleep(downMs);
    await meanwhile();
    akamu.launch(nodeArguments);
    await akamu.untilReady();
  }

  #pick(): number {
    return this.#prng.between(0, this.#cluster.nodes.length - 1);
  }

  #links(node: number, direction: Direction): readonly Link[] {
    const cluster = this.#cluster;
    return cluster.peersOf(node).map((peer) => {
      return direction === 'outbound' ? cluster.link(node, peer) : cluster.link(peer, node);
    });
  }
}

/** The WAL comes first: if it is deleted meanwhile, its contents are in the database by then. */
function copyDatabase(from: string, to: string): void {
  for (const suffix of ['', '-wal', '-shm']) rmSync(join(to, `akamu.db${suffix}`), { force: true });
  try {
    cpSync(join(from, 'akamu.db-wal'), join(to, 'akamu.db-wal'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  cpSync(join(from, 'akamu.db'), join(to, 'akamu.db'));
}

/** Node.js arguments that skew the wall clock. */
function clockArguments(offMs: number): readonly string[] {
  const code = `
    const RealDate = Date;
    const now = () => RealDate.now() + ${offMs};
    globalThis.Date = class extends RealDate {
      constructor(...args) { super(...(args.length === 0 ? [now()] : args)); }
      static now() { return now(); }
    };`;
  return ['--import', `data:text/javascript,${encodeURIComponent(code)}`];
}
