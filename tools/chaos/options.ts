// The command line. Its first word names the test, and the npm scripts supply that.
// Invariant: each test rejects the options of the other.

import { parseArgs } from 'node:util';
import { integerOption } from '../rig/command-line.ts';
import { DATABASE_KINDS, type DatabaseKind } from '../rig/databases.ts';
import { type ReleaseSource, releaseSource } from '../rig/release-build.ts';
import { FAULT_GROUPS, FAULT_NAMES } from './nemesis.ts';

export type Options = ClusterOptions | CrashOptions;

interface CommonOptions {
  readonly seed: number;
  readonly clients: number;
}

export interface ClusterOptions extends CommonOptions {
  readonly test: 'cluster';
  /** The number of flows to complete before any fault. */
  readonly flows: number;
  /** How long to keep injecting faults; 0 for none. */
  readonly seconds: number;
  readonly faults: readonly string[];
  /** Inject each fault once, however long that takes, instead of at random for `seconds`. */
  readonly isEachOnce: boolean;
  /** Flows that start this long into a lasting fault must succeed. */
  readonly graceSecs: number;
  readonly intervalSecs: number;
  readonly roundTripMs: number;
  readonly databases: readonly DatabaseKind[];
  /** The release that the nodes are upgraded from. */
  readonly from: ReleaseSource | undefined;
}

export interface CrashOptions extends CommonOptions {
  readonly test: 'crash';
  readonly kills: number;
  readonly database: DatabaseKind;
}

const CLUSTER_USAGE = `Usage: npm run cluster -- [OPTIONS]

Injects faults into a cluster under load.

  --flows N         flows to complete before the first fault (default: 500)
  --clients N       concurrent clients (default: 10)
  --seconds N       how long to inject faults; 0 for none (default: 120)
  --faults LIST     inject only these faults, such as kill,restart; "lasting"
                    means the hung disk and the cuts, and "brief" all others
  --each            inject each fault once, instead of at random for --seconds
  --grace N         flows must succeed from N seconds into a lasting fault
                    (default: 30, or twice --interval plus 5 if that is longer)
  --interval N      seconds between gossip rounds (default: 1)
  --latency N       round-trip time between nodes, in milliseconds (default: 0)
  --databases LIST  each node's database (default: sqlite,postgres,mariadb)
  --from RELEASE    start the nodes on this release, and upgrade them; the
                    previous version, or a .tgz file of a build
  --seed N          repeat the faults of an earlier run`;

const CRASH_USAGE = `Usage: npm run crash -- [OPTIONS]

Kills a single node under load.

  --kills N         how often to kill the node or its database connections
                    (default: 50)
  --clients N       concurrent clients (default: 6)
  --database KIND   sqlite (default), postgres or mariadb
  --seed N          repeat the kills of an earlier run`;

const TEXT = { type: 'string' } as const;
const CLUSTER_FLAGS = {
  flows: TEXT,
  seconds: TEXT,
  faults: TEXT,
  each: { type: 'boolean' },
  grace: TEXT,
  interval: TEXT,
  latency: TEXT,
  databases: TEXT,
  from: TEXT,
} as const;
const CRASH_FLAGS = { kills: TEXT, database: TEXT } as const;
const FLAGS = { seed: TEXT, clients: TEXT, ...CLUSTER_FLAGS, ...CRASH_FLAGS } as const;

export function usageOf(test: string | undefined): string {
  return test === 'crash' ? CRASH_USAGE : CLUSTER_USAGE;
}

/** Throws on an invalid option. The default seed is the time. */
export function parseOptions([test, ...args]: readonly string[]): Options {
  if (test !== 'cluster' && test !== 'crash') throw new Error('name the test: cluster or crash');
  const { values } = parseArgs({ args, options: FLAGS });
  const isCluster = test === 'cluster';
  const foreign = Object.keys(isCluster ? CRASH_FLAGS : CLUSTER_FLAGS).find(
    (name) => name in values,
  );
  if (foreign !== undefined) throw new Error(`the ${test} test has no option --${foreign}`);
  const integer = (name: keyof typeof FLAGS, fallback: number, low: number, high: number) => {
    return integerOption(name, String(values[name] ?? fallback), low, high);
  };
  const seed = integer('seed', Date.now() % 1_000_000, 0, 0xffff_ffff);
  const clients = integer('clients', isCluster ? 10 : 6, 1, 64);
  if (!isCluster) {
    const database = oneOf('database', values.database ?? 'sqlite', DATABASE_KINDS);
    return { test, seed, clients, kills: integer('kills', 50, 1, 10_000), database };
  }
  const intervalSecs = integer('interval', 1, 1, 30);
  const faults = values.faults?.split(',') ?? FAULT_NAMES;
  const databases = values.databases?.split(',') ?? DATABASE_KINDS;
  return {
    test,
    seed,
    clients,
    flows: integer('flows', 500, 1, 100_000),
    seconds: integer('seconds', 120, 0, 86_400),
    faults: faults
      .map((name) => oneOf('faults', name, [...FAULT_NAMES, ...FAULT_GROUPS.keys()]))
      .flatMap((name) => FAULT_GROUPS.get(name) ?? name),
    isEachOnce: values.each ?? false,
    graceSecs: integer('grace', defaultGraceSecs(intervalSecs), 0, 600),
    intervalSecs,
    roundTripMs: integer('latency', 0, 0, 1_000),
    databases: databases.map((name) => oneOf('databases', name, DATABASE_KINDS)),
    from: values.from === undefined ? undefined : releaseSource(values.from),
  };
}

/** The manual's limits for noticing a hung disk, and for bridging a one-way cut. */
function defaultGraceSecs(intervalSecs: number): number {
  return Math.max(30, 2 * intervalSecs + 5);
}

function oneOf<T extends string>(option: string, text: string, known: readonly T[]): T {
  const found = known.find((each) => each === text);
  if (found !== undefined) return found;
  throw new Error(`--${option} accepts ${known.join(', ')}, but not "${text}"`);
}
