// `akamu config check`: reports whether the server would accept a configuration, and any errors.
// Invariant: it reads what `akamu serve` reads and changes nothing; no secret is printed; warnings
// change neither the exit code nor the last line.

import { parseListenAddress } from '../../../io/address.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import type { Config } from '../../config/config.ts';
import { effectiveConfig } from '../../config/effective.ts';
import { type ConfigError, renderErrors } from '../../config/error.ts';
import { loadConfig } from '../../config/load.ts';
import { sharesAdminPort } from '../../config/peer-address.ts';
import { collectWarnings } from '../../config/warnings.ts';

export async function checkConfig(values: OptionValues, context: Context): Promise<ExitCode> {
  const loaded = loadConfig(await context.schema(), textOption(values, 'config'));
  const asJson = values.has('json');
  if (!loaded.ok) return refuse(loaded.errors, context, asJson);
  // Imported lazily: errors in the text can be reported without the certificate code.
  const { checkNamedFiles: fileFaults } = await import('./named-files.ts');
  const named = fileFaults(loaded, Date.now());
  if (named.errors.length > 0) return refuse(named.errors, context, asJson);
  const { config, file } = loaded;
  const { suggestRetention } = await import('../retention/suggestion.ts');
  const suggestions = await suggestRetention(loaded);
  const warnings = [...collectWarnings(loaded), ...named.warnings, ...suggestions];
  if (asJson) {
    const known = { ok: true, file: file ?? null, config: effectiveConfig(config) };
    printJson(context, {
      ...known,
      ...(warnings.length > 0 && { warnings: warnings.map(plainError) }),
    });
  } else {
    context.stderr(renderErrors(warnings, 'warning'));
    context.stderr(describeAdminAccess(config));
    context.stderr(`${file ?? 'the built-in defaults'}: no errors\n`);
  }
  return EXIT.ok;
}

/** Describes who can use an exposed admin listener, which operators share with peers. */
function describeAdminAccess(config: Config): string {
  const { admin } = config;
  if (sharesAdminPort(config)) {
    return `[admin] ${admin.listenAddr}: this port also accepts gossip, and nothing else, from other hosts\n`;
  }
  const address = parseListenAddress(admin.listenAddr);
  if (address?.kind !== 'tcp' || isLoopbackHost(address.host)) return '';
  return (
    `[admin] ${admin.listenAddr}: remote operators need HTTPS and a token; plain HTTP ` +
    'serves only peers and metrics\n'
  );
}

function refuse(errors: readonly ConfigError[], context: Context, asJson: boolean): ExitCode {
  if (asJson) printJson(context, { ok: false, errors: errors.map(plainError) });
  else context.stderr(renderErrors(errors));
  return EXIT.failure;
}

/** The error for JSON output, without the source excerpt. */
function plainError({ file, line, column, message, fix }: ConfigError): object {
  return { file, line, column, message, fix };
}

function printJson(context: Context, value: object): void {
  context.print(`${JSON.stringify(value, undefined, 2)}\n`);
}
