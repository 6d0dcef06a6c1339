// A release's fixture: a directory with the stored data of three nodes, the results that the release
// gave for that data, and its example config. record.ts writes one. Only the previous release's
// fixture also lists its interface.
// Invariant: a missing file is an error, unless it is listed here as never recorded.

import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Release } from '../rig/releases.ts';

const TESTDATA = fileURLToPath(new URL('./testdata', import.meta.url));

export const EXAMPLE_CONFIG = 'akamu.example.toml';

/**
 * Releases before 0.10 had no logins for people, those before 0.9 had no EST, those before 0.5 could
 * not import CRLs, and 0.1 had no operators or audit log.
 */
const NEVER_RECORDED = new Map([
  ['0.1', ['crl.txt', 'answers.json', 'devices.json', 'people.json']],
  ['0.2', ['crl.txt', 'devices.json', 'people.json']],
  ['0.3', ['crl.txt', 'devices.json', 'people.json']],
  ['0.4', ['crl.txt', 'devices.json', 'people.json']],
  ['0.5', ['devices.json', 'people.json']],
  ['0.6', ['devices.json', 'people.json']],
  ['0.7', ['devices.json', 'people.json']],
  ['0.8', ['devices.json', 'people.json']],
  ['0.9', ['people.json']],
]);

/** Runs and reports one check, which fails by throwing. */
export type Check = (title: string, run: () => Promise<unknown>) => Promise<void>;

export class Fixture {
  readonly name: string;
  readonly directory: string;

  constructor(directory: string, name: string = resolve(directory)) {
    this.name = name;
    this.directory = resolve(directory);
  }

  static of({ version }: Release): Fixture {
    return new Fixture(join(TESTDATA, version), version);
  }

  /** The data of a cluster whose nodes were stopped with records that their peers never got. */
  static diverged(version: string): Fixture {
    return new Fixture(join(TESTDATA, 'diverged', version), version);
  }

  has(file: string): boolean {
    return !NEVER_RECORDED.get(this.name)?.includes(file);
  }

  path(file: string): string {
    return join(this.directory, file);
  }

  read(file: string): string {
    return readFileSync(this.path(file), 'utf8');
  }

  readLines(file: string): readonly string[] {
    return this.read(file).trim().split('\n');
  }

  writeLines(file: string, lines: readonly string[]): void {
    writeFileSync(this.path(file), `${lines.join('\n')}\n`);
  }
}
