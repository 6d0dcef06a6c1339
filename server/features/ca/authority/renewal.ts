// What an operator signs with the root key: the next intermediate certificate, for the same key or
// a new one, and the root's next CRL. A running server never needs the root key.
// Invariant: a root that Akamu did not create is re-signed only on request, and gets no CRL here
// unless it has one.
// Never here: checking the result (proposal.ts).

import { Hierarchy } from '../../../../core/features/ca/hierarchy.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';
import {
  type Certificate,
  type CertificatePlan,
  formatIssuer,
  formatSubject,
  isSelfIssued,
  parseCertificate,
  signCertificate,
} from '../../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../../io/pki/x509/crl.ts';
import { type Issuer, makeIssuer } from '../../../../io/pki/x509/issuer.ts';
import type { CaKey } from '../../../../io/pki/x509/keys.ts';
import { commonNamesOf, MAX_NAME_PART, withCommonName } from '../../../../io/pki/x509/name.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../../io/printable.ts';
import { crossSignedIntermediate, leadsToOldRoot, parentsOf } from './chain.ts';
import { openKey } from './checks.ts';
import { type CaConfig, CaError } from './config.ts';
import { type CaContext, type CaFiles, lifetimeMs, rootAddresses } from './create.ts';
import { keyHash } from './derive.ts';
import { generationsOf, type KeyHistory, latestGeneration } from './issuers.ts';
import { urlExtensions } from './leaf-policy.ts';
import { type CaPlanParts, floorToSecond, positiveSerial } from './profile.ts';
import type { Proposal } from './proposal.ts';
import { extensionsOf, isOwnRoot, planRenewal, planSuccessor, URL_EXTENSIONS } from './reissue.ts';
import { newestCrl, signRootCrl } from './root-list.ts';

/** One intermediate of a CA, and its parent with the private key. */
export interface Ceremony {
  readonly history: KeyHistory;
  readonly files: CaFiles;
  /** The intermediate itself, if it is self-signed. */
  readonly root: Issuer;
}

export interface RenewalOptions {
  readonly newKey?: Signer | undefined;
  /** Renew the root certificate even if it is imported or outlasts the intermediate. */
  readonly renewsRoot?: boolean;
}

/**
 * Opens the parent key of the latest intermediate, or of the latest among `candidates` that it
 * signed. Throws CaError.
 */
export function beginCeremony(
  config: CaConfig,
  history: KeyHistory,
  rootKeyFile: string,
  candidates: readonly CaFiles[] = [latestGeneration(history)],
): Ceremony {
  const latest = latestGeneration(history);
  const { certificate } = latest.issuer;
  if (isSelfIssued(certificate)) return { history, files: latest, root: latest.issuer };
  if (latest.parents.length === 0) {
    throw new CaError(
      `${config.certFile}: the certificate of the parent CA, ${formatIssuer(certificate)}, was not ` +
        'found; add it to that file, or have the parent CA sign a request from akamu ca csr',
    );
  }
  const key = openKey('root key file', rootKeyFile, config);
  if (key === undefined) {
    throw new CaError(
      `the root key was not found at ${rootKeyFile}; put it back temporarily, or pass ` +
        '--root-key FILE. If another team holds it, use akamu ca csr',
    );
  }
  for (const files of candidates.toReversed()) {
    const parent = parentsOf(files).find(({ spki }) => equalBytes(spki, key.publicKey.spki));
    if (parent !== undefined) return { history, files, root: makeIssuer(key, parent.der) };
  }
  throw new CaError(
    `${rootKeyFile}: this key does not belong to the intermediate CA's issuer, ` +
      `${formatSubject(parentsOf(latest)[0]!)}; pass that key with --root-key FILE`,
  );
}

/** Signs the next intermediate certificate, and the root's if that is due. Throws CaError. */
export function renew(
  ceremony: Ceremony,
  config: CaConfig,
  caContext: CaContext,
  { newKey, renewsRoot = false }: RenewalOptions = {},
): Proposal {
  const { files } = ceremony;
  const isCrossSigned = crossSignedIntermediate(files) !== undefined;
  if (isCrossSigned && leadsToOldRoot(files)) {
    throw new CaError(
      'both roots have signed this intermediate; finish with akamu ca switch-root first, or go ' +
        'back to the old root alone with akamu ca csr and akamu ca import',
    );
  }
  const old = files.issuer.certificate;
  const serial = positiveSerial(caContext.random(16));
  const wantedMs = floorToSecond(caContext.nowMs) + lifetimeMs(config);
  if (isSelfIssued(old) && newKey === undefined) {
    requireLater(old, wantedMs, 'raise ca_validity_years to extend it');
    const plan = planRenewal(old, files.issuer, { serial, notAfterMs: wantedMs });
    return { key: files.issuer.key, certificates: [signed(plan, files.issuer)], lists: [] };
  }
  const isDue = isOwnRoot(ceremony.root) && ceremony.root.certificate.notAfterMs < wantedMs;
  const root =
    isDue || renewsRoot
      ? renewRoot(ceremony.root, wantedMs + lifetimeMs(config), caContext)
      : ceremony.root;
  const notAfterMs = Math.min(wantedMs, root.certificate.notAfterMs);
  const fix = notAfterMs < wantedMs ? parentAdvice(root) : 'raise ca_validity_years to extend it';
  if (notAfterMs <= caContext.nowMs) throw new CaError(`cannot renew the CA: ${fix}`);
  if (newKey === undefined) requireLater(old, notAfterMs, fix);
  const plan =
    newKey === undefined
      ? planRenewal(old, root, { serial, notAfterMs })
      : planSuccessor(
          old,
          root,
          { ...successorParts(ceremony.history, newKey, config, caContext), notAfterMs },
          parentPointers(ceremony, config),
        );
  // The old root's certificate for the intermediate cannot be renewed with the new root's key.
  const alternate = isCrossSigned ? [] : (files.alternate ?? []);
  const parents = isSelfIssued(old) ? [old] : [...files.parents, ...alternate];
  const replaced = (each: Certificate): Certificate =>
    equalBytes(each.der, ceremony.root.certificate.der) ? root.certificate : each;
  const hasList = !isSelfIssued(old) && (isOwnRoot(root) || files.rootList !== undefined);
  return {
    key: newKey ?? files.issuer.key,
    certificates: [signed(plan, root), ...parents.map(replaced)],
    lists:
      hasList && isSelfIssued(root.certificate)
        ? [signCrl({ ...ceremony, root }, caContext.nowMs)]
        : [],
  };
}

