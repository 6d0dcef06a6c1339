// One host of the CA, as its operator sees it: a directory, a server and the `akamu` command.
// Invariant: every command either succeeds, or is expected to be refused and changes nothing.

import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'smol-toml';
import { FakeHost } from '../rig/fake-host.ts';
import { ServerProcess } from '../rig/server-process.ts';
import { TransientError } from '../rig/verdict.ts';
import { type Certificate, readCertificate } from './certificate.ts';
import type { Administrator } from './model.ts';
import type { Setup } from './sequence.ts';
import { eventually, expect } from './violation.ts';

/** What all nodes of a CA share. Each has its own loopback address, so their ports are the same. */
export interface Installation {
  readonly directory: string;
  readonly program: string;
  readonly env: Readonly<Record<string, string>>;
  readonly ports: Readonly<Record<'acme' | 'admin' | 'gossip' | 'crl' | 'est', number>>;
  readonly durability: Setup['durability'];
  readonly administrator: Administrator;
  log(text: string): void;
  uniqueName(prefix: string): string;
}

export interface Outcome {
  readonly code: number | null;
  readonly stdout: string;
  /** Both streams, on one line. */
  readonly text: string;
}

interface CaSettings {
  id?: string;
  key_file?: string;
  next_key_files?: string[];
  [name: string]: unknown;
}

export interface Rule {
  denied_names?: string[];
  profile?: string | false;
}

export interface Settings {
  former_base_urls?: string[];
  ca: [CaSettings, ...CaSettings[]];
  policy: Rule & Partial<Record<'accounts' | 'bindings', Record<string, Rule>>>;
  profiles: { providers: { local: { type: string; profiles: Record<string, object> } } };
  tokens: Record<string, Record<string, unknown>>;
  gossip?: { peers?: string[]; [name: string]: unknown };
  [name: string]: unknown;
}

export const KEY_FILE = 'data/ca/key.pem';
export const CERT_FILE = 'data/ca/cert.pem';
export const ROOT_KEY_FILE = 'data/ca/root-key.pem';
/** These stand for the guide's files in /etc. */
export const KEY_PASSWORD_FILE = 'key-password';
export const PASSPHRASE_FILE = 'backup-passphrase';

const DATABASE_FILE = 'data/akamu.db';
/** Only catches a hang. */
const TIMEOUT_MS = 180_000;
const OPERATOR_FILE = /\.(?:pem|key|toml|backup|before-restore)$/;

export class Node extends ServerProcess {
  readonly name: string;
  readonly address: string;
  readonly origin: string;
  readonly gossipUrl: string;
  /** Each start gets a new host name, as does each command while the node is stopped. */
  usesContainers = false;
  /** Until this time, the host ran only rehearsals. */
  rehearsalEndMs = 0;
  readonly #host: FakeHost;
  readonly #adminUrl: string;
  readonly #site: Installation;

  constructor(site: Installation, name: string, address: string) {
    const adminUrl = `http://${address}:${site.ports.admin}`;
    const host = new FakeHost(join(site.directory, `${name}.json`), name);
    super({
      name,
      command: process.execPath,
      args: [...host.nodeArguments, site.program, 'serve'],
      env: site.env,
      cwd: join(site.directory, name),
      logFile: join(site.directory, `${name}.log`),
      readyUrl: `${adminUrl}/readyz`,
    });
    this.name = name;
    this.address = address;
    this.origin = `http://${address}:${site.ports.acme}`;
    this.gossipUrl = `http://${address}:${site.ports.gossip}`;
    this.#adminUrl = adminUrl;
    this.#site = site;
    this.#host = host;
    mkdirSync(this.path('.'));
  }

