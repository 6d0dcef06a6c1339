// Errors in [[ca]]: IDs, lifetimes and files.

import { X509Certificate } from 'node:crypto';
import { readCertificates } from '../../../../io/pki/credentials.ts';
import { subjectParts } from '../../../../io/pki/subject.ts';
import { quote } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';
import { fileSettings } from '../../../config/file-settings.ts';
import type { Path } from '../../../config/locate.ts';
import { type Violation, violation } from '../../../config/violation.ts';

const DAYS_PER_YEAR = 365;

export function idErrors({ ca }: Config): readonly Violation[] {
  const found: Violation[] = [];
  for (const [index, { id }] of ca.entries()) {
    const first = ca.findIndex((other) => other.id === id);
    if (first === index) continue;
    found.push({
      paths: [
        ['ca', index, 'id'],
        ['ca', index],
        ['ca', first, 'id'],
      ],
      message: `two CAs have the ID ${quote(id)}`,
      fix: 'give each [[ca]] a unique id',
    });
  }
  const defaults = ca.flatMap(({ isDefault }, index) => (isDefault ? [index] : []));
  if (defaults.length === 1) return found;
  const culprit = defaults[1] ?? 0;
  const message =
    defaults.length === 0
      ? 'no CA is marked as the default'
      : 'more than one CA is marked as the default';
  const paths = [['ca', culprit, 'is_default'], ['ca', culprit], ...ca.map((_, i) => ['ca', i])];
  return [...found, { paths, message, fix: 'set is_default = true in exactly one [[ca]]' }];
}

export function validityErrors({ ca }: Config): readonly Violation[] {
  return ca.flatMap(({ validityDays, caValidityYears }, index) =>
    validityDays <= caValidityYears * DAYS_PER_YEAR
      ? []
      : violation(
          [
            ['ca', index, 'validity_days'],
            ['ca', index, 'ca_validity_years'],
          ],
          'certificates would outlive the CA',
          `set validity_days to at most ${caValidityYears * DAYS_PER_YEAR}`,
        ),
  );
}

/** No two settings may name one file: the second would overwrite the first. */
export function fileErrors(config: Config): readonly Violation[] {
  const { ca, tls, admin } = config;
  const otherKeys = fileSettings(config).filter(({ path, use }) => {
    return use === 'state' && path[0] !== 'ca' && path.at(-1) === 'key_file';
  });
  const named: readonly (readonly [Path, string | undefined])[] = [
    ...ca.flatMap((each, index): (readonly [Path, string])[] => [
      [['ca', index, 'key_file'], each.keyFile],
      [['ca', index, 'cert_file'], each.certFile],
      [['ca', index, 'root_key_file'], each.rootKeyFile],
      [['ca', index, 'root_cert_file'], each.rootCertFile],
      ...each.nextKeyFiles.map((file, at) => [['ca', index, 'next_key_files', at], file] as const),
    ]),
    [['tls', 'cert_file'], tls.certFile],
    [['tls', 'key_file'], tls.keyFile],
    ...otherKeys.map(({ path, file }) => [path, file] as const),
    [['admin', 'bootstrap_operator_cert_file'], admin.bootstrapOperatorCertFile],
    [['admin', 'bootstrap_operator_key_file'], admin.bootstrapOperatorKeyFile],
  ];
  const seen = new Map<string, Path>();
  const found: Violation[] = [];
  for (const [path, file] of named) {
    if (file === undefined) continue;
    const first = seen.get(file);
    if (first === undefined) seen.set(file, path);
    else if (!bothRoots(first, path) && !isKeyPair(first, path)) {
      const message = `${quote(file)} is used as both ${settingText(first, ca)} and ${settingText(path, ca)}`;
      found.push({ paths: [path, first], message, fix: 'use a separate file for each' });
    }
  }
  return found;
}

/** Several CAs may share one root. */
function bothRoots(left: Path, right: Path): boolean {
  return left.at(-1) === right.at(-1) && String(left.at(-1)).startsWith('root_');
}

/** A key and its certificate may share a file, as with HAProxy and openssl pkcs12. */
function isKeyPair(left: Path, right: Path): boolean {
  const isSameSection = left.slice(0, -1).join('.') === right.slice(0, -1).join('.');
  const names = [left.at(-1), right.at(-1)];
  return isSameSection && names.includes('key_file') && names.includes('cert_file');
}

/** Several sections have a key_file. */
function settingText(path: Path, cas: Config['ca']): string {
  const names = path.filter((part) => typeof part === 'string');
  const ca = path[0] === 'ca' && cas.length > 1 ? cas[Number(path[1])] : undefined;
  if (ca !== undefined) return `${names.at(-1)} of the CA ${quote(ca.id)}`;
  return `${names.at(-1)} in [${names.slice(0, -1).join('.')}]`;
}

/** A CA's subject attributes by type, such as CN; undefined if there is no certificate. */
export function readSubject(certFile: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return subjectParts(new X509Certificate(readCertificates(certFile)));
  } catch {
    return undefined;
  }
}
