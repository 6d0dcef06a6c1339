// The target of `npm run crash`: one node, which gets SIGKILL at random moments under load. With a
// database server, most kills hit its connections instead, and the node must recover.
// Invariant: its ledger excuses nothing, not even a second signature on a certificate.
// Never here: power loss. The kernel keeps what a killed process has written; the tests of the
// database adapters show that commits are synced.

import { setTimeout as sleep } from 'node:timers/promises';
import { AkamuProcess } from '../rig/akamu-process.ts';
import { createDatabase, type NodeDatabase } from '../rig/databases.ts';
import { Prng } from '../rig/prng.ts';
import type { Testbed } from '../rig/testbed.ts';
import { holdsWithin, until } from '../rig/until.ts';
import { TransientError } from '../rig/verdict.ts';
import { Gate } from './gate.ts';
import { Ledger } from './ledger.ts';
import type { CrashOptions } from './options.ts';
import type { Report } from './report.ts';
import type { Round, Target } from './target.ts';

/** The time from a new certificate to the kill. */
const LIFE_MS = { low: 40, high: 600 } as const;
/** Sometimes the node is killed again, this long after its start. */
const START_MS = { low: 20, high: 400 } as const;
const KILLED_WHILE_STARTING_PERCENT = 25;
/** With a database server, this share of the kills still hits the process. */
const PROCESS_KILLED_PERCENT = 25;
/** Only catches a hang; the report shows how long recovery took. */
const RECOVERY_LIMIT_MS = 60_000;
const RECOVERY_LOG = /node: request processing failed.*node: recovered/s;

export class SingleNode implements Target {
  readonly baseUrl: string;
  readonly nodes: readonly AkamuProcess[];
  readonly gate: Gate = new Gate();
  readonly ledger: Ledger = new Ledger();
  readonly #akamu: AkamuProcess;
  readonly #database: NodeDatabase;
  readonly #kills: number;
  readonly #prng: Prng;
  readonly #report: Report;

  private constructor(
    akamu: AkamuProcess,
    database: NodeDatabase,
    options: CrashOptions,
    report: Report,
  ) {
    this.baseUrl = akamu.baseUrl;
    this.nodes = [akamu];
    this.#akamu = akamu;
    this.#database = database;
    this.#kills = options.kills;
    this.#prng = new Prng(options.seed);
    this.#report = report;
  }

  static async start(options: CrashOptions, testbed: Testbed, report: Report): Promise<SingleNode> {
    const { seed, kills, clients, database: kind } = options;
    report.row(
      'crash test',
      `--seed ${seed} --kills ${kills} --clients ${clients} --database ${kind}`,
    );
    const { directory, validation } = testbed;
    const database = await createDatabase(kind, directory);
    const akamu = await AkamuProcess.create({ directory, validation, databaseUrl: database.url });
    report.row('first start', `${Math.round(await akamu.start())} ms`);
    return new SingleNode(akamu, database, options, report);
  }

  async *rounds(): AsyncIterable<Round> {
    for (let kill = 1; kill <= this.#kills; kill++) {
      await this.#untilNewCertificate();
      await sleep(this.#prng.between(LIFE_MS.low, LIFE_MS.high));
      const isProcess = !this.#database.isServer || this.#prng.chance(PROCESS_KILLED_PERCENT);
      const fault = await (isProcess ? this.#killProcess() : this.#dropConnections());
      this.#report.count('faults', fault);
      yield {
        description: `${fault} (${kill} of ${this.#kills})`,
        everything: kill === this.#kills,
      };
    }
  }

  async checkDatabases(): Promise<void> {
    const damage = await this.#database.damage();
    this.ledger.check(damage === undefined, () => `the database is damaged: ${damage}`);
  }

  close(): Promise<void> {
    return this.#database.dispose();
  }

  /** Without this, a slow machine could kill the node each time before it has issued anything. */
  async #untilNewCertificate(): Promise<void> {
    const { certificates } = this.ledger;
    const before = certificates.size;
    const hasIssued = (): boolean => certificates.size > before;
    await holdsWithin(RECOVERY_LIMIT_MS, () => hasIssued() || !this.#akamu.isRunning);
    if (!hasIssued()) this.ledger.fail(new TransientError('the node issued no certificate'));
  }

  async #killProcess(): Promise<string> {
    const akamu = this.#akamu;
    await akamu.kill();
    const killsAgain = this.#prng.chance(KILLED_WHILE_STARTING_PERCENT);
    if (killsAgain) {
      akamu.launch();
      await sleep(this.#prng.between(START_MS.low, START_MS.high));
      await akamu.kill();
    }
    this.#report.time('recovery', await akamu.start());
    return killsAgain ? 'kill and kill while starting' : 'kill';
  }

  /** The outage can be too short to see at /readyz, so the log is the evidence of a recovery. */
  async #dropConnections(): Promise<string> {
    const akamu = this.#akamu;
    const startedMs = performance.now();
    const logOffset = akamu.log().length;
    const dropped = await this.#database.kill();
    this.ledger.check(dropped > 0, () => 'the node had no connection to its database');
    await until(
      async () => RECOVERY_LOG.test(akamu.log().slice(logOffset)) && akamu.isReady(),
      () => 'the node did not recover from the loss of its database connections',
      RECOVERY_LIMIT_MS,
    );
    this.#report.time('recovery', performance.now() - startedMs);
    return 'dropped connections';
  }
}
