// What an operator signs with the root key: the next intermediate certificate, for the same key or
// a new one, and the root's next CRL. A running server never needs the root key.
// Invariant: a root that Akamu did not create is re-signed only on request, and gets no CRL here
// unless Akamu has seen one.
// Never here: checking the result (proposal.ts).

import { resolve } from 'node:path';
import { Hierarchy } from '../../../core/features/ca/hierarchy.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { type Explanation, withContext } from '../../../core/lib/explanation.ts';
import { CLOCK_GRACE_MS } from '../../../core/lib/time.ts';
import {
  type Certificate,
  type CertificatePlan,
  formatIssuer,
  formatSubject,
  isSelfIssued,
  parseCertificate,
  signCertificate,
} from '../../../io/pki/x509/certificate.ts';
import type { RevokedEntry } from '../../../io/pki/x509/crl.ts';
import { type Issuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { type CaKey, isInMemory } from '../../../io/pki/x509/keys.ts';
import { commonNamesOf, fitName, withCommonName } from '../../../io/pki/x509/name.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../io/printable.ts';
import { crossSignedIntermediate, leadsToOldRoot, parentsOf } from '../chain/chain.ts';
import { newestFirst, signRootCrl } from '../chain/root-crl.ts';
import { type AuthorityConfig, CaError, caPaths } from '../config.ts';
import type { CaContext, CaFiles } from '../files/ca-files.ts';
import { lifetimeMs, rootAddresses } from '../files/create.ts';
import { openKey } from '../files/read.ts';
import { keyHash } from '../history/derive.ts';
import { generationsOf, type KeyHistory, latestGeneration } from '../history/key-history.ts';
import { requireUnrevoked } from '../history/revoked-key.ts';
import { urlExtensions } from '../leaves/leaf-policy.ts';
import { type CaPlanParts, floorToSecond, positiveSerial } from '../profile.ts';
import type { Proposal } from './proposal.ts';
import { isOwnRoot, planRenewal, planSuccessor, urlExtensionsOf } from './reissue.ts';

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
  config: AuthorityConfig,
  history: KeyHistory,
  rootKeyFile: string,
  candidates: readonly CaFiles[] = [latestGeneration(history)],
): Ceremony {
  const latest = latestGeneration(history);
  const { certificate } = latest.issuer;
  if (isSelfIssued(certificate)) return { history, files: latest, root: latest.issuer };
  if (latest.parents.length === 0) {
    throw new CaError({
      problem: `${config.certFile}: the certificate of the parent CA, ${formatIssuer(certificate)}, was not found`,
      fix: 'add it to that file, or have the parent CA sign a request from akamu ca csr',
    });
  }
  const key = openRootKey(config, rootKeyFile);
  for (const files of candidates.toReversed()) {
    // Of two parents, the older one can still replace a revoked key.
    const parents = [...parentsOf(files), ...(files.revocation ? files.parents.slice(0, 1) : [])];
    const parent = parents.find(({ spki }) => equalBytes(spki, key.publicKey.spki));
    if (parent !== undefined) return { history, files, root: makeIssuer(key, parent.der) };
  }
  // A stopped server's later keys count as missing, and they may be under another root.
  const hint =
    history.missing.length > 0 ? '. A later root needs a running server; start it first' : '';
  throw new CaError({
    problem:
      `${rootKeyFile}: this key does not belong to the intermediate CA's issuer, ` +
      `${formatSubject(parentsOf(latest)[0]!)}`,
    fix: `pass that key with --root-key FILE${hint}`,
  });
}

/** Throws CaError. */
export function openRootKey(config: AuthorityConfig, rootKeyFile: string): Signer {
  // `akamu ca encrypt` cannot reach a key that is kept offline.
  const isOffline = resolve(rootKeyFile) !== resolve(caPaths(config).rootKey);
  const access = isOffline ? { ...config, requireEncryptedKey: false } : config;
  const key = openKey('root key file', rootKeyFile, access);
  if (key === undefined) {
    throw new CaError({
      problem: `the root key was not found at ${rootKeyFile}`,
      fix: 'mount its medium, and pass its path with --root-key FILE. If another team holds it, use akamu ca csr',
    });
  }
  // An EC key's file includes the public key, which still matches the root after damage to the rest.
  const { spki } = key.publicKey;
  if (isInMemory(key) && !key.verify(spki, key.sign(spki))) {
    throw new CaError({ problem: `${rootKeyFile}: this key is damaged`, fix: 'use another copy' });
  }
  return key;
}

