// A server within the test's process that, unlike a `Member`, runs from a real config file.

import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { processSampler } from '../../../../io/process-sampler.ts';
import { textLog } from '../../../../io/testing/logs.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings, NODE_STOPS } from '../../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { configAt } from '../../../cli/testing/node-directory.ts';
import { renderErrors } from '../../../config/error.ts';
import type { Check } from '../../../health/check.ts';
import type { Listeners } from '../../../http/listeners.ts';
import type { ServerNode } from '../../../serve/node.ts';
import { Server } from '../../../serve/server.ts';
import { loadConfig } from '../../../testing/config.ts';
import type { Validator } from '../../acme/validate/validator.ts';
import { isAbsent } from '../../ca/existing.ts';

const sampleProcess = processSampler();
const running = new Map<FileNode, Server>();

export class FileNode {
  readonly directory: string = tempDir();
  readonly file: string = join(this.directory, 'akamu.toml');
  readonly data: string = join(this.directory, 'data');
  readonly lines: string[] = [];
  /** In place of the features' own. */
  checks: readonly Check[] | undefined;
  /** In place of validation over the network. */
  validator: Validator | undefined;
  /** The IDs of the CAs that it has had, and so never creates again. */
  readonly #hadCas = new Set<string>();

  /** `gossip` continues that section, which is the last. */
  static async create(gossip = '', databaseUrl?: string): Promise<FileNode> {
    const node = new FileNode();
    const text = `# Our CA.
listen_addr = "127.0.0.1:${await freeStablePort()}"
base_url = "https://acme.test"
[admin]
listen_addr = "127.0.0.1:${await freeStablePort()}"
[database]
url = "${databaseUrl ?? `sqlite://${node.data}/akamu.db`}"
[[ca]]
is_default = true
key_file = "${node.data}/ca/key.pem"
cert_file = "${node.data}/ca/cert.pem"
[gossip]
discovery = true
interval_secs = 1
${gossip}\n`;
    writeFileSync(node.file, text, { mode: 0o600 });
    return node;
  }

  static async stopAll(): Promise<void> {
    await Promise.all([...running.keys()].map((node) => node.stop()));
  }

  get url(): string {
    return `http://${configAt(this.file).admin.listenAddr}`;
  }

  get text(): string {
    return readFileSync(this.file, 'utf8');
  }

  get server(): ServerNode {
    return running.get(this)!.node;
  }

  get listeners(): Listeners {
    return running.get(this)!.listeners.servers;
  }

  edit(change: (text: string) => string): void {
    writeFileSync(this.file, change(this.text));
  }

  copyKeys({ data }: FileNode): void {
    for (const name of ['key', 'cert', 'root', 'cluster-secret']) {
      cpSync(join(data, `ca/${name}.pem`), join(this.data, `ca/${name}.pem`));
    }
  }

  /** Starts a node that joins this one. */
  async addPeer(): Promise<FileNode> {
    const node = await FileNode.create(`existing_cluster = true\npeers = ["${this.url}"]`);
    node.copyKeys(this);
    return node.start();
  }

  run(...args: readonly string[]): Promise<CommandRun> {
    return runCommand([...args, '--config', this.file]);
  }

  /** First creates each CA that is new in its config file, as its operator would. */
  async launch(): Promise<void> {
    const write = (line: string) => this.lines.push(line);
    allowWarnings('listen_addr accepts only local connections', 'this node is new');
    const loaded = loadConfig(this.file);
    if (!loaded.ok) throw new Error(renderErrors(loaded.errors));
    for (const ca of loaded.config.ca.filter(({ id }) => !this.#hadCas.has(id))) {
      // If the command refuses, the start fails.
      if (isAbsent(ca)) await this.run('ca', 'create', '--ca', ca.id);
      if (!isAbsent(ca)) this.#hadCas.add(ca.id);
    }
    const server = await Server.open({
      loaded,
      readConfig: () => loadConfig(this.file),
      log: textLog(write),
      sampleProcess,
      ...(this.validator && { validator: this.validator }),
      ...(this.checks && { checks: this.checks }),
    });
    running.set(this, server);
    await server.start();
  }

  async start(): Promise<this> {
    await this.launch();
    await this.ready();
    return this;
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  ready(): Promise<void> {
    return this.until('be ready', () => this.server.engine.unreadyReason === undefined);
  }

  async until(goal: string, isReached: () => boolean | Promise<boolean>): Promise<void> {
    await until(isReached, () => `the node must ${goal}:\n${this.lines.join('')}`);
  }

  async stop(): Promise<void> {
    allowWarnings(...NODE_STOPS);
    await running.get(this)?.close();
    running.delete(this);
  }

  async loseVolume(): Promise<void> {
    await this.stop();
    rmSync(this.data, { recursive: true });
  }
}
