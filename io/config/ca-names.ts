// Whether a CA is called what the configuration says. The name goes into certificates when the CA
// is made, and to change it in the file later changes nothing.
// Invariant: a certificate that is missing or cannot be read is no matter of names: the server says
// so when it starts.

import { X509Certificate } from 'node:crypto';
import { subjectParts } from '../crypto/subject.ts';
import { readCertificates } from '../files/credentials.ts';
import { quote } from './error.ts';
import type { Config } from './setting/config.ts';
import type { Violation } from './violation.ts';

/** The parts of the name, as the file and as certificates call them. */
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

/** The parts of a CA's name by their types, such as CN; undefined when there is no certificate. */
export function subjectOf(certFile: string): Readonly<Record<string, unknown>> | undefined {
  try {
    return subjectParts(new X509Certificate(readCertificates(certFile)));
  } catch {
    return undefined;
  }
}
