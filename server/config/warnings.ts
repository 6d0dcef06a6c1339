// Collects the warnings about a valid configuration.
// Invariant: a setting that the file omits produces no warning.

import { statSync } from 'node:fs';
import { readTextFile } from '../../io/files/operator-file.ts';
import { PADDED_FIX } from '../../io/files/passphrase.ts';
import { quote } from '../../io/printable.ts';
import type { Config } from './config.ts';
import { DiagnosticLocator } from './diagnostic-locator.ts';
import type { ConfigError } from './error.ts';
import { fileSettings } from './file-settings.ts';
import type { LoadedConfig } from './load.ts';
import type { Violation } from './violation.ts';

export type ConfigWarning = ConfigError & Pick<Violation, 'reportedAs'>;

/** The warnings in file order. */
export function collectWarnings(loaded: LoadedConfig): readonly ConfigWarning[] {
  const emptied = withoutSettings(loaded);
  if (emptied !== undefined) return [{ ...emptied, reportedAs: 'warning' }];
  const { config, file, text, ignored } = loaded;
  const locator = new DiagnosticLocator(config.schema, text, file ?? 'the built-in defaults');
  const found = config.schema.parts.flatMap(({ warnings = [] }) =>
    warnings.flatMap((check) => check(config)),
  );
  const written = [...found, ...paddedSecrets(config)].filter(({ paths }) =>
    paths.some((path) => locator.has(path)),
  );
  return locator.toErrors([...ignored, ...written.map((each) => locator.toDiagnostic(each))]);
}

/** The error for a file that contains no settings; otherwise undefined. */
export function withoutSettings({ file, text }: LoadedConfig): ConfigError | undefined {
  if (file === undefined || /^[ \t]*[^#\s]/m.test(text)) return undefined;
  const fix = 'restore its contents, or create a new file with: akamu init';
  return { file, line: 0, column: 0, message: 'the file has no settings', fix, excerpt: [] };
}

/** An editor does not show white space at the end of a file's secret. It stays part of the secret. */
function paddedSecrets(config: Config): readonly Violation[] {
  const passwords = fileSettings(config).filter(({ path }) => path.at(-1) === 'key_password_file');
  const secrets = config.externalSecrets.flatMap(({ path, source }) => {
    return 'file' in source ? { path, file: source.file } : [];
  });
  return [...secrets, ...passwords]
    .filter(({ file }) => isPadded(file))
    .map(({ path, file }) => ({
      paths: [path],
      message: `the secret in ${quote(file)} ends in white space, which counts as part of it`,
      fix: PADDED_FIX,
    }));
}

/** A pipe can be read only once, and a file that cannot be read is reported where it is used. */
function isPadded(file: string): boolean {
  try {
    const lines = statSync(file).isFile() ? readTextFile(file).split(/[\r\n]/) : [];
    const secret = lines.find((line) => line.trim() !== '') ?? '';
    return secret !== secret.trimEnd();
  } catch {
    return false;
  }
}
