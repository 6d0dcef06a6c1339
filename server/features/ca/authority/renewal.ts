// What an operator signs with the root key: the next intermediate certificate, for the same key or
// a new one, and the root's next CRL. A running server never needs the root key.
// Invariant: a root that Akamu did not create is re-signed only on request, and gets no CRL here
// unless it has one.
// Never here: checking the result (proposal.ts).

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { CLOCK_GRACE_MS } from '../../../../core/lib/time.ts';
import {
  type Certificate,
  type CertificatePlan,
  isSelfIssued,
  issuerOf,
  parseCertificate,
  signCertificate,
  subjectOf,
} from '../../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../../io/pki/x509/crl.ts';
import { type Issuer, makeIssuer } from '../../../../io/pki/x509/issuer.ts';
import type { CaKey } from '../../../../io/pki/x509/keys.ts';
import { commonNamesOf, MAX_NAME_PART, withCommonName } from '../../../../io/pki/x509/name.ts';
import { dayOf } from '../../../../io/printable.ts';
import { parentsOf } from './chain.ts';
import { openKey } from './checks.ts';
import { type CaConfig, CaError } from './config.ts';
import { type CaDoor, type CaFiles, lifetimeMs, rootAddresses } from './create.ts';
import { generationsOf, latestOf, type Succession } from './issuers.ts';
import { pointers } from './leaf-policy.ts';
import { type CaPlanParts, positiveSerial, wholeSecond } from './profile.ts';
import type { Proposal } from './proposal.ts';
import { extensionsOf, isOwnRoot, POINTERS, planRenewal, planSuccessor } from './reissue.ts';
import { signRootList } from './root-list.ts';

/** One intermediate of a CA, and its parent with the private key. */
export interface Ceremony {
  readonly whole: Succession;
  readonly files: CaFiles;
  /** The intermediate itself, if it is self-signed. */
  readonly root: Issuer;
}

export interface RenewalOptions {
  readonly newKey?: CaKey | undefined;
  /** Renew the root certificate even if it is imported or outlasts the intermediate. */
  readonly renewsRoot?: boolean;
}

/**
 * Opens the parent key of the latest intermediate, or of the latest among `candidates` that it
 * signed. Throws CaError.
 */
