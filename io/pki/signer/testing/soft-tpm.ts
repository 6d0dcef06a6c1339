// A tpm2-pkcs11 token on a software TPM, with a private D-Bus and resource manager.
// Invariant: the environment names that TPM everywhere, so a test never reaches the machine's own.

import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { machine } from 'node:os';
import { join } from 'node:path';
import { freeStablePorts } from '../../../../tools/rig/ports.ts';
import { until } from '../../../../tools/rig/until.ts';
import { missing, PIN } from './softhsm.ts';

const LIBRARIES = `/usr/lib/${machine()}-linux-gnu`;
const MODULE = `${LIBRARIES}/libtpm2_pkcs11.so.1`;
const TCTI = 'tabrmd:bus_type=session';

/** Why the TPM cannot run here, if so. */
export const NO_TPM: string | undefined = missing(
  ...['swtpm', 'tpm2-abrmd', 'tpm2_getcap', 'dbus-daemon', 'pkcs11-tool'],
  MODULE,
  `${LIBRARIES}/libtss2-tcti-tabrmd.so.0`,
);

export class SoftTpm {
  readonly pinFile: string;
  readonly #directory: string;
  readonly #daemons: ChildProcess[] = [];
  readonly #exits: Promise<unknown>[] = [];

  constructor(directory: string) {
    this.#directory = directory;
    this.pinFile = join(directory, 'pin');
  }

  async start(): Promise<void> {
    const directory = this.#directory;
    const bus = join(directory, 'bus');
    const pidFile = join(directory, 'swtpm.pid');
    mkdirSync(directory);
    writeFileSync(this.pinFile, PIN);
    Object.assign(process.env, {
      DBUS_SESSION_BUS_ADDRESS: `unix:path=${bus}`,
      TPM2TOOLS_TCTI: TCTI,
      TPM2_PKCS11_TCTI: TCTI,
      TPM2_PKCS11_STORE: directory,
      TPM2_PKCS11_BACKEND: 'esysdb',
      TSS2_FAPICONF: join(directory, 'no-fapi.json'),
    });
    // The control port has to follow the command port.
    const ports = await freeStablePorts(8);
    const port = ports.find((each) => ports.includes(each + 1))!;
    this.#spawn('swtpm', [
      ...['socket', '--tpm2', '--tpmstate', `dir=${directory}`, '--pid', `file=${pidFile}`],
      ...['--server', `type=tcp,port=${port}`, '--ctrl', `type=tcp,port=${port + 1}`],
      ...['--flags', 'not-need-init,startup-clear'],
    ]);
    this.#spawn('dbus-daemon', ['--session', '--nofork', `--address=unix:path=${bus}`]);
    await until(
      () => [bus, pidFile].every(existsSync),
      () => 'swtpm or D-Bus did not start',
    );
    this.#spawn('tpm2-abrmd', [
      '--session',
      '--allow-root',
      `--tcti=swtpm:host=127.0.0.1,port=${port}`,
    ]);
    await until(
      () => this.failedLogins() === 0,
      () => 'tpm2-abrmd did not start',
    );
    for (const words of [
      '--slot-index 0 --init-token --label test',
      `--token-label test --login --init-pin --new-pin ${PIN}`,
    ]) {
      const args = ['--module', MODULE, '--so-pin', '314159', ...words.split(' ')];
      execFileSync('pkcs11-tool', args, { stdio: 'pipe' });
    }
  }

  uri(object: string): string {
    return `pkcs11:token=test;object=${object}?module-path=${MODULE}&pin-source=${this.pinFile}`;
  }

  /** The TPM locks at three. NaN if it does not answer. */
  failedLogins(): number {
    const { stdout } = spawnSync('tpm2_getcap', ['properties-variable'], { encoding: 'utf8' });
    return Number(/LOCKOUT_COUNTER: (\w+)/.exec(stdout)?.[1]);
  }

  async stop(): Promise<void> {
    for (const daemon of this.#daemons) daemon.kill('SIGKILL');
    await Promise.all(this.#exits);
  }

  #spawn(program: string, args: readonly string[]): void {
    const daemon = spawn(program, args, { stdio: 'ignore' });
    this.#daemons.push(daemon);
    this.#exits.push(once(daemon, 'exit'));
  }
}
