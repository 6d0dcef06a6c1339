// A directory with a node's config file and CA, as `akamu ca create` leaves it.

import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createCa } from '../../ca/files/create.ts';
import type { Config } from '../../config/config.ts';
import { renderErrors } from '../../config/error.ts';
import { isAbsent } from '../../features/ca/existing.ts';
import { newCaConfig } from '../../features/ca/plain-config.ts';
import { defaultFirst } from '../../features/ca/settings/cas.ts';
import { loadConfig } from '../../testing/config.ts';

/** Creates the directory and makes it the working directory. */
export function enter(directory: string, files: Readonly<Record<string, string>> = {}): void {
  mkdirSync(directory, { recursive: true });
  process.chdir(directory);
  put(files);
}

export function put(files: Readonly<Record<string, string>>): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content);
  }
}

export function configAt(file: string = 'akamu.toml'): Config {
  const loaded = loadConfig(file);
  if (!loaded.ok) throw new Error(renderErrors(loaded.errors));
  return loaded.config;
}

/** Creates those of these CAs that have no files. Default: all in the working directory's config file. */
export function createCas(config: Config = configAt(), cas: Config['ca'] = config.ca): void {
  const context = { nowMs: Date.now(), random: randomBytes };
  for (const { id } of defaultFirst(cas).filter(isAbsent))
    createCa(newCaConfig(config, id), context);
}

/** For a server that will run in this directory. */
export function createCasIn(directory: string, file?: string): void {
  const before = process.cwd();
  process.chdir(directory);
  try {
    createCas(configAt(file));
  } finally {
    process.chdir(before);
  }
}

/** Every file below a directory, with its content. */
export function filesIn(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files = names.filter((name) => statSync(join(directory, name)).isFile());
  return Object.fromEntries(
    files.map((name) => [name, readFileSync(join(directory, name), 'utf8')]),
  );
}
