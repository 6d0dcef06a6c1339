// The command line of the benchmark.
// Invariant: an unknown option or a value out of bounds is refused before anything starts.
// Never here: defaults that depend on the machine.

import { parseArgs } from 'node:util';
import type { Budget } from '../load/load.ts';
import type { CpuBenchOptions } from './cpu.ts';
import type { CrlBenchOptions } from './crl.ts';
import type { IdleBenchOptions } from './idle.ts';
import type { ImportBenchOptions } from './import.ts';
import type { JournalBenchOptions } from './journal.ts';
import type { OverloadBenchOptions } from './overload.ts';
import type { RepairBenchOptions } from './repair.ts';

export interface IssuanceOptions {
  readonly command: 'issuance';
  readonly clients: readonly number[];
  readonly budget: Budget;
  readonly rounds: number;
  readonly warmupSeconds: number;
  readonly withPeer: boolean;
  readonly peerOnly: boolean;
  readonly isTls: boolean;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface GrowthOptions {
  readonly command: 'growth';
  readonly years: number;
  readonly hosts: number;
  /** Undefined keeps certificates forever. */
  readonly retentionDays: number | undefined;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface SimOptions {
  readonly command: 'sim';
  readonly seeds: number;
  readonly rounds: number;
  readonly asJson: boolean;
}

export interface JoinOptions {
  readonly command: 'join';
  /** Nodes that hold the records before the new one joins. */
  readonly nodes: number;
  readonly records: number;
  /** Clients that keep getting certificates from the first node. */
  readonly clients: number;
  readonly seconds: number;
  /** The new node's database. Default: an SQLite file. */
  readonly databaseUrl: string | undefined;
  readonly maxSeconds: number;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface GossipBenchOptions {
  readonly command: 'gossip';
  readonly isQuick: boolean;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface ClusterBenchOptions {
  readonly command: 'cluster';
  readonly nodes: number;
  readonly clients: number;
  readonly seconds: number;
  readonly rounds: number;
  /** Per node. Code is slow until the JIT has optimized it. */
  readonly warmupSeconds: number;
  /** Another built checkout, to compare with. */
  readonly before: string | undefined;
  /** Whether to also measure a single node and a cluster with the issuance log enabled. */
  readonly withLog: boolean;
  /** Whether to also measure a cluster whose clients each stick to one node. */
  readonly withSticky: boolean;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface LogBenchOptions {
  readonly command: 'log';
  readonly from: number;
  readonly to: number;
  readonly asJson: boolean;
  readonly directory: string | undefined;
}

export interface SearchBenchOptions {
  readonly command: 'search';
  readonly hosts: number;
  readonly expired: number;
  readonly rounds: number;
  readonly databaseUrl: string | undefined;
  readonly asJson: boolean;
}

export interface RenewalsBenchOptions {
  readonly command: 'renewals';
  /** Certificates of one name in the small and in the large database. */
  readonly from: number;
  readonly to: number;
  readonly rounds: number;
  /** Undefined: an SQLite file. */
  readonly databaseUrl: string | undefined;
  readonly asJson: boolean;
}

export type Options =
  | RenewalsBenchOptions
  | IssuanceOptions
  | GrowthOptions
  | SimOptions
  | JoinOptions
  | RepairBenchOptions
  | CpuBenchOptions
  | IdleBenchOptions
  | CrlBenchOptions
  | JournalBenchOptions
  | ImportBenchOptions
  | GossipBenchOptions
  | ClusterBenchOptions
  | OverloadBenchOptions
  | LogBenchOptions
  | SearchBenchOptions
  | { readonly command: 'help' };

/** A usage error. */
export class UsageError extends Error {}

export const usage = `Usage: npm run bench -- issuance [options]
       npm run bench -- cpu [options]
       npm run bench -- idle [options]
       npm run bench -- growth [options]
       npm run bench -- sim [options]
       npm run bench -- join [options]
       npm run bench -- repair [options]
       npm run bench -- crl [options]
       npm run bench -- journal [options]
       npm run bench -- import [options]
       npm run bench -- gossip [options]
       npm run bench -- cluster [options]
       npm run bench -- overload [options]
       npm run bench -- log [options]
       npm run bench -- search [options]
       npm run bench -- renewals [options]

issuance: full ACME flows with real http-01 against a server process with a database file
  --clients 1,10,25    loads: that many clients, each with its own account and connection
  --seconds 4          length of a measured part
  --flows N            instead: so many flows a part
  --rounds 3           interleaved rounds; medians are printed
  --warmup-seconds 10  unmeasured load on each server before the first round
  --peer pebble        the same load on Pebble in the same run, alternating, and the ratios
  --peer-only          with --peer: leave our own server out

cpu: CPU time of a command, a start, an idle minute and a certificate (takes --dir and --json too)
  --before CHECKOUT    also measure another built checkout, and print the ratios
  --only command,start,idle,load   the parts to measure
  --nodes 1            more than one: a cluster, over plain HTTP
  --rounds 7           rounds; medians are printed
  --seconds 60         length of the idle part
  --records 0          records to fill a single node with; a certificate has three
  --flows 200          certificates in a round; as many rounds again come first, as a warm-up

idle: an idle node with many certificates, relative to an empty one (takes --dir and --json too)
  --entries 100000     certificates of each kind: valid, revoked, and imported without a CRL
  --seconds 300        length of the measurement
  --before CHECKOUT    also measure another built checkout

growth: database size, memory, join time and the overview's latency over years of operation
  --years 3            years to play
  --hosts 4            hosts that renew a 24-hour certificate every 16 hours
  --retention 365      days to keep expired certificates, or "forever"

sim: mutants (deliberate bugs) that the simulator catches per CPU-minute
  --seeds 10           seeds to try per mutant, unless the mutant declares more
  --rounds 3           rounds, each with different seeds; the median is printed
  --json               the result as JSON on standard output

join: a new, empty node meets one that holds much, while clients get certificates
  --records 1000000    records the first node holds
  --nodes 1            nodes that hold them before the new one joins
  --clients 4          clients on the first node, each with its own account and connection
  --seconds 5          length of the load measured before, without a join
  --database sqlite    of the new node; postgres and mariadb need AKAMU_TEST_POSTGRES_URL or
                       AKAMU_TEST_MARIADB_URL, with an empty database
  --max-seconds 1800   give up after so long

repair: time and traffic to get lost rows back (takes --dir and --json too)
  --records 1000000    records on each node
  --lost 1             certificates that one node loses
  --nodes 3            nodes of the cluster

crl: how long clients wait while a large CRL is built and sent (takes --dir and --json too)
  --entries 1000,10000,100000   revoked certificates
  --rounds 3           rounds; medians are printed
  --before CHECKOUT    also measure another built checkout

journal: its size, and the time of a start and of a replay (takes --dir and --json too)
  --entries 100000     revoked certificates
  --rounds 5           rounds of the ordinary start; medians are printed
  --before CHECKOUT    also measure the ordinary start of another built checkout

import: akamu cert import while a client gets certificates (takes --dir and --json too)
  --records 100000     certificates to import
  --nodes 3            nodes of the cluster

gossip: what a round costs, by records held, changes and nodes; how soon a write is everywhere
  --quick              fewer sizes, less than a minute

cluster: issuance over HTTPS on one node and on several, with a random node for each request
  --nodes 3            nodes of the cluster
  --clients 10         clients, each with its own account
  --seconds 4          length of a measured part
  --rounds 3           interleaved rounds; medians are printed
  --warmup-seconds 60  unmeasured load before the first round, per node
  --before CHECKOUT    also measure another built checkout
  --log                one node and a cluster that keep the issuance log take part
  --sticky             a cluster takes part whose clients stay with one node each

overload: unconfirmed acknowledgements in a mass renewal on three nodes
  --clients 1000       clients, which all start at once: in a burst, then sustained
  --seconds 60         length of the sustained load
  --before CHECKOUT    also measure another built checkout

log: what the issuance log costs when it is short, and when it is long
  --from 10000         entries of the short one
  --to 1000000         entries of the long one

search: searches, statistics and periodic jobs, with and without a long history
  --hosts 10000        hosts that renew a 24-hour certificate every day
  --expired 1000000    expired certificates to add
  --rounds 7           alternating rounds; the fastest is printed
  --database sqlite    or postgres or mariadb, as for join
  --json               the result as JSON on standard output

renewals: how searches and recalls scale with the certificates that share one name
  --from 1000          certificates in the small database
  --to 10000           certificates in the large one
  --rounds 3           rounds; medians are printed
  --database sqlite    or postgres or mariadb, with the same variables as for join
  --json               the result as JSON on standard output

issuance:
  --plain-http         our own server without TLS
  --dir DIRECTORY      where the temporary directory with the databases goes
  --json               the result as JSON on standard output

growth, join, gossip, cluster, overload and log: --dir and --json as well; only cluster uses HTTPS

Exit code: 0 everything issued, 1 any failure, 2 usage. A peer that hangs is restarted and measured
again, and reported, but is no failure.
`;

const flags = {
  clients: { type: 'string' },
  seconds: { type: 'string' },
  expired: { type: 'string' },
  hosts: { type: 'string' },
  entries: { type: 'string' },
  flows: { type: 'string' },
  rounds: { type: 'string' },
  'warmup-seconds': { type: 'string' },
  peer: { type: 'string' },
  'peer-only': { type: 'boolean' },
  from: { type: 'string' },
  to: { type: 'string' },
  years: { type: 'string' },
  retention: { type: 'string' },
  seeds: { type: 'string' },
  'max-seconds': { type: 'string' },
  'plain-http': { type: 'boolean' },
  lost: { type: 'string' },
  records: { type: 'string' },
  database: { type: 'string' },
  nodes: { type: 'string' },
  only: { type: 'string' },
  quick: { type: 'boolean' },
  before: { type: 'string' },
  log: { type: 'boolean' },
  sticky: { type: 'boolean' },
  dir: { type: 'string' },
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

const allowed: Readonly<Record<string, readonly string[]>> = {
  issuance: [
    'clients',
    'peer',
    'peer-only',
    'plain-http',
    'dir',
    'json',
    'seconds',
    'flows',
    'rounds',
    'warmup-seconds',
  ],
  cpu: ['before', 'only', 'nodes', 'records', 'rounds', 'seconds', 'flows', 'dir', 'json'],
  idle: ['entries', 'seconds', 'before', 'dir', 'json'],
  growth: ['years', 'hosts', 'retention', 'dir', 'json'],
  sim: ['seeds', 'rounds', 'json'],
  join: ['records', 'nodes', 'clients', 'seconds', 'database', 'max-seconds', 'dir', 'json'],
  crl: ['entries', 'rounds', 'before', 'dir', 'json'],
  journal: ['entries', 'rounds', 'before', 'dir', 'json'],
  repair: ['records', 'lost', 'nodes', 'dir', 'json'],
  import: ['records', 'nodes', 'dir', 'json'],
  gossip: ['quick', 'dir', 'json'],
  overload: ['clients', 'seconds', 'before', 'dir', 'json'],
  log: ['from', 'to', 'dir', 'json'],
  search: ['hosts', 'expired', 'rounds', 'database', 'json'],
  renewals: ['from', 'to', 'rounds', 'database', 'json'],
  cluster: [
    'warmup-seconds',
    'nodes',
    'clients',
    'seconds',
    'rounds',
    'before',
    'log',
    'sticky',
    'dir',
    'json',
  ],
};

/** Where to find the test database servers. */
const DATABASE_VARIABLES: Readonly<Record<string, string | undefined>> = {
  sqlite: undefined,
  postgres: 'AKAMU_TEST_POSTGRES_URL',
  mariadb: 'AKAMU_TEST_MARIADB_URL',
};

type Values = ReturnType<typeof parse>['values'];

/** Parses the arguments after the program name. Throws a UsageError. */
export function parseOptions(args: readonly string[]): Options {
  const { values, positionals } = parse(args);
  const [command, ...others] = positionals;
  if (values.help || command === undefined) return { command: 'help' };
  if (others.length > 0 || !allowed[command]) {
    throw new UsageError(`unknown command: ${positionals.join(' ')}`);
  }
  for (const name of Object.keys(values)) {
    if (!allowed[command]!.includes(name)) throw new UsageError(`${command} knows no --${name}`);
  }
  checkPeer(values);
  switch (command) {
    case 'issuance':
      return issuanceOptions(values);
    case 'cpu':
      return cpuOptions(values);
    case 'idle':
      return idleOptions(values);
    case 'growth':
      return growthOptions(values);
    case 'sim':
      return simOptions(values);
    case 'join':
      return joinOptions(values);
    case 'repair':
      return repairOptions(values);
    case 'crl':
      return crlOptions(values);
    case 'journal':
      return {
        command,
        entries: parseInteger('entries', values.entries ?? '100000', 1, 1_000_000),
        rounds: parseInteger('rounds', values.rounds ?? '5', 1, 100),
        before: values.before,
        ...outputOptions(values),
      };
    case 'import':
      return {
        command,
        records: parseInteger('records', values.records ?? '100000', 100, 10_000_000),
        nodes: parseInteger('nodes', values.nodes ?? '3', 2, 16),
        ...outputOptions(values),
      };
    case 'gossip':
      return { command, isQuick: values.quick ?? false, ...outputOptions(values) };
    case 'overload':
      return overloadOptions(values);
    case 'log':
      return logOptions(values);
    case 'renewals':
      return renewalsOptions(values);
    case 'search':
      return {
        command,
        hosts: parseInteger('hosts', values.hosts ?? '10000', 10, 1_000_000),
        expired: parseInteger('expired', values.expired ?? '1000000', 1, 100_000_000),
        rounds: parseInteger('rounds', values.rounds ?? '7', 1, 100),
        databaseUrl: databaseUrl(values.database ?? 'sqlite'),
        asJson: values.json ?? false,
      };
    default:
      return clusterOptions(values);
  }
}

function issuanceOptions(values: Values): IssuanceOptions {
  if (values.flows !== undefined && values.seconds !== undefined) {
    throw new UsageError('--flows and --seconds exclude each other');
  }
  const clients = (values.clients ?? '1,10,25').split(',');
  return {
    command: 'issuance',
    clients: clients.map((text) => parseInteger('clients', text, 1, 256)),
    budget:
      values.flows === undefined
        ? { seconds: parseInteger('seconds', values.seconds ?? '4', 1, 600) }
        : { flows: parseInteger('flows', values.flows, 1, 1_000_000) },
    rounds: parseInteger('rounds', values.rounds ?? '3', 1, 100),
    warmupSeconds: parseInteger('warmup-seconds', values['warmup-seconds'] ?? '10', 0, 60),
    withPeer: values.peer !== undefined,
    peerOnly: values['peer-only'] ?? false,
    isTls: !values['plain-http'],
    ...outputOptions(values),
  };
}

function cpuOptions(values: Values): CpuBenchOptions {
  const all = ['command', 'start', 'idle', 'load'] as const;
  const names: readonly string[] = values.only?.split(',') ?? all;
  const parts = all.filter((part) => names.includes(part));
  if (parts.length !== names.length) {
    throw new UsageError(`--only takes some of ${all.join(',')}, not ${values.only}`);
  }
  const nodes = parseInteger('nodes', values.nodes ?? '1', 1, 16);
  const records = parseInteger('records', values.records ?? '0', 0, 10_000_000);
  if (nodes > 1 && records > 0) throw new UsageError('--records needs --nodes 1');
  return {
    command: 'cpu',
    parts,
    nodes,
    records,
    rounds: parseInteger('rounds', values.rounds ?? '7', 1, 100),
    idleSeconds: parseInteger('seconds', values.seconds ?? '60', 1, 3600),
    flows: parseInteger('flows', values.flows ?? '200', 10, 100_000),
    before: values.before,
    ...outputOptions(values),
  };
}

function idleOptions(values: Values): IdleBenchOptions {
  return {
    command: 'idle',
    entries: parseInteger('entries', values.entries ?? '100000', 100, 1_000_000),
    seconds: parseInteger('seconds', values.seconds ?? '300', 1, 86_400),
    before: values.before,
    ...outputOptions(values),
  };
}

function growthOptions(values: Values): GrowthOptions {
  const { years = '3', hosts = '4', retention = '365' } = values;
  return {
    command: 'growth',
    years: parseInteger('years', years, 1, 9),
    hosts: parseInteger('hosts', hosts, 1, 256),
    retentionDays:
      retention === 'forever' ? undefined : parseInteger('retention', retention, 30, 3650),
    ...outputOptions(values),
  };
}

function simOptions(values: Values): SimOptions {
  return {
    command: 'sim',
    seeds: parseInteger('seeds', values.seeds ?? '10', 1, 10_000),
    rounds: parseInteger('rounds', values.rounds ?? '3', 1, 100),
    asJson: values.json ?? false,
  };
}

function joinOptions(values: Values): JoinOptions {
  return {
    command: 'join',
    nodes: parseInteger('nodes', values.nodes ?? '1', 1, 8),
    records: parseInteger('records', values.records ?? '1000000', 1_000, 100_000_000),
    clients: parseInteger('clients', values.clients ?? '4', 1, 256),
    seconds: parseInteger('seconds', values.seconds ?? '5', 1, 600),
    databaseUrl: databaseUrl(values.database ?? 'sqlite'),
    maxSeconds: parseInteger('max-seconds', values['max-seconds'] ?? '1800', 10, 86_400),
    ...outputOptions(values),
  };
}

function repairOptions(values: Values): RepairBenchOptions {
  const records = parseInteger('records', values.records ?? '1000000', 1_000, 10_000_000);
  return {
    command: 'repair',
    records,
    lost: parseInteger('lost', values.lost ?? '1', 1, Math.floor(records / 4)),
    nodes: parseInteger('nodes', values.nodes ?? '3', 2, 16),
    ...outputOptions(values),
  };
}

function crlOptions(values: Values): CrlBenchOptions {
  const entries = (values.entries ?? '1000,10000,100000').split(',');
  return {
    command: 'crl',
    entries: entries.map((text) => parseInteger('entries', text, 1, 1_000_000)),
    rounds: parseInteger('rounds', values.rounds ?? '3', 1, 100),
    before: values.before,
    ...outputOptions(values),
  };
}

function clusterOptions(values: Values): ClusterBenchOptions {
  return {
    command: 'cluster',
    nodes: parseInteger('nodes', values.nodes ?? '3', 2, 16),
    clients: parseInteger('clients', values.clients ?? '10', 1, 256),
    seconds: parseInteger('seconds', values.seconds ?? '4', 1, 600),
    rounds: parseInteger('rounds', values.rounds ?? '3', 1, 100),
    warmupSeconds: parseInteger('warmup-seconds', values['warmup-seconds'] ?? '60', 0, 600),
    before: values.before,
    withLog: values.log ?? false,
    withSticky: values.sticky ?? false,
    ...outputOptions(values),
  };
}

function overloadOptions(values: Values): OverloadBenchOptions {
  return {
    command: 'overload',
    clients: parseInteger('clients', values.clients ?? '1000', 1, 5000),
    seconds: parseInteger('seconds', values.seconds ?? '60', 1, 600),
    before: values.before,
    ...outputOptions(values),
  };
}

function logOptions(values: Values): LogBenchOptions {
  const from = parseInteger('from', values.from ?? '10000', 1_000, 1_000_000);
  const to = parseInteger('to', values.to ?? '1000000', from, 10_000_000);
  return { command: 'log', from, to, ...outputOptions(values) };
}

function renewalsOptions(values: Values): RenewalsBenchOptions {
  const from = parseInteger('from', values.from ?? '1000', 100, 100_000);
  return {
    command: 'renewals',
    from,
    to: parseInteger('to', values.to ?? '10000', from, 100_000),
    rounds: parseInteger('rounds', values.rounds ?? '3', 1, 100),
    databaseUrl: databaseUrl(values.database ?? 'sqlite'),
    asJson: values.json ?? false,
  };
}

function databaseUrl(kind: string): string | undefined {
  if (!Object.hasOwn(DATABASE_VARIABLES, kind)) {
    throw new UsageError(`--database knows sqlite, postgres and mariadb, not ${kind}`);
  }
  const variable = DATABASE_VARIABLES[kind];
  if (variable === undefined) return undefined;
  const url = process.env[variable];
  if (url === undefined) throw new UsageError(`--database ${kind} needs ${variable}`);
  return url;
}

function outputOptions(values: Values): Pick<JoinOptions, 'asJson' | 'directory'> {
  return { asJson: values.json ?? false, directory: values.dir };
}

function checkPeer(values: Values): void {
  if (values.peer !== undefined && values.peer !== 'pebble') {
    throw new UsageError(`--peer knows pebble only, not ${values.peer}`);
  }
  if (values['peer-only'] && values.peer === undefined) {
    throw new UsageError('--peer-only needs --peer');
  }
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options: flags, allowPositionals: true });
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}

function parseInteger(name: string, text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw new UsageError(`--${name} takes a whole number from ${min} to ${max}, not ${text}`);
}
