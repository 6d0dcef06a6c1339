// A CA, and certificates and CRLs such as another program would have signed with its key.

import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { buildCrl, type CrlContent } from '../../../../io/pki/x509/crl.ts';
import { subjectAltName } from '../../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import { openCa } from '../../../ca/testing/open-ca.ts';

export const NOW_MS = Math.floor(Date.now() / 1000) * 1000;
/** 491231000000Z in index.txt. */
export const EXPIRY_MS = Date.UTC(2049, 11, 31);

/** A CA that is 30 days old at `nowMs`. */
export function newCa(nowMs: number): OpenedCa {
  const directory = tempDir();
  return openCa(
    {
      id: 'a',
      keyFile: join(directory, 'key.pem'),
      certFile: join(directory, 'ca.pem'),
      keyType: 'ec:P-256',
      validityDays: 90,
      caValidityYears: 10,
      commonName: 'CA',
    },
    { nowMs: nowMs - 30 * DAY_MS, random: randomBytes },
  );
}

export const CA = newCa(NOW_MS);
export const SPKI = generateCaKey('ec:P-256', randomBytes).publicKey.spki;

/** As PEM, for /CN=a. */
export function leaf(serial: string, { names = ['a.test'], ...changes }: LeafChanges = {}): string {
  const sans = names.map((value) => ({ type: 'dns', value }) as const);
  const plan = {
    serial: Buffer.from(serial, 'hex'),
    issuer: CA.issuer.certificate.subject,
    subject: encodeName({ commonName: 'a' }),
    notBeforeMs: NOW_MS - DAY_MS,
    notAfterMs: EXPIRY_MS,
    spki: SPKI,
    extensions: [subjectAltName(sans, 'not critical')],
  };
  return toPem('CERTIFICATE', signCertificate({ ...plan, ...changes }, CA.issuer.key));
}

type LeafChanges = Partial<Parameters<typeof signCertificate>[0]> & { names?: readonly string[] };

export function crl(changes: Partial<CrlContent> = {}): Uint8Array {
  const period = { thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + DAY_MS };
  return buildCrl({ issuer: CA.issuer, number: 1, revoked: [], ...period, ...changes });
}

/** A line of index.txt for a certificate from `leaf`. */
export function indexLine(status: 'V' | 'R' | 'S', serial: string, name = 'a'): string {
  const revokedAt = status === 'R' ? '240101000000Z' : '';
  return [status, '491231000000Z', revokedAt, serial, 'unknown', `/CN=${name}`].join('\t');
}
