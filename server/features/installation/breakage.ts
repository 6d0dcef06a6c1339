// Finds what a config file would break, for `akamu config check` and `akamu reload`: certificates that
// would not verify or renew, policy sections that match no client, and unusable keys of token issuers.
// Invariant: none of these prevents a start or a reload.

import type { AdminServer } from '../../cli/admin-client.ts';
import type { Config } from '../../config/config.ts';
import { DiagnosticLocator } from '../../config/diagnostic-locator.ts';
import type { ConfigError } from '../../config/error.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { Violation } from '../../config/violation.ts';
import { buildPolicy } from '../acme/policy.ts';
import type { Authorities } from '../ca/issuers.ts';
import { peek } from '../ca/stored.ts';
import { closedSections } from '../enrollment/closed-sections.ts';
import { noUsableKey, readKeyFile } from '../enrollment/issuer-keys.ts';
import { canVerify } from '../enrollment/signature.ts';
import { peekBreakage } from '../verification/preview.ts';
import { accessErrors } from './access-check.ts';
import { checkCas } from './ca-check.ts';
import { CheckReport } from './check-report.ts';
import { syncWarnings } from './unreachable-peers.ts';
import { unusedSections } from './unused-sections.ts';

/** `config check` fails for those with `blocksClients`, and warns of the others. */
export async function findBreakage(
  config: Config,
  authorities: Authorities,
  nowMs: number,
): Promise<readonly Violation[]> {
  const found = await peekBreakage({ config, after: authorities }, nowMs);
  const broken = found.map(({ ca, paths = [], ...warning }) => {
    // A later key has its CA's ID, a dot and a tag.
    const index = config.ca.findIndex(({ id }) => id === ca?.split('.')[0]);
    return { ...warning, paths: [...paths, ['ca', Math.max(0, index)]] };
  });
  // If the database cannot be read, `found` says so.
  const unused = await peek(config.database, (reader) => unusedSections(config, reader)).catch(
    () => undefined,
  );
  const closed = closedSections(config, () => buildPolicy(config, authorities, nowMs), nowMs);
  return [...broken, ...closed, ...(unused ?? (await unusedSections(config)))];
}

/** For a reload: the same once every setting applies, or why a restart or a token would fail. */
export async function reloadWarnings(
  loaded: LoadedConfig,
  server: AdminServer,
): Promise<readonly ConfigError[]> {
  // A user with only a token may be unable to read what the server reads.
  if (accessErrors(loaded, undefined).length > 0) return [];
  const { config, text, file } = loaded;
  const report = new CheckReport({ isStartOnly: true });
  const unsynced = await syncWarnings(server);
  const nowMs = Date.now();
  const authorities = await checkCas(config, report, nowMs);
  const found = authorities
    ? await findBreakage(config, authorities, nowMs)
    : report.errors.map(atRestart);
  // Only the server can read its systemd credentials.
  const keyFiles = new CheckReport({ hasCredentials: true });
  await checkKeyFiles(config, keyFiles);
  const all = [...found, ...unsynced, ...keyFiles.errors, ...keyFiles.warnings];
  const locator = new DiagnosticLocator(config.schema, text, file ?? 'the built-in defaults');
  return locator.toErrors(all.map((each) => locator.toDiagnostic(each)));
}

function atRestart(error: Violation): Violation {
  return { ...error, message: `a restart would fail: ${error.message}` };
}

/** The files that `jwks_file` names. A key set that has a public key causes at most a warning. */
export async function checkKeyFiles({ tokens }: Config, report: CheckReport): Promise<void> {
  for (const [name, { jwksFile: file }] of tokens) {
    if (file === undefined) continue;
    const settings = [[['tokens', name, 'jwks_file'], file]] as const;
    const keys = report.attempt(settings, () => readKeyFile(file), undefined);
    if (keys === undefined || (await canVerify(keys))) continue;
    const { problem, fix } = noUsableKey(file);
    report.add(settings, { message: problem, fix });
  }
}