/** The root's next CRL as DER: all that it has revoked for any CA, and these entries. */
export function signCrl(
  { history: { records, crls }, root }: Ceremony,
  nowMs: number,
  revoked: readonly RevokedEntry[] = [],
): Uint8Array {
  const parent = keyHash(root.certificate);
  const added = revoked.map((entry) => ({ ...entry, parent }));
  const entries = new Hierarchy(records).revokedBy(parent, added);
  return signRootCrl(root, nowMs, newestCrl(crls.get(parent) ?? [])?.number, entries);
}

/** The name, serial number and validity of an intermediate for a new key. */
export function successorParts(
  history: KeyHistory,
  { publicKey }: Pick<CaKey, 'publicKey'>,
  config: CaConfig,
  { nowMs, random }: CaContext,
): CaPlanParts {
  const taken = generationsOf(history).map(({ issuer }) => issuer.certificate.subject);
  return {
    serial: positiveSerial(random(16)),
    subject: datedName(taken.at(-1)!, taken, nowMs),
    notBeforeMs: floorToSecond(nowMs - CLOCK_GRACE_MS),
    notAfterMs: floorToSecond(nowMs) + lifetimeMs(config),
    publicKey,
  };
}

/**
 * `old` with the date in its common name. Verifiers find an issuer by name, and a CRL covers all
 * certificates issued under that name (RFC 5280 §5). So every key gets a unique name, even a second
 * key on the same day.
 */
export function datedName(
  old: Uint8Array,
  taken: readonly Uint8Array[],
  nowMs: number,
): Uint8Array {
  const base = (commonNamesOf(old, 'the name').at(-1) ?? 'CA').replace(DATE_SUFFIX, '');
  const time = new Date(nowMs).toISOString();
  const [ofDay, ofMoment] = [time.slice(0, 10), time.slice(0, 23)].map((stamp) => {
    const start = [...base].slice(0, MAX_NAME_PART - stamp.length - 1).join('');
    return withCommonName(old, `${start} ${stamp}`);
  });
  return taken.some((name) => equalBytes(name, ofDay!)) ? ofMoment! : ofDay!;
}

export function signed(plan: CertificatePlan, { key }: Pick<Issuer, 'key'>): Certificate {
  return parseCertificate(signCertificate(plan, key));
}

const DATE_SUFFIX = / \d{4}-\d\d-\d\d(?:T[\d:.]+)?$/;

/** The old certificate keeps working for clients that trust it, until it expires. */
function renewRoot(root: Issuer, notAfterMs: number, caContext: CaContext): Issuer {
  const { certificate, key } = root;
  if (!isSelfIssued(certificate)) {
    throw new CaError(`${formatSubject(certificate)} is not a root CA; omit --renew-root`);
  }
  requireLater(certificate, notAfterMs, 'omit --renew-root');
  const plan = planRenewal(certificate, root, {
    serial: positiveSerial(caContext.random(16)),
    notAfterMs,
  });
  return makeIssuer(key, signCertificate(plan, key));
}

/** Our own first root follows the configured URLs. For any other, they are in the intermediate. */
function parentPointers(
  { history, files, root }: Ceremony,
  config: CaConfig,
): readonly Uint8Array[] {
  const isFirstRoot = history.files.parents.some(({ spki }) =>
    equalBytes(spki, root.certificate.spki),
  );
  if (isFirstRoot && isOwnRoot(root)) return urlExtensions(rootAddresses(config));
  return extensionsOf(files.issuer.certificate, URL_EXTENSIONS);
}

function parentAdvice({ certificate }: Issuer): string {
  const fix = isSelfIssued(certificate)
    ? 'add --renew-root to extend the root certificate too, or use akamu ca new-root'
    : 'have that renewed first, and install it with akamu ca import';
  return `its issuer, ${formatSubject(certificate)}, is only valid until ${formatDate(certificate.notAfterMs)}; ${fix}`;
}

/** Nodes keep the certificate that expires last, so any other would have no effect. */
function requireLater(old: Certificate, notAfterMs: number, fix: string): void {
  if (notAfterMs > old.notAfterMs) return;
  throw new CaError(
    `the certificate of ${formatSubject(old)} is already valid until ${formatDate(old.notAfterMs)}; ${fix}`,
  );
}
