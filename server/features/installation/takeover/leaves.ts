// Summarizes the leaves in another CA's folder: which CAs issued them, and which URLs they contain.
// Invariant: issuers are matched by name only, so this is for advice and never for trust.

import type { Certificate } from '../../../../io/pki/x509/certificate.ts';
import { crlUrlsOf } from '../../../../io/pki/x509/distribution-point.ts';
import { accessUrlsOf, findExtension } from '../../../../io/pki/x509/extension-reader.ts';
import { isSameName } from '../../../../io/pki/x509/name.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { readPurposes } from '../../../ca/chain/limits.ts';

export interface OldUrl {
  readonly kind: 'CRL' | 'OCSP' | 'issuer';
  readonly url: string;
  /** When the last certificate with this URL expires. */
  readonly untilMs: number;
}

interface Issued {
  readonly issuer: Uint8Array;
  readonly urls: Map<string, OldUrl>;
}

export class Leaves {
  readonly #byIssuer = new Map<string, Issued>();

  /** Throws X509Refusal or DerError. */
  add({ issuer, extensions, notAfterMs: untilMs }: Certificate): void {
    const usage = findExtension(extensions, 'extKeyUsage');
    // Even an offline root signs the certificate of its OCSP responder.
    if (usage && readPurposes(usage.value).has(OID.ocspSigning)) return;
    const name = Buffer.from(issuer).toString('latin1');
    const issued = this.#byIssuer.getOrInsert(name, { issuer, urls: new Map() });
    const found = [
      ['CRL', crlUrlsOf(extensions)],
      ['OCSP', accessUrlsOf(extensions, 'accessOcsp')],
      ['issuer', accessUrlsOf(extensions, 'accessCaIssuers')],
    ] as const;
    for (const [kind, urls] of found) {
      for (const url of urls) {
        const id = `${kind} ${url}`;
        if (untilMs > (issued.urls.get(id)?.untilMs ?? 0))
          issued.urls.set(id, { kind, url, untilMs });
      }
    }
  }

  hasAnyOf(ca: Certificate): boolean {
    return this.#issuedBy(ca).length > 0;
  }

  hasIssuerBesides(cas: readonly Certificate[]): boolean {
    return new Set(cas.flatMap((ca) => this.#issuedBy(ca))).size < this.#byIssuer.size;
  }

  /** The URLs in this CA's unexpired leaves, those that are needed longest first. */
  urlsOf(ca: Certificate, nowMs: number): readonly OldUrl[] {
    return this.#issuedBy(ca)
      .flatMap(({ urls }) => [...urls.values()])
      .filter(({ untilMs }) => untilMs > nowMs)
      .sort((a, b) => b.untilMs - a.untilMs);
  }

  #issuedBy({ subject }: Certificate): readonly Issued[] {
    return [...this.#byIssuer.values()].filter(({ issuer }) => isSameName(issuer, subject));
  }
}
