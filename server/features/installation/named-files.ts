// Checks the files that a configuration names before startup, reading each as the server would.
// Invariant: nothing is created or renamed, and only the database is connected to.

import { ATTESTATION_FORMATS } from '../../../core/lib/attestation.ts';
import { adviceText } from '../../../core/lib/explanation.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import type { ServerUser } from '../../../io/files/permission-advice.ts';
import { readCertificates, readPrivateKey } from '../../../io/pki/credentials.ts';
import { readTrustAnchors } from '../../../io/pki/trust-anchors.ts';
import { SYSTEM_ROOTS } from '../../../io/store/database-url.ts';
import type { ChainWarning } from '../../ca/chain/warnings.ts';
import type { FileCheck } from '../../config/file-settings.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { Path } from '../../config/locate.ts';
import { certificateWarnings, fromFiles } from '../../http/tls.ts';
import { rootFiles } from '../acme/attestation.ts';
import { clientAuthErrors } from '../certificates/checks/client-auth.ts';
import { sectionWarnings } from '../enrollment/settings.ts';
import { logChecks } from '../issuance-log/files.ts';
import { checkKeyFiles, findBreakage } from './breakage.ts';
import { checkCas } from './ca-check.ts';
import type { CheckReport } from './check-report.ts';
import { nativeModuleChecks } from './native-modules.ts';
import { readableSecrets } from './readable-secrets.ts';

export async function checkNamedFiles(
  loaded: LoadedConfig,
  report: CheckReport,
  nowMs: number,
  server?: ServerUser,
): Promise<void> {
  const { tls, attestation } = loaded.config;
  const checks: readonly FileCheck[] = [
    ...nativeModuleChecks(loaded.config),
    ...identityCheck(loaded, 'tls', nowMs),
    ...identityCheck(loaded, 'outbound', nowMs),
    ...rootChecks(['tls', 'client_auth', 'ca_files'], tls.clientAuth?.caFiles),
    ...databaseCheck(loaded),
    ...ATTESTATION_FORMATS.flatMap((format) =>
      rootChecks(['attestation', `${format}_roots`], rootFiles(attestation, format)),
    ),
    ...logChecks(loaded),
  ];
  for (const { settings, run } of checks) {
    for (const warning of report.attempt(settings, run, []) ?? []) report.add(settings, warning);
  }
  // The node starts without them, and serves ACME.
  if (!report.isStartOnly) await checkKeyFiles(loaded.config, report);
  for (const { path, file, ...advice } of readableSecrets(loaded.config, server)) {
    report.add([[path, file]], {
      message: `${file} is readable by other users`,
      fix: adviceText(advice),
    });
  }
  const authorities = await checkCas(loaded.config, report, nowMs);
  if (report.isStartOnly) return;
  report.errors.push(...sectionWarnings(loaded.config).filter((each) => each.blocksClients));
  if (authorities === undefined) return;
  report.errors.push(...(await clientAuthErrors(loaded.config, nowMs)));
  for (const found of await findBreakage(loaded.config, authorities, nowMs))
    (found.blocksClients ? report.errors : report.warnings).push(found);
}

function identityCheck({ config }: LoadedConfig, section: 'tls' | 'outbound', nowMs: number) {
  const { certFile, keyFile } = config[section];
  if (certFile === undefined || keyFile === undefined) return [];
  const settings: FileCheck['settings'] = [
    [[section, 'cert_file'], certFile],
    [[section, 'key_file'], keyFile],
  ];
  const run = () => {
    const { cert } = fromFiles(certFile, keyFile, section)(nowMs)!;
    return section === 'tls' ? certificateWarnings(cert, config, nowMs) : [];
  };
  return [{ settings, run }];
}

function rootChecks(path: Path, files: readonly string[] = []): FileCheck[] {
  return files.map((file, index) => ({
    settings: [[[...path, index], file]],
    run: () => void readTrustAnchors(file),
  }));
}

function databaseCheck({ config }: LoadedConfig): FileCheck[] {
  const target = parseDatabaseUrl(config.database.url);
  if (target === undefined || !('caFile' in target || 'certFile' in target)) return [];
  const { caFile, certFile, keyFile } = target;
  const run = (): readonly ChainWarning[] => {
    if (caFile !== undefined && caFile !== SYSTEM_ROOTS) readTrustAnchors(caFile);
    if (certFile !== undefined) readCertificates(certFile);
    if (keyFile !== undefined) readPrivateKey(keyFile);
    return [];
  };
  return [{ settings: [[['database', 'url'], '']], run }];
}
