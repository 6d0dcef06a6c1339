// CA certificates, CRLs and histories in memory, with exact dates. No file or process is needed.

import { randomBytes, sign } from 'node:crypto';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { objectIdentifier, sequence } from '../../../io/pki/der.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { signCertificate } from '../../../io/pki/x509/certificate.ts';
import * as x509 from '../../../io/pki/x509/extensions.ts';
import { type Issuer, keyIdOf, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { type CaKey, generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { findParentChains } from '../chain/chain.ts';
import { CRL_LABEL, signRootCrl } from '../chain/root-crl.ts';
import { filesToPublish, type NewFile, type Proposal } from '../changes/proposal.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { LaterFile } from '../files/ca-files.ts';
import { buildKeyHistory, latestGeneration } from '../history/key-history.ts';
import { CA_KEY_USAGES, floorToSecond, positiveSerial } from '../profile.ts';
import { NO_HISTORY } from './open-ca.ts';

/** The real time, because TLS verifies by it. */
export const NOW_MS: number = floorToSecond(Date.now());
export const NOW = { nowMs: NOW_MS, random: randomBytes };
export const SECRET: ClusterSecret = ClusterSecret.of(new Uint8Array(32));
export const CONFIG: AuthorityConfig = {
  ...{ id: 'default', keyFile: 'unused/key.pem', certFile: 'unused/cert.pem', commonName: 'CA' },
  ...{ keyType: 'ec:P-256', validityDays: 90, caValidityYears: 2 },
};

export const day = (days: number): number => NOW_MS + days * DAY_MS;
export const newKey = (): CaKey => generateCaKey('ec:P-256', randomBytes);
export const certificates = (...cas: readonly Issuer[]) => cas.map((ca) => ca.certificate);
export const pemOf = (ca: Issuer): string => toPem('CERTIFICATE', ca.certificate.der);

export type TestCa = Issuer & { readonly key: CaKey };

export interface Terms {
  /** Absent for a root, which counts as Akamu's own unless it has a path length or an extension. */
  readonly by?: Issuer;
  readonly key?: CaKey;
  readonly notBeforeMs?: number;
  readonly notAfterMs?: number;
  readonly pathLength?: number;
  readonly more?: readonly Uint8Array[];
  /** Replaces all other extensions. */
  readonly extensions?: readonly Uint8Array[];
}

export function certify(commonName: string, terms: Terms = {}): TestCa {
  const { by, key = newKey(), notBeforeMs = day(-100), more = [] } = terms;
  const subject = encodeName({ commonName });
  const plan = {
    ...{ serial: positiveSerial(randomBytes(16)), subject, spki: key.publicKey.spki, notBeforeMs },
    issuer: by?.certificate.subject ?? subject,
    notAfterMs: terms.notAfterMs ?? day(by ? 100 : 5000),
    extensions: terms.extensions ?? [
      x509.keyUsage(CA_KEY_USAGES),
      x509.basicConstraintsCa(terms.pathLength),
      x509.subjectKeyIdentifier(keyIdOf(key.publicKey.bits)),
      ...(by ? [x509.authorityKeyIdentifier(by.keyId)] : []),
      ...more,
    ],
  };
  return { ...makeIssuer(key, signCertificate(plan, by?.key ?? key)), key };
}

export function withSha1(ca: TestCa): TestCa {
  const signatureAlgorithm = sequence(objectIdentifier('1.2.840.10045.4.1'));
  const key = { ...ca.key, signatureAlgorithm };
  return { ...ca, key: { ...key, sign: (message) => sign('sha1', message, ca.key.toPem()) } };
}

/** A CRL that revokes these certificates for a key compromise. */
export function crlFile(by: Issuer, ...revoked: readonly Issuer[]): NewFile {
  const entries = certificates(...revoked).map(({ serial }) => ({
    serial,
    atMs: NOW_MS,
    reason: 1,
  }));
  return { pem: toPem(CRL_LABEL, signRootCrl(by, NOW_MS, 0n, entries)) };
}

export function proposalOf(issuing: Issuer, ...parents: readonly Issuer[]): Proposal {
  const { key, certificate } = issuing;
  return { key, certificates: [certificate, ...certificates(...parents)], lists: [] };
}

/** A CA with this chain in its files. It also serves as the ceremony of its first parent. */
export class CaInMemory {
  readonly secret = SECRET;
  readonly chain: readonly Issuer[];
  readonly later: readonly LaterFile[];
  readonly history;
  readonly files;
  readonly root: Issuer;

  constructor(chain: readonly Issuer[], later: readonly LaterFile[] = []) {
    const [issuer, ...parents] = chain as [Issuer, ...Issuer[]];
    const files = { issuer, ...findParentChains(issuer.certificate, certificates(...parents)) };
    const inputs = { ...NO_HISTORY, nowMs: NOW_MS, secret: SECRET, later };
    this.chain = chain;
    this.later = later;
    this.history = buildKeyHistory(CONFIG.id, files, inputs);
    this.files = latestGeneration(this.history);
    this.root = parents[0] ?? issuer;
  }

  with(...files: readonly NewFile[]): CaInMemory {
    const added = files.map((file, at) => ({ ...file, atMs: NOW_MS + this.later.length + at }));
    return new CaInMemory(this.chain, [...this.later, ...added]);
  }

  after(proposal: Proposal): CaInMemory {
    return this.with(...filesToPublish(proposal, this));
  }
}

export const caOf = (...chain: readonly Issuer[]): CaInMemory => new CaInMemory(chain);

/** A new CA under a new root. */
export function under(rootTerms: Terms, terms: Terms = {}): CaInMemory {
  const by = certify('Root', rootTerms);
  return caOf(certify('CA', { by, ...terms }), by);
}

export const ACCEPTED = /^accepted$/;

/** Each action must throw a CaError with a matching message, or succeed if that is ACCEPTED. */
export function assertOutcomes(cases: readonly (readonly [() => unknown, RegExp])[]): void {
  for (const [action, expected] of cases) {
    let outcome = 'accepted';
    try {
      action();
    } catch (error) {
      if (!(error instanceof CaError)) throw error;
      outcome = error.message;
    }
    assert.match(outcome, expected, `${action} must give ${expected}, not: ${outcome}`);
  }
}
