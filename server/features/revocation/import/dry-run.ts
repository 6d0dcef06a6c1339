// What a dry run would have stored by now. The server stores nothing, so it cannot match index.txt
// with the new certificates, or tell which of them a CRL covers.

import { timestampBound } from '../../../../core/crdt/hlc.ts';
import type { CertificateFacts } from '../../../../core/features/revocation/coverage.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { certificateFacts } from './facts.ts';
import { type Indexed, mismatch, parseIndexLine } from './index-file.ts';
import type { ImportResult } from './schemas.ts';

type Planned = Indexed & CertificateFacts & { readonly ca: string };

export class DryRun {
  /** The issuers that would have revoked each serial number. */
  readonly #revoked = new Map<string, readonly string[]>();
  readonly #certificates = new Map<string, Planned>();

  addRevocation(ca: string, serial: string): void {
    this.#revoked.set(serial, [...(this.#revoked.get(serial) ?? []), ca]);
  }

  addCertificate(ca: string, pem: string): void {
    const certificate = parseCertificate(fromPem(pem)[0]!.der);
    const facts = certificateFacts(certificate, timestampBound(Date.now()));
    const { notAfterMs, subject } = certificate;
    // A view would keep the whole certificate in memory.
    const planned = { ...facts, ca, notAfterMs, subject: Uint8Array.from(subject) };
    this.#certificates.set(facts.serial, planned);
  }

  /** Corrects the server's result for a line of index.txt. */
  match(text: string, result: ImportResult): ImportResult {
    if (result.outcome !== 'unmatched' && result.outcome !== 'imported') return result;
    const line = parseIndexLine(text);
    const { serial, revocation } = line;
    const certificate = this.#certificates.get(serial);
    if (certificate === undefined) {
      const isKnown = result.outcome === 'unmatched' && this.#revoked.has(serial);
      return isKnown ? { serial, outcome: 'known' } : result;
    }
    const detail = mismatch(line, certificate);
    if (detail !== undefined) return { serial, outcome: 'mismatch', detail };
    return { serial, ca: certificate.ca, outcome: revocation ? 'imported' : 'known' };
  }

  /** The new certificates that would count as valid. */
  valid(): readonly Planned[] {
    return [...this.#certificates.values()].filter(({ ca, serial }) => {
      return !this.#revoked.get(serial)?.includes(ca);
    });
  }
}
