// A directory with a node's config file and CA, as the first start leaves it.

import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Config } from '../../config/config.ts';
import { renderErrors } from '../../config/error.ts';
import { openCa } from '../../features/ca/authority/testing/open-ca.ts';
import { plainConfig } from '../../features/ca/plain-config.ts';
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

/** Creates the CAs of the config file in the working directory. */
export function createCas(): void {
  const config = configAt();
  const random = (length: number): Uint8Array => new Uint8Array(randomBytes(length));
  for (const ca of config.ca) openCa(plainConfig(config, ca), { nowMs: Date.now(), random });
}

/** Every file below a directory, with its content. */
export function filesIn(directory: string): Record<string, string> {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files = names.filter((name) => statSync(join(directory, name)).isFile());
  return Object.fromEntries(
    files.map((name) => [name, readFileSync(join(directory, name), 'utf8')]),
  );
}
