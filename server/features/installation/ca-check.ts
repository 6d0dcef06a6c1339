// The part of `akamu config check` that opens the CAs, from their files and the database.
// Invariant: without the database, no chain is judged, because it may have been replaced there.

import { existsSync } from 'node:fs';
import { adviceText } from '../../../core/lib/explanation.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { readCertificates } from '../../../io/pki/credentials.ts';
import { passwordFileOf, SET_PASSWORD } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { ServerUnavailable } from '../../../io/store/sql/session.ts';
import { StoreError } from '../../../io/store/store.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import type { CaFiles } from '../../ca/files/ca-files.ts';
import {
  firstSecret,
  readSecretFile,
  secretFileProtection,
} from '../../ca/files/cluster-secret-file.ts';
import { openKey } from '../../ca/files/read.ts';
import type { Config } from '../../config/config.ts';
import type { FileCheck, FileWarning } from '../../config/file-settings.ts';
import { awaitsClusterData, missingCa } from '../ca/existing.ts';
import { type Authorities, missingKeyError } from '../ca/issuers.ts';
import { withJournal } from '../ca/journal.ts';
import type { FilesByCa } from '../ca/loader.ts';
import { tryNextKey } from '../ca/next-keys.ts';
import { plannedConstraints, previewCa, previewFiles } from '../ca/preview.ts';
import { type CaConfig, clusterSecretFile, defaultFirst } from '../ca/settings/cas.ts';
import { ownNameWarnings, type StartWarning, startWarnings } from '../ca/start-warnings.ts';
import { type CaDatabase, peekCaDatabase } from '../ca/stored.ts';
import { requireKnownSecret } from '../cluster/node-secret.ts';
import { emptyStartError } from '../journal/empty-start.ts';
import { serverChainWarnings } from '../own-tls/listener-check.ts';
import type { CheckReport } from './check-report.ts';
import { isCredential } from './systemd/system.ts';

const DATABASE: FileCheck['settings'] = [[['database', 'url'], '']];

/** Returns the CAs as the server would open them, unless something has prevented that. */
export async function checkCas(
  config: Config,
  report: CheckReport,
  nowMs: number,
): Promise<Authorities | undefined> {
  const stored = await readDatabase(config, report);
  const saved = checkSecret(config, report);
  const { onDisk, readable } = readFiles(config, report, nowMs);
  if (stored === undefined) return undefined;
  const refusal = await emptyStartError(config, stored.metadata);
  if (refusal !== undefined) report.fail(DATABASE, refusal);
  const secret = saved ?? derivedSecret(config, onDisk);
  const authorities = new Map<string, OpenedCa>();
  for (const ca of readable) {
    const open = (): void => {
      const keys = secret === undefined ? [] : openNextKeys(config, ca, report);
      const inputs = { ...stored, secret, nextKeys: { of: () => keys }, planned: [] };
      const opened = previewCa(config, ca, onDisk, inputs, nowMs);
      if (opened !== undefined) authorities.set(ca.id, opened);
      else if (existsSync(config.sourceFile)) addMissingCa(config, ca, stored, report);
      const planned = ownNameWarnings(config, ca.id, opened ? [] : plannedConstraints(ca));
      for (const warning of planned) addWarning(config, report, { ...warning, id: ca.id });
    };
    report.attempt(caSettings(config, ca), open, undefined);
  }
  if (report.errors.length > 0) return undefined;
  const keys = [...authorities.values()].map(({ issuer }) => issuer.key);
  // Without its file, the secret is derived from a CA key.
  if (saved !== undefined || (!existsSync(clusterSecretFile(config)) && keys.every(isInMemory))) {
    const candidates = keys.map(firstSecret).concat(saved ?? []);
    report.attempt(
      DATABASE,
      () => requireKnownSecret(config, stored.metadata, candidates),
      undefined,
    );
  }
  if (awaitsClusterData(config, stored.metadata)) warnOfMissingSecret(config, report);
  checkIssuers(config, authorities, report, nowMs);
  return authorities;
}

/** A new node's config file can be checked before its CA is created. */
function addMissingCa(config: Config, ca: CaConfig, stored: CaDatabase, report: CheckReport): void {
  const error = missingCa(config, ca);
  const blocksClients = stored.metadata.size > 0;
  report.add(caSettings(config, ca), {
    message: error.problem,
    fix: adviceText(error),
    blocksClients,
  });
}

/** `readable`: the CAs whose files have no error, including those that have yet to be created. */
function readFiles(config: Config, report: CheckReport, nowMs: number) {
  const onDisk = new Map<string, CaFiles>();
  const readable = defaultFirst(config.ca).filter((ca) => {
    const settings = caSettings(config, ca);
    const key = isTokenUri(ca.keyFile)
      ? 'locked'
      : report.attempt(settings, () => openKey('key_file', ca.keyFile, ca), 'locked');
    const read = (): boolean => {
      const files = previewFiles(ca, key, nowMs);
      if (files !== undefined) onDisk.set(ca.id, files);
      return true;
    };
    return report.attempt(settings, read, false);
  });
  return { onDisk, readable };
}

/** The secret that a start without its file derives from the default CA's key, if that is in reach. */
function derivedSecret(config: Config, onDisk: FilesByCa): ClusterSecret | undefined {
  const key = onDisk.get(defaultFirst(config.ca)[0]!.id)?.issuer.key;
  if (key === undefined || !isInMemory(key) || existsSync(clusterSecretFile(config)))
    return undefined;
  return firstSecret(key);
}

