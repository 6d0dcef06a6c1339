// `akamu serve` as a child process, with its configuration and all its files in one directory.
// Never here: imports from the product. Tests reach it as operators and clients do.

import { execFile, execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { findPackageJSON } from 'node:module';
import { basename, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parse, stringify } from 'smol-toml';
import { getText } from './connection.ts';
import { freeStablePort, freeStablePorts } from './ports.ts';
import { ServerProcess } from './server-process.ts';
import type { ShiftedClock } from './shifted-clock.ts';
import type { TlsIdentity } from './tls-identity.ts';

/** Settings by their TOML names. */
type Section = Readonly<Record<string, boolean | number | string | readonly string[]>>;

/** Where the server resolves names and validates challenges. */
export interface Validation {
  readonly dnsAddress: string;
  readonly httpPort: number;
  readonly tlsAlpnPort: number;
}

export interface AkamuOptions {
  /** Created if it is missing. */
  readonly directory: string;
  readonly validation: Validation;
  readonly validationRetrySecs?: number;
  /** The ACME listener's certificate, or false for plain HTTP. Default: one from the server's CA. */
  readonly tls?: TlsIdentity | false;
  /** Default: a free port. */
  readonly listen?: string;
  /** Default: the server's own address. */
  readonly baseUrl?: string | undefined;
  /** The certificate that clients must trust at `baseUrl`. Default: the CA's root. */
  readonly trustFile?: string;
  readonly caKeyType?: string;
  readonly validityDays?: number;
  /** Further settings of the first `[[ca]]`. */
  readonly ca?: Section;
  /** Arguments for Node.js, at every start. */
  readonly nodeArguments?: readonly string[];
  /** A clock that the server and its commands follow. */
  readonly clock?: ShiftedClock;
  /** Further environment variables of the server. */
  readonly environment?: Readonly<Record<string, string>>;
  /** A directory of CA files to copy. */
  readonly caFrom?: string | undefined;
  /** Requires external account binding. Maps key identifiers to HMAC keys in base64url. */
  readonly eabKeys?: Readonly<Record<string, string>>;
  /** Where to record the core's inputs and effects. */
  readonly recordDir?: string;
  /** Default: an SQLite file in the directory. */
  readonly databaseUrl?: string | undefined;
  /** Also serves CRLs and CA certificates on this port, without TLS. */
  readonly plainPort?: number;
  /** The address for `plainPort`, so that nodes can share the port. Default: 127.0.0.1. */
  readonly plainHost?: string;
  readonly ocspUrl?: string;
  /** Serves EST on a free port. */
  readonly hasEst?: boolean;
  /** The entry point of another build. */
  readonly program?: string | undefined;
  /** A cluster node keeps serving for a while after SIGTERM, as in production. Default: no. */
  readonly hasShutdownDelay?: boolean;
  /** A cluster node waits if it has started too often, as in production. Default: no. */
  readonly hasStartBudget?: boolean;
  /** Makes the server a cluster node. */
  readonly gossip?: Section;
  readonly server?: Section;
  /** TOML sections to append. */
  readonly more?: string;
}

/** The program `akamu`: its bundle, but its sources for coverage, since c8 cannot tell which lines of a bundle ran. */
export const ENTRY_POINT: string = fileURLToPath(
  process.env['NODE_V8_COVERAGE']
    ? new URL('../../server/program.ts', import.meta.url)
    : new URL('../../dist/server/main.js', import.meta.url),
);

export class AkamuProcess extends ServerProcess {
  readonly directory: string;
  /** The node's own ACME listener, whatever `baseUrl` points to. */
  readonly origin: string;
  readonly baseUrl: string;
  readonly directoryUrl: string;
  readonly adminUrl: string;
  /** Only with `hasEst`. */
  readonly estPort: number | undefined;
  readonly configFile: string;
  readonly databaseFile: string;
  readonly caDirectory: string;
  readonly rootFile: string;
  readonly issuerFile: string;
  readonly trustFile: string;
  #options: AkamuOptions;
  /** The IDs of the CAs that it has had, and so never creates again. */
  readonly #hadCas = new Set<string>();

  private constructor(options: AkamuOptions, port: number, adminPort: number, estPort?: number) {
    const { directory, tls } = options;
    const adminUrl = `http://127.0.0.1:${adminPort}`;
    const configFile = join(directory, 'akamu.toml');
    super({
      name: basename(directory),
      command: process.execPath,
      args: ['serve', '--config', configFile],
      env: options.environment ?? {},
      cwd: directory,
      logFile: join(directory, 'akamu.log'),
      readyUrl: `${adminUrl}/readyz`,
    });
    this.directory = directory;
    this.origin = `${tls === false ? 'http' : 'https'}://127.0.0.1:${port}`;
    this.baseUrl =
      options.baseUrl ?? (tls === undefined ? `https://localhost:${port}` : this.origin);
    this.directoryUrl = `${this.baseUrl}/acme/directory`;
    this.adminUrl = adminUrl;
    this.estPort = estPort;
    this.configFile = configFile;
    this.databaseFile = join(directory, 'akamu.db');
    this.caDirectory = join(directory, 'ca');
    this.rootFile = join(this.caDirectory, 'root.pem');
    this.issuerFile = join(this.caDirectory, 'cert.pem');
    this.trustFile = options.trustFile ?? this.rootFile;
    this.#options = options;
  }

  /** Chooses ports and writes the files, but does not start the server. */
  static async create(options: AkamuOptions): Promise<AkamuProcess> {
    const [port = 0, adminPort = 0] = await freeStablePorts(2);
    const estPort = options.hasEst ? await freeStablePort() : undefined;
    const akamu = new AkamuProcess(options, port, adminPort, estPort);
    mkdirSync(options.directory, { recursive: true });
    if (options.caFrom !== undefined) akamu.copyCa(options.caFrom);
    akamu.#configure({});
    return akamu;
  }

  get hasPeers(): boolean {
    return this.#options.gossip !== undefined;
  }

  /** The time on the server's clock. */
  get nowMs(): number {
    return this.#options.clock?.nowMs ?? Date.now();
  }

  /** Without a listener of its own, gossip uses the admin port. */
  get gossipUrl(): string {
    const address = this.#options.gossip?.['listen_addr'];
    return address === undefined ? this.adminUrl : `http://${address}`;
  }

  /** Copies CA files as an operator does for a new node, without the log votes and the journal. */
  copyCa(from: string): void {
    const filter = (file: string): boolean =>
      !/^(?:log-votes|marker-|journal-)/.test(basename(file));
    cpSync(from, this.caDirectory, { recursive: true, filter });
  }

  /** Changes settings of `[gossip]` for the next start. */
  setGossip(settings: Section): this {
    this.#configure({ gossip: { ...this.#options.gossip, ...settings } });
    return this;
  }

  /** Changes settings of `[server]` for the next start or reload. */
  setServer(settings: Section): this {
    this.#configure({ server: { ...this.#options.server, ...settings } });
    return this;
  }

  /** From the next start on, the node talks directly to the others among these. */
  setPeers(nodes: readonly AkamuProcess[]): this {
    const peers = nodes.filter((node) => node !== this).map(({ gossipUrl }) => gossipUrl);
    return this.setGossip({ peers, advertise_url: this.gossipUrl });
  }

  /** From the next start on, the server runs this build. */
  upgrade(): void {
    this.#configure({ program: undefined });
  }

  /** Runs `akamu ca create` for each new CA that has no certificate. A launch does so itself. */
  createCas(): void {
    const { clock, environment } = this.#options;
    const { ca } = parse(readFileSync(this.configFile, 'utf8')) as { ca: Record<string, string>[] };
    for (const { id, cert_file: certFile } of ca) {
      if (this.#hadCas.has(id!)) continue;
      this.#hadCas.add(id!);
      if (existsSync(resolve(this.directory, certFile!))) continue;
      const args = [ENTRY_POINT, 'ca', 'create', '--ca', id!, '--config', this.configFile];
      execFileSync(process.execPath, [...(clock?.nodeArguments ?? []), ...args], {
        cwd: this.directory,
        env: { ...process.env, ...environment },
        stdio: 'pipe',
      });
    }
  }

  override launch(nodeArguments: readonly string[] = this.#options.nodeArguments ?? []): void {
    const { program = ENTRY_POINT, clock } = this.#options;
    // Release 0.10 has no version.txt and no `ca create`, and creates its CAs at the first start.
    if (program === ENTRY_POINT || existsSync(join(program, '../version.txt'))) this.createCas();
    const { flags, environment } = memoryLimitsOf(program);
    const profiling = profilingFlags(basename(this.directory));
    const all = [...flags, ...(clock?.nodeArguments ?? []), ...nodeArguments, ...profiling];
    super.launch([...all, program], environment);
  }

  /** Starts the server and waits until it listens. A cluster node gets ready only after a sync. */
  startListening(): Promise<number> {
    return this.start(`${this.adminUrl}/healthz`);
  }

  /** Runs an `akamu` command for this server, and returns all its output, even if it fails. */
  command(...args: readonly string[]): Promise<string> {
    const { program = ENTRY_POINT, nodeArguments = [], clock } = this.#options;
    const flags = [...(clock?.nodeArguments ?? []), ...nodeArguments];
    const all = [...flags, program, ...args, '--config', this.configFile];
    return new Promise((done) => {
      execFile(process.execPath, all, (_, out, err) => done(out + err));
    });
  }

  /** How many nonces it has rejected since its start, or 0 if it is not running. */
  async badNonces(): Promise<number> {
    const metrics = (await getText(`${this.adminUrl}/metrics`)) ?? '';
    return Number(/^akamu_acme_problems_total\{type="badNonce"\} (\d+)/m.exec(metrics)?.[1] ?? 0);
  }

  /** Why it is not ready, or undefined if it is. */
  async unreadiness(): Promise<string | undefined> {
    const reply = await fetch(`${this.adminUrl}/readyz`).catch(() => undefined);
    if (reply === undefined) return 'no answer';
    return reply.ok ? undefined : reply.text();
  }

  #configure(changes: Partial<AkamuOptions>): void {
    this.#options = { ...this.#options, ...changes };
    const { more = '' } = this.#options;
    writeFileSync(this.configFile, `${stringify(settings(this, this.#options))}\n${more}`);
  }
}

/** Undefined values are left out of the file. */
function settings(akamu: AkamuProcess, options: AkamuOptions): object {
  const { validation, tls, gossip, eabKeys, plainPort, plainHost = '127.0.0.1' } = options;
  return {
    listen_addr: options.listen ?? new URL(akamu.origin).host,
    base_url: akamu.baseUrl,
    ca_listen_addr: plainPort && `${plainHost}:${plainPort}`,
    est_listen_addr: akamu.estPort && `127.0.0.1:${akamu.estPort}`,
    database: { url: options.databaseUrl ?? `sqlite://${akamu.databaseFile}` },
    ca: [
      {
        id: 'default',
        key_file: join(akamu.caDirectory, 'key.pem'),
        cert_file: akamu.issuerFile,
        key_type: options.caKeyType ?? 'ec:P-256',
        validity_days: options.validityDays,
        ocsp_url: options.ocspUrl,
        ...options.ca,
      },
    ],
    admin: { listen_addr: new URL(akamu.adminUrl).host },
    tls: {
      enabled: tls !== false,
      ...(tls && { cert_file: tls.certificateFile, key_file: tls.keyFile }),
    },
    server: {
      dns_resolver_addr: validation.dnsAddress,
      http_validation_port: validation.httpPort,
      tls_alpn_validation_port: validation.tlsAlpnPort,
      http_validation_allow_private_ips: true,
      validation_retry_secs: options.validationRetrySecs,
      shutdown_delay_secs: options.hasShutdownDelay ? undefined : 0,
      external_account_required: eabKeys !== undefined,
      eab_keys: eabKeys,
      ...options.server,
    },
    gossip,
    debug: {
      record_dir: options.recordDir,
      unlimited_starts: gossip !== undefined && !options.hasStartBudget,
    },
  };
}

/** The heap limit of a build's `npm start`, and the limit on memory pools in its unit, if it has one. */
export function memoryLimitsOf(program: string): {
  readonly flags: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
} {
  const manifest = findPackageJSON(pathToFileURL(program))!;
  const { start } = JSON.parse(readFileSync(manifest, 'utf8')).scripts;
  const unitFile = join(manifest, '../deploy/akamu.service');
  const unit = existsSync(unitFile) ? readFileSync(unitFile, 'utf8') : '';
  const [, arenas] = /MALLOC_ARENA_MAX=(\d+)/.exec(unit) ?? [];
  const flags = /--max-semi-space-size=\d+/.exec(start) ?? [];
  return { flags, environment: arenas ? { MALLOC_ARENA_MAX: arenas } : {} };
}

/** Node.js flags by the name of a node's directory: AKAMU_BENCH_NODE_FLAGS="joiner=--cpu-prof". */
function profilingFlags(name: string): readonly string[] {
  const flags = (process.env['AKAMU_BENCH_NODE_FLAGS'] ?? '').split(';');
  const own = flags.find((text) => text.startsWith(`${name}=`));
  if (own === undefined) return [];
  // The node's own working directory is deleted after the run.
  return [`--diagnostic-dir=${process.cwd()}`, ...own.slice(name.length + 1).split(' ')];
}
