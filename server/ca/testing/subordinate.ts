// A subordinate CA as `akamu ca sign` signs it, for tests that record it themselves.

import { randomBytes } from 'node:crypto';
import { toPem } from '../../../io/pki/pem.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { signCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import type { OpenedCa } from '../ca.ts';
import { CSR_LABEL } from '../changes/external-parent.ts';
import { beginCeremony, signed } from '../changes/renewal.ts';
import { planSubordinate } from '../changes/subordinate.ts';
import { type AuthorityConfig, caPaths } from '../config.ts';

/** The CSR and the certificate, in PEM. */
export function subordinateOf(
  config: AuthorityConfig,
  { history }: OpenedCa,
  commonName = 'Mesh CA',
) {
  const key = generateCaKey('ec:P-256', randomBytes);
  const subject = encodeName({ commonName });
  const ceremony = beginCeremony(config, history!, caPaths(config).rootKey);
  const terms = {
    subject,
    publicKey: key.publicKey,
    days: 90,
    pathLength: 0,
    permittedNames: [],
    allowsAnyUri: false,
  };
  const plan = planSubordinate(ceremony, config, { nowMs: Date.now(), random: randomBytes }, terms);
  return {
    csr: toPem(CSR_LABEL, signCsr(key, subject, [])),
    pem: toPem('CERTIFICATE', signed(plan, ceremony.root).der),
  };
}