/** What would go wrong once the server has started. */
function checkIssuers(
  config: Config,
  authorities: Authorities,
  report: CheckReport,
  nowMs: number,
): void {
  for (const warning of startWarnings(config, authorities, nowMs))
    addWarning(config, report, warning);
  const message = missingKeyError(authorities, nowMs);
  if (message !== undefined) {
    const fix = 'copy it from another node, and list it there';
    report.add([[['ca', 0], '']], { message, fix, blocksClients: true });
  }
  checkServerChain(config, authorities, report);
}

function caSettings(config: Config, ca: CaConfig): FileCheck['settings'] {
  const path = ['ca', config.ca.indexOf(ca)];
  return [
    [[...path, 'cert_file'], ca.certFile],
    [[...path, 'key_file'], ca.keyFile],
    [[...path, 'root_cert_file'], ca.rootCertFile],
    [path, ca.certFile],
  ];
}

function addWarning(
  config: Config,
  report: CheckReport,
  warning: StartWarning & { readonly id: string },
): void {
  const { id, setting, message, fields } = warning;
  const section = ['ca', config.ca.findIndex((ca) => ca.id === id)];
  report.add(
    [[...section, setting], [setting], section].map((path) => [path, '']),
    { ...warning, message: fields?.reason ? `${message}: ${fields.reason}` : message },
  );
}

async function readDatabase(config: Config, report: CheckReport): Promise<CaDatabase | undefined> {
  const { database } = config;
  // Its driver or its TLS files are unusable.
  if (report.errors.some(({ paths }) => paths[0]?.[0] === 'database')) return undefined;
  try {
    // A start also goes on without a journal that it cannot read.
    return await withJournal(config, await peekCaDatabase(database), () => {});
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const target = parseDatabaseUrl(database.url);
    const isSocket = target !== undefined && 'host' in target && target.host.startsWith('/');
    const fix = adviceText(error) || 'check the URL and the database';
    const dependsOnUser = isSocket || target?.kind === 'sqlite';
    report.add(DATABASE, {
      message: `cannot read the database, so the CA's chain was not checked: ${error.problem}`,
      fix: dependsOnUser ? `${fix}; then run this again as the server's user` : fix,
      // A node waits for a server that is down, and a socket may admit only the service's user.
      blocksClients: !(error instanceof ServerUnavailable) && !isSocket,
    });
    return undefined;
  }
}

/** Returns the cluster secret, unless there is none or it is out of reach. */
function checkSecret(config: Config, report: CheckReport): ClusterSecret | undefined {
  const file = clusterSecretFile(config);
  const tokenIndex = config.ca.findIndex(({ keyFile }) => isTokenUri(keyFile));
  const hasPassword = config.ca.some(passwordFileOf);
  const settings: FileCheck['settings'] = [
    [['server', 'cluster_secret_file'], file],
    [['ca', Math.max(0, tokenIndex), 'key_file'], file],
  ];
  const read = (): ClusterSecret | undefined => {
    const protection = secretFileProtection(file);
    if (protection === 'token' && tokenIndex >= 0) return undefined;
    if (protection === 'password' && !hasPassword) {
      throw new FileError(file, 'is encrypted', SET_PASSWORD, 'ENOKEY');
    }
    for (const warning of plainSecretWarnings(config)) report.add(settings, warning);
    return readSecretFile(file, config.ca)?.secret;
  };
  return report.attempt(settings, read, undefined);
}

/** An operator who keeps a key in a token does not expect a plain secret on disk. */
export function plainSecretWarnings(config: Config): readonly FileWarning[] {
  const file = clusterSecretFile(config);
  const hasToken = config.ca.some(({ keyFile }) => isTokenUri(keyFile));
  if (!hasToken || secretFileProtection(file) !== 'none') return [];
  const advice = config.ca.some(passwordFileOf)
    ? 'restart the server'
    : `if the token only signs, ${SET_PASSWORD}`;
  const fix = `${advice}; the next start encrypts the file`;
  return [{ message: `the cluster secret ${file} is not encrypted`, fix }];
}

/** Only a login would show whether the token can supply the secret. */
function warnOfMissingSecret(config: Config, report: CheckReport): void {
  const file = clusterSecretFile(config);
  if (existsSync(file) || !isTokenUri(defaultFirst(config.ca)[0]!.keyFile)) return;
  report.add([[['gossip', 'existing_cluster'], file]], {
    message: `${file} is missing, so the node will not start if its token only signs`,
    fix: 'copy that file from another node, or restore a backup',
  });
}

function openNextKeys(config: Config, ca: CaConfig, report: CheckReport): readonly Signer[] {
  return ca.nextKeyFiles.flatMap((file, index) => {
    if (isTokenUri(file)) return [];
    const path = ['ca', config.ca.indexOf(ca), 'next_key_files', index];
    const fix = 'replace the file, or remove it from the list';
    return (
      tryNextKey(file, ca, ({ message }) => report.add([[path, file]], { message, fix })) ?? []
    );
  });
}

function checkServerChain(config: Config, authorities: Authorities, report: CheckReport): void {
  const { tls } = config;
  if (tls.certFile === undefined || isCredential(tls.certFile)) return;
  for (const warning of serverChainWarnings(readCertificates(tls.certFile), config, authorities))
    report.add([[['tls', 'cert_file'], tls.certFile]], warning);
}