  path(file: string): string {
    return join(this.#site.directory, this.name, file);
  }

  get settings(): Settings {
    return parse(readFileSync(this.path('akamu.toml'), 'utf8')) as unknown as Settings;
  }

  set settings(settings: Settings) {
    writeFileSync(this.path('akamu.toml'), stringify(settings), { mode: 0o600 });
  }

  /** Of the default CA. */
  get caId(): string {
    return this.settings.ca[0].id ?? 'default';
  }

  configureCa(changes: CaSettings): void {
    const { settings } = this;
    const [first, ...others] = settings.ca;
    this.settings = { ...settings, ca: [{ ...first, ...changes }, ...others] };
  }

  configureGossip(changes: Settings['gossip']): void {
    const { settings } = this;
    const own = { node_name: this.name, interval_secs: 1, durability: this.#site.durability };
    const gossip = { ...settings.gossip, ...own, ...changes };
    this.settings = { ...settings, gossip, debug: { unlimited_starts: true } };
  }

  /** Adapts a config file that was written for the host at `oldAddress`. */
  replaceAddress(oldAddress: string): void {
    let text = JSON.stringify(this.settings);
    for (const port of Object.values(this.#site.ports)) {
      text = text.replaceAll(`${oldAddress}:${port}`, `${this.address}:${port}`);
    }
    this.settings = JSON.parse(text);
  }

  changeHostname(): void {
    const hostname = this.#site.uniqueName(`${this.name}-`);
    this.#site.log(`${this.name}$ hostname ${hostname}`);
    this.#host.configure({ hostname });
  }

  /** From its next start, it cannot call its peers. Those that know its address can still call it. */
  setIsolated(isIsolated: boolean): void {
    this.#host.configure({ blockedPorts: isIsolated ? [this.#site.ports.gossip] : [] });
  }

  deleteDatabase(): void {
    rmSync(this.path(DATABASE_FILE));
  }

  override launch(): void {
    if (this.usesContainers) this.changeHostname();
    super.launch();
  }

  /** Does not wait until it is ready. */
  async startListening(): Promise<void> {
    await this.start(`${this.#adminUrl}/healthz`);
  }

  async restart(): Promise<void> {
    await this.stop();
    await this.start();
  }

  /** The host is lost, with its disk. */
  async destroy(): Promise<void> {
    await this.kill();
    // The server's child processes outlive it for a moment, and may still change the database's files.
    await eventually(async () => {
      rmSync(this.path('.'), { recursive: true, force: true, maxRetries: 5 });
      expect(!existsSync(this.path('.')), "the host's directory can be deleted", this.name);
    });
  }

  /** Fetches a public URL or path from this node, as if a load balancer or proxy had chosen it. */
  async get(url: string): Promise<{ readonly status: number; readonly body: Buffer }> {
    const { port, pathname } = new URL(url, this.origin);
    const { crl } = this.#site.ports;
    const origin = port === `${crl}` ? `http://${this.address}:${crl}` : this.origin;
    const response = await request(origin + pathname).catch((error) => {
      if (origin === this.origin || error.cause?.code !== 'ECONNREFUSED') throw error;
      // What a proxy says of a closed port.
      return new Response(null, { status: 502 });
    });
    return { status: response.status, body: Buffer.from(await response.arrayBuffer()) };
  }

  async issuer(): Promise<Certificate> {
    return readCertificate((await this.get('/ca/chain')).body);
  }

  async root(): Promise<Certificate> {
    return readCertificate((await this.get('/ca/root')).body);
  }

  /** Reads from the admin API, which costs far less than a command. */
  admin(path: string, token: string = this.#site.administrator.token): Promise<Response> {
    return request(this.#adminUrl + path, { authorization: `Bearer ${token}` });
  }

  /** Runs `akamu LINE` in the node's directory. */
  attempt(line: string): Promise<Outcome> {
    const { program, env } = this.#site;
    if (this.usesContainers && !this.isRunning) this.changeHostname();
    const words = [...this.#host.nodeArguments, program, ...line.split(' ').filter(Boolean)];
    const options = { cwd: this.path('.'), env: { ...process.env, ...env }, timeout: TIMEOUT_MS };
    return new Promise((resolve) => {
      const child = execFile(process.execPath, words, options, (_, stdout, stderr) => {
        this.#site.log(`${this.name}$ akamu ${line}\n${stdout}${stderr}`);
        resolve({ code: child.exitCode, stdout, text: (stdout + stderr).replace(/\s+/g, ' ') });
      });
    });
  }

  async run(line: string): Promise<Outcome> {
    const outcome = await this.attempt(line);
    expect(outcome.code === 0, 'the command succeeds', `akamu ${line}\n${outcome.text}`);
    return outcome;
  }

  /** The caller goes on to follow the advice. */
  refuse(line: string, advice: RegExp): Promise<void> {
    return this.#withoutChange(async () => {
      const { code, text } = await this.attempt(line);
      expect(code === 1 || code === 2, 'the command is refused', `akamu ${line}\n${text}`);
      expect(advice.test(text), `the refusal matches ${advice}`, text);
    });
  }

  dryRun(line: string): Promise<void> {
    return this.#withoutChange(() => this.run(`${line} --dry-run`));
  }

  async #withoutChange(action: () => Promise<unknown>): Promise<void> {
    const before = await this.#snapshot();
    await action();
    const after = await this.#snapshot();
    const names = [...new Set([...before.keys(), ...after.keys()])];
    const changed = names.filter((name) => before.get(name) !== after.get(name));
    expect(changed.length === 0, 'the command changes nothing', `changed: ${changed.join(', ')}`);
  }

  async #snapshot(): Promise<ReadonlyMap<string, string>> {
    const { directory } = this.#site;
    const state = new Map<string, string>();
    for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
      const file = join(directory, name);
      const isIdleDatabase = !this.isRunning && file === this.path(DATABASE_FILE);
      if (isIdleDatabase || OPERATOR_FILE.test(name))
        state.set(name, hash('sha256', readFileSync(file)));
    }
    if (!this.isRunning) return state;
    // A node that has just started may still have to store records for its files.
    await (await this.admin(`/admin/ca/${this.caId}/state`)).text();
    for (const path of [`/admin/ca/${this.caId}/files`, '/admin/changes']) {
      state.set(path, await (await this.admin(path)).text());
    }
    return state;
  }
}

/** A connection that is kept alive would break when the node restarts. */
export function request(url: string, headers: Record<string, string> = {}): Promise<Response> {
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  return fetch(url, { headers: { ...headers, connection: 'close' }, signal }).catch((error) => {
    throw signal.aborted ? new TransientError(`no response from ${url}`) : error;
  });
}
