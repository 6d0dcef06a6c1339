// What a dry run would have stored by now. The server stores nothing, so it cannot match index.txt
// with the new certificates, or tell which of them a CRL covers.

import { timestampBound } from '../../../../core/crdt/hlc.ts';
import type { CertificateFacts } from '../../../../core/features/revocation/coverage.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { certificateFacts, wasIssuedByAkamu } from './facts.ts';
import { type Indexed, isHold, mismatch, parseIndexLine } from './index-file.ts';
import type { ImportResult } from './schemas.ts';

export type Planned = Indexed &
  CertificateFacts & { readonly ca: string; readonly needsEvidence: boolean };

export class DryRun {
  readonly certificates = new Map<string, Planned>();

  /** Takes the server's result for a certificate or a line of an archive, and corrects it. */
  addCertificate(text: string, result: ImportResult): ImportResult {
    if (result.outcome !== 'imported') return result;
    const line = text.startsWith('{') ? JSON.parse(text) : { pem: text };
    const certificate = parseCertificate(fromPem(line.pem)[0]!.der);
    const { serial, notAfterMs, subject } = certificate;
    const ca = result.ca!;
    const earlier = this.certificates.get(serial);
    if (earlier !== undefined) {
      const isSame =
        earlier.ca === ca &&
        earlier.notAfterMs === notAfterMs &&
        equalBytes(earlier.subject, subject);
      return isSame ? result : { ...result, outcome: 'serial-taken' };
    }
    const facts = certificateFacts(certificate, timestampBound(Date.now()));
    const needsEvidence = !wasIssuedByAkamu(line);
    // A view would keep the whole certificate in memory.
    const copy = Uint8Array.from(subject);
    this.certificates.set(serial, { ...facts, ca, needsEvidence, notAfterMs, subject: copy });
    return result;
  }

  /** Corrects the server's result for a line of index.txt. */
  match(text: string, result: ImportResult): ImportResult {
    const certificate = this.certificates.get(result.serial ?? '');
    if (certificate === undefined || result.outcome === 'invalid') return result;
    const line = parseIndexLine(text);
    const { serial, revocation } = line;
    const detail = mismatch(line, certificate);
    if (detail !== undefined) return { serial, outcome: 'mismatch', detail };
    const outcome = revocation ? 'imported' : 'known';
    return { serial, ca: certificate.ca, outcome, isHold: isHold(line) };
  }
}
