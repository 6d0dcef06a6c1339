// Secrets that are kept outside the configuration file: `{ file = "PATH" }` or `{ env = "NAME" }` in
// place of the value of any secret setting.
// Invariant: an error names the file or the variable, never its content.

import { FileError, readTextFile } from '../../io/files/operator-file.ts';
import { quote } from '../../io/printable.ts';
import type { SecretSource } from './config.ts';
import { checkFormat, type FormatError } from './setting/format.ts';

/**
 * Which secrets to read; the others are left empty. A command that only calls the server needs none,
 * and usually runs without the service's environment and credentials.
 */
export type WantedSecrets = 'all' | 'database' | 'none';

const FORMS = 'use { file = "/run/secrets/NAME" } or { env = "NAME" }';

/** The problem continues a sentence that starts with the name of the setting. */
export function parseSource(table: Readonly<Record<string, unknown>>): SecretSource | FormatError {
  const { file, env } = table;
  const isSingle = Object.keys(table).length === 1;
  if (isSingle && typeof env === 'string') {
    if (/^[A-Za-z_]\w*$/.test(env)) return { env };
    const fix = 'use only the variable name, without "$"';
    return { message: 'has an invalid environment variable name', fix };
  }
  if (!isSingle || typeof file !== 'string') {
    return { message: 'must be a string, or a table with either "file" or "env"', fix: FORMS };
  }
  // Standard input could not be read again at a reload.
  if (file === '-' || file.includes('://'))
    return { message: 'must refer to a file path', fix: FORMS };
  const problem = checkFormat('path', file);
  if (problem === undefined) return { file };
  return { ...problem, message: `refers to a file whose path ${problem.message}` };
}

export function describeSource(source: SecretSource): string {
  return 'env' in source
    ? `the environment variable ${source.env}`
    : `the file ${quote(source.file)}`;
}

/** The secret, without the line breaks that editors and `echo` append. */
export function readSecret(source: SecretSource): string | FormatError {
  const from = `comes from ${describeSource(source)}`;
  let text: string | undefined;
  try {
    text = 'env' in source ? process.env[source.env] : readTextFile(source.file);
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    return { message: `${from}: ${error.reason}`, fix: error.fix };
  }
  // `process.env` inherits members such as "constructor".
  if (typeof text !== 'string') {
    return { message: `${from}, which is not set`, fix: "set it in the server's environment" };
  }
  const [secret, ...more] = text.split(/[\r\n]+/).filter((line) => line.trim() !== '');
  if (secret !== undefined && more.length === 0) return secret;
  const problem = secret === undefined ? 'is empty' : 'has more than one line';
  return { message: `${from}, which ${problem}`, fix: 'put only the value in it, on one line' };
}