/** Signs the next intermediate certificate, and the root's if that is due. Throws CaError. */
export function renew(
  ceremony: Ceremony,
  config: AuthorityConfig,
  caContext: CaContext,
  { newKey, renewsRoot = false }: RenewalOptions = {},
): Proposal {
  const { files } = ceremony;
  const isCrossSigned = crossSignedIntermediate(files) !== undefined;
  if (isCrossSigned && leadsToOldRoot(files)) requireAbandonedMove(ceremony);
  const old = files.issuer.certificate;
  // No advice about its validity would help a revoked key.
  if (newKey === undefined) requireUnrevoked(ceremony.history, old.spki);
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
  const limit = notAfterMs < wantedMs ? parentLimit(root) : undefined;
  const fix = limit?.fix ?? 'raise ca_validity_years to extend it';
  if (notAfterMs <= caContext.nowMs)
    throw new CaError(withContext('cannot renew the CA', limit ?? fix));
  if (newKey === undefined) requireLater(old, notAfterMs, fix, limit?.problem);
  const urls = rootUrls(ceremony, config);
  const plan =
    newKey === undefined
      ? planRenewal(old, root, { serial, notAfterMs }, urls)
      : planSuccessor(
          old,
          root,
          { ...successorParts(ceremony.history, newKey, config, caContext), notAfterMs },
          urls,
        );
  // The old root's certificate for the intermediate cannot be renewed with the new root's key.
  const alternate = isCrossSigned ? [] : (files.alternate ?? []);
  const parents = isSelfIssued(old) ? [old] : [...files.parents, ...alternate];
  const replaced = (each: Certificate): Certificate =>
    equalBytes(each.der, ceremony.root.certificate.der) ? root.certificate : each;
  const hasList = !isSelfIssued(old) && knowsRevocations({ ...ceremony, root });
  return {
    key: newKey ?? files.issuer.key,
    certificates: [signed(plan, root), ...parents.map(replaced)],
    lists:
      hasList && isSelfIssued(root.certificate)
        ? [signCrl({ ...ceremony, root }, caContext.nowMs)]
        : [],
  };
}

/** False if another tool may have revoked certificates with this key, and no full CRL says which. */
export function knowsRevocations({ history, root }: Pick<Ceremony, 'history' | 'root'>): boolean {
  const crls = history.crls.get(keyHash(root.certificate)) ?? [];
  return isOwnRoot(root) || crls.some(({ isFull }) => isFull);
}

/** The root's next CRL as DER: all that it has revoked for any CA, and these entries. */
export function signCrl(
  { history: { records, crls }, root }: Pick<Ceremony, 'history' | 'root'>,
  nowMs: number,
  revoked: readonly RevokedEntry[] = [],
): Uint8Array {
  const parent = keyHash(root.certificate);
  const added = revoked.map((entry) => ({ ...entry, parent }));
  const entries = new Hierarchy(records).revokedBy(parent, added);
  return signRootCrl(root, nowMs, newestFirst(crls.get(parent) ?? [])[0]?.number, entries);
}

/** The name, serial number and validity of an intermediate for a new key. */
export function successorParts(
  history: KeyHistory,
  { publicKey }: Pick<CaKey, 'publicKey'>,
  config: AuthorityConfig,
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
  // A self-signed CA's new root and intermediate get their names from one base, at the same moment.
  const nextMoment = new Date(nowMs + 1).toISOString();
  const names = [time.slice(0, 10), time.slice(0, 23), nextMoment.slice(0, 23)].map((stamp) => {
    return withCommonName(old, fitName(base, ` ${stamp}`));
  });
  return names.find((name) => !taken.some((each) => equalBytes(each, name))) ?? names.at(-1)!;
}

