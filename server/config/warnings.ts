// Collects the warnings about a valid configuration.
// Invariant: a setting that the file omits produces no warning.

import { DiagnosticLocator } from './diagnostic-locator.ts';
import type { ConfigError } from './error.ts';
import type { LoadedConfig } from './load.ts';
import { paddedSecrets } from './padded-secrets.ts';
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
