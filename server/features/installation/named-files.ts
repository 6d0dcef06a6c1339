// Checks the files that a configuration names before startup, reading each as the server would.
// Invariant: nothing is created, renamed or connected to. A missing or unreadable file is not an
// error here, because the server may run on another host or as another user.

import { existsSync } from 'node:fs';
import { ATTESTATION_FORMATS } from '../../../core/lib/attestation.ts';
import { parseDatabaseUrl } from '../../../io/address.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { readCertificates, readPrivateKey } from '../../../io/pki/credentials.ts';
import { SET_PASSWORD } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import { readTrustAnchors } from '../../../io/pki/trust-anchors.ts';
import { SYSTEM_ROOTS } from '../../../io/store/database-url.ts';
import { DiagnosticLocator } from '../../config/diagnostic-locator.ts';
import type { ConfigError } from '../../config/error.ts';
import type { FileCheck } from '../../config/file-settings.ts';
import type { LoadedConfig } from '../../config/load.ts';
import type { Path } from '../../config/locate.ts';
import { certificateFileWarnings, fromFiles } from '../../http/tls.ts';
import { rootFiles } from '../acme/attestation.ts';
import type { ChainWarning } from '../ca/authority/chain-warnings.ts';
import { checkIssuing, openKey, readCertFile } from '../ca/authority/checks.ts';
import { secretFileProtection } from '../ca/authority/cluster-secret-file.ts';
import { caPaths } from '../ca/authority/config.ts';
import { loadIfPresent } from '../ca/authority/files.ts';
import { type CaConfig, clusterSecretFile } from '../ca/settings/cas.ts';
import { logChecks } from '../issuance-log/files.ts';

export interface FileDiagnostics {
  /** Errors that would prevent the server from starting. */
  readonly errors: readonly ConfigError[];
  readonly warnings: readonly ConfigError[];
}

export function checkNamedFiles(loaded: LoadedConfig, nowMs: number): FileDiagnostics {
  const { config, text, file = 'the built-in defaults' } = loaded;
  const locator = new DiagnosticLocator(config.schema, text, file);
  const checks = [
    ...config.ca.map((ca, index) => caCheck(ca, ['ca', index], nowMs)),
    ...secretCheck(loaded),
    ...listenerCheck(loaded, nowMs),
    ...outboundCheck(loaded, nowMs),
    ...clientChecks(loaded),
    ...databaseCheck(loaded),
    ...attestationChecks(loaded),
    ...logChecks(loaded),
  ];
  const found = checks.map(({ settings, run }) => {
    const errorsOf = (warnings: readonly ChainWarning[]): readonly ConfigError[] => {
      const diagnostics = warnings.map((warning) => {
        const matching = settings.filter(([, name]) => warning.message.includes(name));
        return locator.toDiagnostic({
          ...warning,
          paths: [...matching, ...settings].map(([path]) => path),
        });
      });
      return locator.toErrors(diagnostics);
    };
    try {
      return { errors: [], warnings: errorsOf(run() ?? []) };
    } catch (error) {
      if (!(error instanceof OperatorError)) throw error;
      const reason = error.cause instanceof FileError ? error.cause : error;
      const [message = '', ...fix] = error.message.split('; ');
      const located = errorsOf([{ message, fix: fix.join('; ') }]);
      const isElsewhere = reason instanceof FileError && reason.code !== undefined;
      return isElsewhere ? { errors: [], warnings: located } : { errors: located, warnings: [] };
    }
  });
  return {
    errors: found.flatMap(({ errors }) => errors),
    warnings: found.flatMap(({ warnings }) => warnings),
  };
}

function caCheck(ca: CaConfig, path: Path, nowMs: number): FileCheck {
  const { certFile, keyFile, rootCertFile } = ca;
  const settings: FileCheck['settings'] = [
    [[...path, 'cert_file'], certFile],
    [[...path, 'key_file'], keyFile],
    [[...path, 'root_cert_file'], rootCertFile],
    [path, certFile],
  ];
  const run = (): readonly ChainWarning[] => {
    // This machine may have only one of the files, if the CA's key is kept elsewhere.
    if (!existsSync(keyFile) || !existsSync(certFile)) {
      if (!isTokenUri(keyFile)) openKey('key_file', keyFile, ca);
      readCertFile('cert_file', certFile);
      return [];
    }
    const files = loadIfPresent(caPaths(ca));
    if (files === undefined) return [];
    // Expiry is only a warning here: the database may have a renewed certificate.
    checkIssuing(files.issuer.certificate, certFile, Number.NEGATIVE_INFINITY);
    return files.warnings?.(nowMs) ?? [];
  };
  return { settings, run };
}

/** An operator who keeps a key in a token does not expect a plain secret on disk. */
function secretCheck({ config }: LoadedConfig): FileCheck[] {
  const index = config.ca.findIndex(({ keyFile }) => isTokenUri(keyFile));
  if (index < 0) return [];
  const file = clusterSecretFile(config);
  const warning = {
    message: `the cluster secret ${file} is not encrypted`,
    fix: `if the token only signs, ${SET_PASSWORD}; the next start encrypts the file`,
  };
  const run = () => (secretFileProtection(file) === 'none' ? [warning] : []);
  return [{ settings: [[['ca', index, 'key_file'], file]], run }];
}

function listenerCheck({ config: { tls, baseUrl } }: LoadedConfig, nowMs: number): FileCheck[] {
  const { certFile, keyFile } = tls;
  if (!tls.enabled || certFile === undefined || keyFile === undefined) return [];
  const settings: FileCheck['settings'] = [
    [['tls', 'cert_file'], certFile],
    [['tls', 'key_file'], keyFile],
  ];
  return [{ settings, run: () => certificateFileWarnings(certFile, keyFile, baseUrl, nowMs) }];
}

function outboundCheck({ config: { outbound } }: LoadedConfig, nowMs: number): FileCheck[] {
  const { certFile, keyFile } = outbound;
  if (certFile === undefined || keyFile === undefined) return [];
  const settings: FileCheck['settings'] = [
    [['outbound', 'cert_file'], certFile],
    [['outbound', 'key_file'], keyFile],
  ];
  return [{ settings, run: () => void fromFiles(certFile, keyFile, 'outbound')(nowMs) }];
}

function clientChecks({ config: { tls } }: LoadedConfig): FileCheck[] {
  return (tls.clientAuth?.caFiles ?? []).map((file, index): FileCheck => {
    return certificatesCheck(['tls', 'client_auth', 'ca_files', index], file);
  });
}

function attestationChecks({ config: { attestation } }: LoadedConfig): FileCheck[] {
  return ATTESTATION_FORMATS.flatMap((format) => {
    return rootFiles(attestation, format).map((file, index): FileCheck => {
      return certificatesCheck(['attestation', `${format}_roots`, index], file);
    });
  });
}

function certificatesCheck(path: Path, file: string): FileCheck {
  return { settings: [[path, file]], run: () => void readTrustAnchors(file) };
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
