// A host whose node can be stopped, edited and started again. The commands read the same config
// file, CA files and database as the node.

import { randomBytes } from 'node:crypto';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OpenedCa } from '../../../ca/ca.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';
import type { Context } from '../../../cli/command.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import type { Config } from '../../../config/config.ts';
import { configOf, configText } from '../../../testing/installation.ts';
import type { Member } from '../../../testing/member.ts';
import { type Start, withMembers } from '../../../testing/members.ts';
import { plainConfig } from '../plain-config.ts';

export function withHost(use: (host: Host) => Promise<void>): Promise<void> {
  return withMembers((start, _, directory) => use(new Host(start, directory)));
}

export class Host {
  /** TOML that continues the default CA's section. */
  settings = '';
  /** Takes the place of the default CA's `key_file`, for the commands only. */
  keyFile: string | undefined;
  readonly #start: Start;
  readonly #directory: string;
  #node: Member | undefined;
  #isStopped = false;

  constructor(start: Start, directory: string) {
    this.#start = start;
    this.#directory = directory;
  }

  get node(): Member {
    return this.#node!;
  }

  get config(): Config {
    return configOf(this.#directory, this.settings);
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  async start(): Promise<Member> {
    this.#node = await this.#start('a', { settings: this.settings });
    this.#isStopped = false;
    await this.#node.caWatch.refresh();
    return this.#node;
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.node.close();
  }

  /** Starts and stops the node. Returns its default CA. */
  async startOnce(): Promise<OpenedCa> {
    const { authority, authorities } = await this.start();
    await this.stop();
    return authorities.get(authority.id)!;
  }

  /** Runs `akamu LINE`. Returns the exit code and all output, on one line. */
  async run(line: string, context: Partial<Context> = {}): Promise<string> {
    const file = this.path('akamu.toml');
    // Another test may get the port of a stopped node.
    const admin = this.#isStopped
      ? `unix:${this.path('none.sock')}`
      : `127.0.0.1:${this.node.port}`;
    const sections = [
      `[server]\ncluster_secret_file = "${this.path('a/cluster-secret.pem')}"`,
      `[admin]\nlisten_addr = "${admin}"`,
      `[database]\nurl = "sqlite://${this.path('a.db')}"`,
    ];
    const keyFile = this.path('ca/key.pem');
    const text = configText(this.#directory, this.settings, sections.join('\n'));
    writeFileSync(
      file,
      `listen_addr = "127.0.0.1:8443"\n${text.replace(keyFile, this.keyFile ?? keyFile)}`,
    );
    const { code, out, err } = await runCommand([...line.split(' '), '--config', file], context);
    return `${code} ${err}${out}`.replace(/\s+/g, ' ');
  }

  /** The first arguments of the functions in server/ca/testing/ceremony.ts. */
  ceremony(nowMs: number = Date.now()) {
    const { config } = this;
    return [plainConfig(config, config.ca.at(-1)!), { nowMs, random: randomBytes }] as const;
  }

  /** Overwrites the default CA's files with a new intermediate under the same root. */
  replaceFiles(): OpenedCa {
    for (const name of ['ca/key.pem', 'ca/cert.pem']) rmSync(this.path(name));
    return openCa(...this.ceremony());
  }
}