export function beginCeremony(
  config: CaConfig,
  whole: Succession,
  rootKeyFile: string,
  candidates: readonly CaFiles[] = [latestOf(whole)],
): Ceremony {
  const latest = latestOf(whole);
  const { certificate } = latest.issuer;
  if (isSelfIssued(certificate)) return { whole, files: latest, root: latest.issuer };
  if (latest.above.length === 0) {
    throw new CaError(
      `${config.certFile}: the certificate of the parent CA, ${issuerOf(certificate)}, was not ` +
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
    if (parent !== undefined) return { whole, files, root: makeIssuer(key, parent.der) };
  }
  throw new CaError(
    `${rootKeyFile}: this key does not belong to the intermediate CA's issuer, ` +
      `${issuerOf(certificate)}; pass that key with --root-key FILE`,
  );
}

/** Signs the next intermediate certificate, and the root's if that is due. Throws CaError. */
export function renew(
  ceremony: Ceremony,
  config: CaConfig,
  door: CaDoor,
  { newKey, renewsRoot = false }: RenewalOptions = {},
): Proposal {
  const { files } = ceremony;
  const old = files.issuer.certificate;
  const serial = positiveSerial(door.random(16));
  const wantedMs = wholeSecond(door.nowMs) + lifetimeMs(config);
  if (isSelfIssued(old) && newKey === undefined) {
    requireLater(old, wantedMs, 'raise ca_validity_years to extend it');
    const plan = planRenewal(old, files.issuer, { serial, notAfterMs: wantedMs });
    return { key: files.issuer.key, certificates: [signed(plan, files.issuer)], lists: [] };
  }
  const isDue = isOwnRoot(ceremony.root) && ceremony.root.certificate.notAfterMs < wantedMs;
  const root =
    isDue || renewsRoot
      ? renewRoot(ceremony.root, wantedMs + lifetimeMs(config), door)
      : ceremony.root;
  const notAfterMs = Math.min(wantedMs, root.certificate.notAfterMs);
  const fix = notAfterMs < wantedMs ? parentAdvice(root) : 'raise ca_validity_years to extend it';
  if (notAfterMs <= door.nowMs) throw new CaError(`cannot renew the CA: ${fix}`);
  if (newKey === undefined) requireLater(old, notAfterMs, fix);
  const plan =
    newKey === undefined
      ? planRenewal(old, root, { serial, notAfterMs })
      : planSuccessor(
          old,
          root,
          { ...successorParts(ceremony.whole, newKey, config, door), notAfterMs },
          parentPointers(ceremony, config),
        );
  const parents = isSelfIssued(old) ? [old] : [...files.above, ...(files.alternate ?? [])];
  const replaced = (each: Certificate): Certificate =>
    equalBytes(each.der, ceremony.root.certificate.der) ? root.certificate : each;
  const hasList = !isSelfIssued(old) && (isOwnRoot(root) || files.rootList !== undefined);
  return {
    key: newKey ?? files.issuer.key,
    certificates: [signed(plan, root), ...parents.map(replaced)],
    lists:
      hasList && isSelfIssued(root.certificate)
        ? [signList({ ...ceremony, root }, door.nowMs)]
        : [],
  };
}

/** The root's next CRL as DER, with these entries added. */
export function signList(
  { files, root }: Ceremony,
  nowMs: number,
  revoked: readonly RevokedEntry[] = [],
): Uint8Array {
  return signRootList(root, nowMs, files.rootList, revoked);
}

/** The name, serial number and validity of an intermediate for a new key. */
export function successorParts(
  whole: Succession,
  { publicKey }: Pick<CaKey, 'publicKey'>,
  config: CaConfig,
  { nowMs, random }: CaDoor,
): CaPlanParts {
  const taken = generationsOf(whole).map(({ issuer }) => issuer.certificate.subject);
  return {
    serial: positiveSerial(random(16)),
    subject: datedName(taken.at(-1)!, taken, nowMs),
    notBeforeMs: wholeSecond(nowMs - CLOCK_GRACE_MS),
    notAfterMs: wholeSecond(nowMs) + lifetimeMs(config),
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
function renewRoot(root: Issuer, notAfterMs: number, door: CaDoor): Issuer {
  const { certificate, key } = root;
  if (!isSelfIssued(certificate)) {
    throw new CaError(`${subjectOf(certificate)} is not a root CA; omit --renew-root`);
  }
  requireLater(certificate, notAfterMs, 'omit --renew-root');
  const plan = planRenewal(certificate, root, {
    serial: positiveSerial(door.random(16)),
    notAfterMs,
  });
  return makeIssuer(key, signCertificate(plan, key));
}

/** Our own first root follows the configured URLs. For any other, they are in the intermediate. */
function parentPointers({ whole, files, root }: Ceremony, config: CaConfig): readonly Uint8Array[] {
  const isFirstRoot = whole.files.above.some(({ spki }) => equalBytes(spki, root.certificate.spki));
  if (isFirstRoot && isOwnRoot(root)) return pointers(rootAddresses(config));
  return extensionsOf(files.issuer.certificate, POINTERS);
}

function parentAdvice({ certificate }: Issuer): string {
  const fix = isSelfIssued(certificate)
    ? 'add --renew-root to extend the root certificate too, or use akamu ca new-root'
    : 'have that renewed first, and install it with akamu ca import';
  return `its issuer, ${subjectOf(certificate)}, is only valid until ${dayOf(certificate.notAfterMs)}; ${fix}`;
}

/** Nodes keep the certificate that expires last, so any other would have no effect. */
function requireLater(old: Certificate, notAfterMs: number, fix: string): void {
  if (notAfterMs > old.notAfterMs) return;
  throw new CaError(
    `the certificate of ${subjectOf(old)} is already valid until ${dayOf(old.notAfterMs)}; ${fix}`,
  );
}
