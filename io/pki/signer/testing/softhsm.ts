// A private SoftHSM token for a test, which this process and its children use.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Where Debian, Fedora and Homebrew install the module. */
const MODULE = [
  '/usr/lib/softhsm/libsofthsm2.so',
  '/usr/lib64/pkcs11/libsofthsm2.so',
  '/opt/homebrew/lib/softhsm/libsofthsm2.so',
].find(existsSync);

const SIGN_ONLY_SOURCE = './sign-only-module.cc';

/** Why tests have to be skipped on this machine, if so. */
export const NO_SOFTHSM: string | undefined =
  MODULE === undefined ? 'SoftHSM is not installed (Debian: softhsm2)' : missing('pkcs11-tool');
export const NO_SIGN_ONLY: string | undefined =
  NO_SOFTHSM ?? (process.platform === 'linux' ? missing('g++') : 'needs Linux');
export const PIN = '271828';

/** Names the programs and files that this machine lacks; undefined if it has them all. */
export function missing(...names: readonly string[]): string | undefined {
  const path = (process.env['PATH'] ?? '').split(delimiter);
  const absent = names.filter((name) => !path.some((each) => existsSync(resolve(each, name))));
  return absent.length === 0
    ? undefined
    : `not installed: ${absent.join(', ')}; see .ci/stages/packages`;
}

export class SoftToken {
  readonly pinFile: string;
  readonly #folder: string;

  constructor(directory: string) {
    this.#folder = join(directory, 'tokens');
    this.pinFile = join(directory, 'pin');
    mkdirSync(this.#folder, { recursive: true });
    writeFileSync(this.pinFile, `${PIN}\n`, { mode: 0o600 });
    const config = join(directory, 'softhsm2.conf');
    writeFileSync(config, `directories.tokendir = ${this.#folder}\nlog.level = ERROR\n`);
    process.env['SOFTHSM2_CONF'] = config;
    this.#run('--init-token', '--free', '--label', 'test', '--so-pin', '314159');
  }

  uri(object: string, pinFile: string = this.pinFile): string {
    return `pkcs11:token=test;object=${object}?module-path=${MODULE}&pin-source=${pinFile}`;
  }

  /** The same token, behind sign-only-module.cc. */
  signOnlyUri(object: string): string {
    const module = `${this.#folder}.so`;
    if (!existsSync(module)) {
      const source = fileURLToPath(new URL(SIGN_ONLY_SOURCE, import.meta.url));
      execFileSync('g++', [
        '-shared',
        '-fPIC',
        `-DSOFTHSM="${MODULE}"`,
        '-o',
        module,
        source,
        '-ldl',
      ]);
    }
    return this.uri(object).replace(MODULE!, module);
  }

  /** Runs OpenSC's pkcs11-tool. */
  tool(words: string): string {
    const args = ['--module', MODULE!, '--login', '--pin', PIN, ...words.split(' ')];
    return execFileSync('pkcs11-tool', args, { stdio: 'pipe', encoding: 'utf8' });
  }

  generate(object: string, id: string, typeAndFlags = 'EC:prime256v1'): void {
    this.tool(`--keypairgen --label ${object} --id ${id} --key-type ${typeAndFlags}`);
  }

  /** Imports a key with SoftHSM's own tool. */
  put(object: string, keyFile: string): void {
    const id = Buffer.from(object).toString('hex');
    this.#run('--import', keyFile, '--token', 'test', '--label', object, '--id', id);
  }

  unplug(): void {
    renameSync(this.#folder, `${this.#folder}.unplugged`);
    mkdirSync(this.#folder);
  }

  plugIn(): void {
    renameSync(`${this.#folder}.unplugged`, this.#folder);
  }

  #run(...words: readonly string[]): void {
    execFileSync('softhsm2-util', [...words, '--pin', PIN], { stdio: 'pipe' });
  }
}
