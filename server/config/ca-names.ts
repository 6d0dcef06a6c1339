// Checks that a CA's certificate has the name that the configuration gives it. The name is fixed
// when the CA is created, so editing it in the file later has no effect.
// Invariant: a missing or unreadable certificate is not reported here; the server reports it at
// startup.

import { X509Certificate } from 'node:crypto';
import { readCertificates } from '../../io/pki/credentials.ts';
import { subjectParts } from '../../io/pki/subject.ts';
import { quote } from '../../io/printable.ts';
import type { Config } from './setting/config.ts';
import type { Violation } from './violation.ts';

/** The name's attributes, as the file and as certificates spell them. */
const PARTS = [
  ['common_name', 'commonName', 'CN'],
  ['organization', 'organization', 'O'],
] as const;

export function nameWarnings({ ca }: Config): readonly Violation[] {
  return ca.flatMap((each, index) => {
    const subject = subjectOf(each.certFile);
    return PARTS.flatMap(([key, field, type]) => {
      const made = subject?.[type];
      if (typeof made !== 'string' || made === each[field]) return [];
      return [
        {
          paths: [['ca', index, key]],
          message: `this CA was created with ${key} = ${quote(made)}, which cannot be changed`,
          fix: `use ${quote(made)}; a different name requires a new CA`,
        },
      ];
    });
  });
}

/** A CA's subject attributes by type, such as CN; undefined if there is no certificate. */
export function subjectOf(certFile: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return subjectParts(new X509Certificate(readCertificates(certFile)));
  } catch {
    return undefined;
  }
}
