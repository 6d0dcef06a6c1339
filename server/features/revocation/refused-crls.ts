// Reports the CRLs that a token refuses to sign. The token still works, so no outage shows this.

import type { Unavailable } from '../../../core/features/ca/issuance.ts';
import { SignatureRefused } from '../../../io/pki/x509/signer.ts';
import { check } from '../../health/check.ts';
import { unavailable } from '../ca/issuers.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly refusedCrls: RefusedCrls;
  }
}

export class RefusedCrls {
  /** The token's error, by issuer ID. */
  readonly reasons = new Map<string, string>();

  /** Notes the outcome of signing a CRL. The core retries a refusal as it does an outage. */
  async track<T>(id: string, signing: Promise<T>): Promise<T | Unavailable> {
    try {
      const signed = await signing;
      this.reasons.delete(id);
      return signed;
    } catch (error) {
      if (error instanceof SignatureRefused) this.reasons.set(id, error.message);
      return unavailable(error);
    }
  }
}

export const CRL_CHECK = check({
  finds: {
    'crl-refused': {
      severity: 'error',
      scope: 'node',
      doc:
        'The HSM refuses to sign a CRL, usually because it is too large for an Ed25519 key. ' +
        '[Replace the key](../guide/keys.md#replace-the-intermediate-key) with an ECDSA or RSA ' +
        'key, which can sign a CRL of any size.',
    },
  },
  run: ({ refusedCrls }) =>
    [...refusedCrls.reasons].map(([id, reason]) => ({
      code: 'crl-refused',
      subject: id,
      message: `The CRL of CA "${id}" cannot be signed`,
      details: [reason],
      fix: 'rely on OCSP, and roll over to an ECDSA or RSA key, for which size does not matter',
    })),
});
