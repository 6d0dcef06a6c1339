// The three nodes of a fixture. They share a working directory.
// Invariant: whatever a config file says, a node uses free ports and a new database.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Json } from '../../core/lib/json.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import {
  MARIADB,
  POSTGRES,
  type TestDatabase,
  type TestServer,
} from '../../io/store/testing/test-database.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import { ENTRY_POINT } from '../rig/akamu-process.ts';
import { untilStatusPasses } from '../rig/cluster-status.ts';
import { freeStablePort } from '../rig/ports.ts';
import { ServerProcess } from '../rig/server-process.ts';
import { ShiftedClock } from '../rig/shifted-clock.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import { type PortMap, portMapArguments } from './port-map.ts';

/** The ports in every fixture's config files. Those of the listeners are by node. */
export const PORTS = {
  acme: [18441, 18442, 18443],
  admin: [18081, 18082, 18083],
  est: [19441, 19442, 19443],
  balancer: 18440,
  challenges: 15802,
  provider: 18857,
  tokenIssuer: 18858,
  loginProvider: 18859,
} as const;

/** The SQL views that a fixture lists, with their columns. */
export const VIEWS = [
  { name: 'certificates', columns: 'serial, status, names' },
  { name: 'accounts', columns: 'id, status' },
] as const;

export type View = (typeof VIEWS)[number];

/** The database server of each node, or undefined for SQLite. */
type Servers = readonly (TestServer | undefined)[];

/** Those of a release's fixture. */
export const DATABASE_SERVERS: Servers = [undefined, POSTGRES, MARIADB];

interface Environment {
  readonly testbed: Testbed;
  readonly directory: string;
  readonly ports: PortMap;
  readonly clock: ShiftedClock;
}

export interface FixtureCluster extends Environment {
  readonly nodes: readonly [FixtureNode, FixtureNode, FixtureNode];
}

/** The nodes have no files yet. Afterwards they are killed, and all their data is deleted. */
export async function withCluster(
  servers: Servers,
  use: (cluster: FixtureCluster) => Promise<void>,
): Promise<void> {
  const testbed = await openTestbed();
  const directory = join(testbed.directory, 'nodes');
  const nodes: FixtureNode[] = [];
  try {
    mkdirSync(directory);
    const ports = new Map<number, number>();
    for (const port of Object.values(PORTS).flat()) ports.set(port, await freeStablePort());
    ports.set(PORTS.challenges, testbed.validation.httpPort);
    const environment = { testbed, directory, ports, clock: new ShiftedClock(testbed.directory) };
    for (const server of servers) {
      nodes.push(new FixtureNode(environment, nodes.length, await server?.create()));
    }
    await use({ ...environment, nodes: [nodes[0]!, nodes[1]!, nodes[2]!] });
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
    testbed.close();
    await Promise.all(nodes.map(({ database }) => database?.dispose()));
  }
}

export function untilAgreed({ nodes }: FixtureCluster): Promise<void> {
  return untilStatusPasses(() => nodes[0].command('cluster status'));
}

export class FixtureNode extends ServerProcess {
  readonly name: string;
  /** The real addresses of its listeners. */
  readonly origin: string;
  readonly adminUrl: string;
  readonly estPort: number;
  /** Undefined for SQLite. */
  readonly database: TestDatabase | undefined;
  readonly #environment: Environment;
  readonly #nodeArguments: readonly string[];

  constructor(environment: Environment, index: number, database: TestDatabase | undefined) {
    const { testbed, directory, ports, clock } = environment;
    const name = `node${index + 1}`;
    const adminUrl = `http://127.0.0.1:${ports.get(PORTS.admin[index]!)}`;
    const nodeArguments = [...portMapArguments(ports), ...clock.nodeArguments];
    super({
      name,
      command: process.execPath,
      args: [...nodeArguments, ENTRY_POINT, 'serve', '--config', `${name}.toml`],
      cwd: directory,
      logFile: join(testbed.directory, `${name}.log`),
      readyUrl: `${adminUrl}/readyz`,
    });
    this.name = name;
    this.origin = `http://127.0.0.1:${ports.get(PORTS.acme[index]!)}`;
    this.adminUrl = adminUrl;
    this.estPort = ports.get(PORTS.est[index]!)!;
    this.database = database;
    this.#environment = environment;
    this.#nodeArguments = nodeArguments;
  }

  /** The name of its database's dump in a fixture. */
  get dumpFile(): string {
    return `${this.name}.${this.database?.server.kind}.sql.gz`;
  }

  /** Writes its config file, with this run's database and name server. */
  configure(
    text: string,
    url: string = this.database?.url ?? `sqlite://${this.name}/akamu.db`,
  ): void {
    const { directory, testbed } = this.#environment;
    const config = text
      .replace(/^url = .*/m, () => `url = ${JSON.stringify(url)}`)
      .replace(
        /^dns_resolver_addr = .*/m,
        `dns_resolver_addr = "${testbed.validation.dnsAddress}"`,
      );
    writeFileSync(join(directory, `${this.name}.toml`), config, { mode: 0o600 });
  }

  /** Runs a command with this node's config file. Only the `more` arguments may contain spaces. */
  command(line: string, ...more: readonly string[]): Promise<string> {
    return this.#run([...line.split(' '), ...more, '--config', `${this.name}.toml`]);
  }

  /** Runs a command as an operator on another host does, without the config file. */
  remoteCommand(line: string, tokenFile: string): Promise<string> {
    return this.#run([...line.split(' '), '--server', this.adminUrl, '--token-file', tokenFile]);
  }

  /** A command's output with `--json`. JSON Lines become a list. */
  async json(line: string): Promise<Json> {
    const text = await this.command(line, '--json');
    try {
      return JSON.parse(text);
    } catch {
      return JSON.parse(`[${text.trim().replaceAll('\n', ',')}]`);
    }
  }

  /** The rows of a view, with `|` between the columns. */
  async rows({ name, columns }: View): Promise<readonly string[]> {
    const rows = await this.query(`SELECT ${columns} FROM ${name}`);
    return rows.map((row) => row.join('|')).sort();
  }

  async query(sql: string): Promise<readonly (readonly unknown[])[]> {
    return (await this.database?.sql(sql)) ?? this.#querySqlite(sql);
  }

  #querySqlite(query: string): unknown[][] {
    const connection = connectSqlite(join(this.#environment.directory, this.name, 'akamu.db'));
    try {
      return connection.prepare(query).all();
    } finally {
      connection.close();
    }
  }

  #run(args: readonly string[]): Promise<string> {
    return runAkamu(args, this.#environment.directory, this.#nodeArguments);
  }
}