/**
 * The URL extensions of a certificate that the ceremony's root signs. For a root of our own, they
 * follow the configuration, whose hostname may have changed. Any other root's stay as they are.
 */
export function rootUrls(ceremony: Ceremony, config: AuthorityConfig): readonly Uint8Array[] {
  const urls = isOwnRoot(ceremony.root) ? configuredUrls(ceremony, config) : [];
  return urls.length > 0 ? urls : urlExtensionsOf(ceremony.files.issuer.certificate);
}

/** A later root is served under the tag of the first intermediate that it signed. */
export function laterRootUrls(config: AuthorityConfig, tag: string): readonly Uint8Array[] {
  const { rootCrlUrl: crlUrl, parentUrl: issuerUrl } =
    config.successorAddresses?.(`${config.id}.${tag}`) ?? {};
  return urlExtensions({ ...(crlUrl && { crlUrl }), ...(issuerUrl && { issuerUrl }) });
}

export function signed(plan: CertificatePlan, { key }: Pick<Issuer, 'key'>): Certificate {
  return parseCertificate(signCertificate(plan, key));
}

export const DATE_SUFFIX: RegExp = / \d{4}-\d\d-\d\d(?:T[\d:.]+)?$/;

/** A revoked key cannot switch roots, so only then may the old root alone sign its successor. */
function requireAbandonedMove({ files, root }: Ceremony): void {
  if (files.revocation === undefined) {
    throw new CaError({
      problem: 'both roots have signed this intermediate',
      fix:
        'finish with akamu ca switch-root first, or go back to the old root alone with akamu ' +
        'ca csr and akamu ca import',
    });
  }
  if (equalBytes(root.certificate.spki, files.parents[0]!.spki)) return;
  throw new CaError({
    problem: 'this intermediate was revoked before the switch to the new root',
    fix: "run akamu ca renew --new-key with the old root's key, and then repeat akamu ca new-root",
  });
}

/** The old certificate keeps working for clients that trust it, until it expires. */
function renewRoot(root: Issuer, notAfterMs: number, caContext: CaContext): Issuer {
  const { certificate, key } = root;
  if (!isSelfIssued(certificate)) {
    throw new CaError({
      problem: `${formatSubject(certificate)} is not a root CA`,
      fix: 'omit --renew-root',
    });
  }
  requireLater(certificate, notAfterMs, 'omit --renew-root');
  const plan = planRenewal(certificate, root, {
    serial: positiveSerial(caContext.random(16)),
    notAfterMs,
  });
  return makeIssuer(key, signCertificate(plan, key));
}

/** The URLs at which the current configuration serves a root of this CA. */
function configuredUrls(
  { history, root }: Ceremony,
  config: AuthorityConfig,
): readonly Uint8Array[] {
  const isRoot = ({ spki }: Certificate): boolean => equalBytes(spki, root.certificate.spki);
  if (history.files.parents.some(isRoot)) return urlExtensions(rootAddresses(config));
  const first = history.successors.find(({ files }) => parentsOf(files).some(isRoot));
  return first === undefined ? [] : laterRootUrls(config, first.tag);
}

function parentLimit({ certificate }: Issuer): Explanation {
  const fix = isSelfIssued(certificate)
    ? 'add --renew-root to extend the root certificate too, or use akamu ca new-root'
    : 'have that renewed first, and install it with akamu ca import';
  return {
    problem: `its issuer, ${formatSubject(certificate)}, is only valid until ${formatDate(certificate.notAfterMs)}`,
    fix,
  };
}

/** Nodes keep the certificate that expires last, so any other would have no effect. */
function requireLater(old: Certificate, notAfterMs: number, fix: string, cause?: string): void {
  if (notAfterMs > old.notAfterMs) return;
  const problem = `the certificate of ${formatSubject(old)} is already valid until ${formatDate(old.notAfterMs)}`;
  throw new CaError({ problem: cause === undefined ? problem : `${problem}; ${cause}`, fix });
}
