// Finds the configuration file, reads it and passes it to the parser.
// Invariant: one read of a bounded, regular file. Every failure is returned as an error that names
// the file and the fix. Never here: what a key means, writing a file (server/features/installation/init.ts).

import { statSync } from 'node:fs';
import { FileError, readTextFile } from '../../io/files/operator-file.ts';
import type { Config, Schema } from './config.ts';
import type { ConfigError, Diagnostic } from './error.ts';
import { type ConfigResult, readConfig } from './read.ts';
import type { WantedSecrets } from './secret-source.ts';
import { TRIAL_PORTS } from './starter.ts';

/** Read from the working directory if it exists. */
export const DEFAULT_CONFIG_FILE = 'akamu.toml';
/**
 * The configuration used when there is no file. The default listeners accept only local clients, so
 * validating against loopback is safe. The validation ports do not need root.
 */
const WITHOUT_FILE = `[server]
${TRIAL_PORTS}validation_networks = ["127.0.0.0/8", "::1"]
`;

export interface LoadedConfig {
  readonly ok: true;
  readonly config: Config;
  /** Warnings about keys that have no effect. */
  readonly ignored: readonly Diagnostic[];
  /** Undefined for the built-in defaults. */
  readonly file: string | undefined;
  /** The source text. It may contain secrets. */
  readonly text: string;
}

export type ConfigSource = Pick<LoadedConfig, 'config' | 'file'>;

/** Reads the config file of a running server again, and logs its warnings unless `isQuiet`. */
export type RereadConfig = (options?: { readonly isQuiet?: boolean }) => LoadResult;

export type LoadResult = LoadedConfig | Extract<ConfigResult, { ok: false }>;

/** Without a path: akamu.toml of the working directory if there is one, else built-in defaults. */
export function loadConfig(
  schema: Schema,
  path?: string,
  secrets: WantedSecrets = 'all',
): LoadResult {
  const file = path ?? DEFAULT_CONFIG_FILE;
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    if (error.code !== 'ENOENT') return { ok: false, errors: [fileError(error)] };
    const fix = 'create it with: akamu init --config FILE';
    if (path !== undefined) return { ok: false, errors: [{ ...fileError(error), fix }] };
    const defaults = readConfig(schema, WITHOUT_FILE, 'the built-in defaults');
    return defaults.ok ? { ...defaults, file: undefined, text: WITHOUT_FILE } : defaults;
  }
  const result = readConfig(schema, text, file, secrets);
  return result.ok ? { ...result, file, text } : result;
}

/** A node's config file as it is now, without its secrets; undefined if it is invalid or a pipe. */
export function currentFile({ schema, sourceFile }: Config): LoadedConfig | undefined {
  if (!statSync(sourceFile, { throwIfNoEntry: false })?.isFile()) return undefined;
  const loaded = loadConfig(schema, sourceFile, 'none');
  return loaded.ok ? loaded : undefined;
}

function fileError({ file, reason, fix }: FileError): ConfigError {
  return { file, line: 0, column: 0, message: reason, fix, excerpt: [] };
}
