// `akamu config check`: predicts whether the server would start, and clients could verify it.
// Invariant: it reads what `akamu serve` reads and changes nothing; no secret is printed; warnings
// change neither the exit code nor the last line.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseListenAddress } from '../../../io/address.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../cli/command.ts';
import { localServer, warn } from '../../cli/server-command.ts';
import type { Config } from '../../config/config.ts';
import { DiagnosticLocator } from '../../config/diagnostic-locator.ts';
import { effectiveConfig } from '../../config/effective.ts';
import { type ConfigError, renderErrors } from '../../config/error.ts';
import { DEFAULT_CONFIG_FILE, loadConfig } from '../../config/load.ts';
import { sharesAdminPort } from '../../config/peer-address.ts';
import type { Violation } from '../../config/violation.ts';
import { collectWarnings } from '../../config/warnings.ts';
import { accessErrors } from './access-check.ts';
import { CheckReport } from './check-report.ts';
import { dataOwner, serviceUser } from './server-user.ts';
import { InstalledService } from './systemd/installed-service.ts';
import { type System, thisSystem } from './systemd/system.ts';
import { syncWarnings } from './unreachable-peers.ts';

type Output = Pick<Context, 'print' | 'stderr' | 'widths'>;

export function checkConfig(values: OptionValues, context: Context): Promise<ExitCode> {
  return checkOn(thisSystem(), values, context);
}

export async function checkOn(
  system: System,
  values: OptionValues,
  context: Output & Pick<Context, 'schema' | 'hostProof'>,
): Promise<ExitCode> {
  let path = textOption(values, 'config');
  const service = InstalledService.using(path ?? DEFAULT_CONFIG_FILE, system);
  const installed = service ?? InstalledService.find(path ?? DEFAULT_CONFIG_FILE, system);
  if (service !== undefined) {
    path = resolve(path ?? DEFAULT_CONFIG_FILE);
    // Relative paths start there. Before the first start, systemd has yet to create it.
    process.chdir(existsSync(service.directory) ? service.directory : '/');
  } else if (installed !== undefined) {
    warn(context, "with DynamicUser, the service's access to files cannot be checked");
  }
  const loaded = loadConfig(await context.schema(), path);
  const asJson = values.has('json');
  if (!loaded.ok) return refuse(loaded.errors, context, asJson);
  const { config, file, text } = loaded;
  const locator = new DiagnosticLocator(config.schema, text, file ?? 'the built-in defaults');
  const locate = (found: readonly Violation[]) =>
    locator.toErrors(found.map((each) => locator.toDiagnostic(each)));
  const denied = accessErrors(loaded, service);
  if (denied.length > 0) return refuse(locate(denied), context, asJson);
  const report = new CheckReport({
    isStartOnly: values.has('start-only'),
    hasCredentials: service && service.credentials.length > 0,
  });
  if (!values.has('start-only'))
    report.warnings.push(...(await syncWarnings(localServer(loaded, context))));
  // Imported lazily: errors in the text can be reported without the certificate code.
  const { checkNamedFiles } = await import('./named-files.ts');
  const server = installed ? serviceUser(installed) : dataOwner(config);
  await checkNamedFiles(loaded, report, Date.now(), server);
  if (report.errors.length > 0) return refuse(locate(report.errors), context, asJson);
  const { journalWarnings } = await import('./volume-check.ts');
  report.warnings.push(...(await journalWarnings(config, service)));
  const { suggestRetention } = await import('../retention/checks.ts');
  const suggestions = await suggestRetention(loaded);
  const warnings = [...collectWarnings(loaded), ...locate(report.warnings), ...suggestions];
  if (asJson) {
    const known = { ok: true, file: file ?? null, config: effectiveConfig(config) };
    printJson(context, {
      ...known,
      ...(warnings.length > 0 && { warnings: warnings.map(plainError) }),
    });
  } else {
    context.stderr(renderErrors(warnings, 'warning', context.widths?.stderr));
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

function refuse(errors: readonly ConfigError[], context: Output, asJson: boolean): ExitCode {
  if (asJson) printJson(context, { ok: false, errors: errors.map(plainError) });
  else context.stderr(renderErrors(errors, 'error', context.widths?.stderr));
  return EXIT.failure;
}

/** The error for JSON output, without the source excerpt. */
function plainError({ file, line, column, message, fix }: ConfigError): object {
  return { file, line, column, message, fix };
}

function printJson(context: Output, value: object): void {
  context.print(`${JSON.stringify(value, undefined, 2)}\n`);
}
