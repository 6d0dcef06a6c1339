// A CA under a root that `openssl ca` runs, with nodes in this process.

import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { OpensslPki } from '../../../../tools/rig/openssl-pki.ts';
import type { Context } from '../../../cli/command.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { configText } from '../../../testing/installation.ts';
import type { Member, MemberOptions } from '../../../testing/member.ts';
import { type Start, withMembers } from '../../../testing/members.ts';

interface CrlOptions {
  /** Default: the root. */
  readonly by?: string;
  /** In hex. Without it or extensions, the CRL has version 1. */
  readonly number?: string;
  /** More options of `openssl ca -gencrl`. */
  readonly flags?: string;
}

export const REVOKED_MS: number = Date.UTC(2024, 0, 2, 3, 4, 5);
export const EXPIRED = '-crl_lastupdate 20240201000000Z -crl_nextupdate 20240301000000Z';
/** The serial number of the issuing certificate. */
export const OWN_SERIAL = '77';

const scope = (name: string, line: string): string =>
  `[${name}]\nissuingDistributionPoint = critical,@${name}_scope\n[${name}_scope]\n${line}\n`;
/** For `-crlexts`. */
const SECTIONS = [
  '[delta]\n2.5.29.27 = critical,ASN1:INTEGER:1\n',
  '[unknown]\n1.3.6.1.4.1.32473.9 = critical,DER:05:00\n',
  scope('users', 'onlyuser = TRUE'),
  scope('reasons', 'onlysomereasons = keyCompromise'),
  scope('indirect', 'indirectCRL = TRUE'),
  scope('elsewhere', 'fullname = URI:http://pki.test/other.crl'),
  scope('ours', 'fullname = URI:http://pki.test/root.crl\nonlyCA = TRUE'),
].join('');

export class OldRoot {
  readonly pki: OpensslPki;
  /** More lines for the config file. */
  settings = '';
  readonly #start: Start;
  #node: Member | undefined;

  /** `parent`: an intermediate to put between the root and the issuing CA. */
  constructor(directory: string, start: Start, parent?: string) {
    this.#start = start;
    this.pki = new OpensslPki(directory);
    const root = this.pki.certify('root', { days: 9000 });
    const between = parent ? this.pki.certify(parent, { by: 'root', days: 8000 }) : '';
    const issuing = this.pki.certify('issuing', {
      by: parent ?? 'root',
      serial: `0x${OWN_SERIAL}`,
      extensions: ['crlDistributionPoints=URI:http://pki.test/root.crl'],
    });
    mkdirSync(join(directory, 'ca'));
    writeFileSync(this.pki.path('ca/cert.pem'), issuing + between + root);
    writeFileSync(this.pki.path('ca/key.pem'), this.read('issuing.key'), { mode: 0o600 });
  }

  read(file: string): string {
    return readFileSync(this.pki.path(file), 'utf8');
  }

  /** Signs a CRL with these reasons by serial number, and returns its PEM. */
  crl(file: string, entries: Record<string, string>, options: CrlOptions = {}): string {
    const { by = 'root', number, flags = '' } = options;
    const lines = Object.entries(entries).map(([serial, reason]) => {
      return `R\t400101000000Z\t240102030405Z${reason && `,${reason}`}\t${serial.toUpperCase()}\tunknown\t/CN=${serial}\n`;
    });
    writeFileSync(this.pki.path('index.txt'), lines.join(''));
    writeFileSync(this.pki.path('number'), `${number}\n`);
    const settings = `database = index.txt\ndefault_md = sha256\ndefault_crl_days = 30\n${number ? 'crlnumber = number' : ''}`;
    writeFileSync(
      this.pki.path('ca.cnf'),
      `[ca]\ndefault_ca = old\n[old]\n${settings}\n${SECTIONS}`,
    );
    const line = `ca -config ca.cnf -gencrl -cert ${by}.pem -keyfile ${by}.key -out ${file} ${flags}`;
    this.pki.run(...line.trim().split(' '));
    return this.read(file);
  }

  appendToCertFile(pem: string): void {
    appendFileSync(this.pki.path('ca/cert.pem'), pem);
  }

  /** Commands go to the node that was started last. */
  async start(name = 'a', options: Partial<MemberOptions> = {}): Promise<Member> {
    this.#node = await this.#start(name, { settings: this.settings, ...options });
    return this.#node;
  }

  /** Runs `akamu LINE`, in which `@name` is a file, and returns all its output on one line. */
  async run(line: string, code = 0, context: Partial<Context> = {}): Promise<string> {
    const { directory } = this.pki;
    const admin = this.#node ? `127.0.0.1:${this.#node.port}` : `unix:${directory}/none.sock`;
    const rest = `[admin]\nlisten_addr = "${admin}"\n[database]\nurl = "sqlite://${directory}/a.db"`;
    const config = this.pki.path('akamu.toml');
    writeFileSync(config, configText(directory, this.settings, rest));
    const words = line.split(' ').map((word) => word.replace(/^@/, `${directory}/`));
    const run = await runCommand([...words, '--config', config], context);
    assert.is(run.code, code, `${line}: ${run.err}${run.out}`);
    return (run.err + run.out).replace(/\s+/g, ' ');
  }

  /** The entries of the root CRL that a node serves, as `serial/reason`. */
  async served(node: Member = this.#node!, id = 'main'): Promise<string[] | undefined> {
    await node.caWatch.refresh();
    const { rootList } = node.authorities.get(id)!;
    return rootList?.revoked.map(({ serial, reason }) => `${serial}/${reason}`).sort();
  }
}

export function withOldRoot(run: (old: OldRoot) => Promise<void>, parent?: string): Promise<void> {
  return withMembers((start, _, directory) => run(new OldRoot(directory, start, parent)));
}

/** Entries for `OldRoot.crl`. */
export function manyEntries(length: number): Record<string, string> {
  const serials = Array.from({ length }, (_, n) => `1${String(n).padStart(31, '0')}`);
  return Object.fromEntries(serials.map((serial) => [serial, 'keyCompromise']));
}
