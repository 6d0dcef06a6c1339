// Gives a member many certificates quickly, by importing them.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { signCertificate } from '../../../../io/pki/x509/certificate.ts';
import { subjectAltName } from '../../../../io/pki/x509/extensions.ts';
import { encodeName } from '../../../../io/pki/x509/name.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import type { Member } from '../../../testing/member.ts';
import { akamuAt } from './commands.ts';
import { NOW_MS, SPKI } from './leaves.ts';

/** They all have the same key, and are valid for a day. */
export async function importCertificates(
  member: Member,
  serials: readonly string[],
  nameOf: (index: number) => string,
): Promise<void> {
  const { key, certificate } = member.authority.issuer;
  const pems = serials.map((serial, index) => {
    const plan = {
      serial: Buffer.from(serial, 'hex'),
      issuer: certificate.subject,
      subject: encodeName({}),
      spki: SPKI,
      extensions: [subjectAltName([{ type: 'dns', value: nameOf(index) }], 'critical')],
      notBeforeMs: NOW_MS,
      notAfterMs: NOW_MS + DAY_MS,
    };
    return toPem('CERTIFICATE', signCertificate(plan, key));
  });
  const file = join(tempDir(), 'bundle.pem');
  writeFileSync(file, pems.join(''));
  await akamuAt(member, ['cert', 'import', file]);
}
