// The CAs of a node as operators see them: their chains, and where clients find them.
// Invariant: public data only. With `cas`, nothing in the result depends on the other CAs.

import { caUrl } from '../../../core/features/ca/paths.ts';
import { directoryPrefix } from '../../../core/features/ca/profile.ts';
import { activeIssuer, withSuccessors } from '../../../core/features/ca/rollover.ts';
import { isWithin } from '../../../core/lib/role.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { commonNamesOf } from '../../../io/pki/x509/name.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { summarize } from '../../../io/pki/x509/summary.ts';
import type { Infer } from '../../api/schema.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import { leadsToOldRoot } from '../../ca/chain/chain.ts';
import { predatesRotation } from '../../ca/history/sealed-key.ts';
import type { Config } from '../../config/config.ts';
import { warningMembers } from '../../http/explanation.ts';
import { caAddresses, successorAddresses } from './addresses.ts';
import type { CA } from './api/schemas.ts';
import { unfinishedChanges } from './checks.ts';
import { type Authorities, issuingFrom } from './issuers.ts';
import { buildProfiles } from './profiles.ts';
import type { CaConfig } from './settings/cas.ts';
import { isRetired, issuesWithoutProfile } from './settings/profiles.ts';
import { describeSubordinates } from './subordinates/succession.ts';

export type ChainCertificate = CaDetails['chain'][number];
export type Endpoint = CaDetails['crl'];
export type OtherKey = CaDetails['otherKeys'][number];
export type CaDetails = Infer<typeof CA>;

export interface CaView {
  readonly config: Config;
  readonly authorities: Authorities;
  readonly version: string;
  readonly secret: ClusterSecret;
  /** See `CaWatch.waitsForNames`. */
  readonly waitsFor?: ReadonlyMap<string, readonly string[]>;
}

/** The default CA comes first. `cas`: the only CAs that the caller may know about. */
export function describeCas(
  source: CaView,
  nowMs: number,
  cas?: readonly string[],
): readonly CaDetails[] {
  return [...source.authorities.values()]
    .filter(({ id }) => isWithin(cas, id))
    .map((opened) => describe(source, opened, nowMs))
    .sort((a, b) => Number(b.isDefault) - Number(a.isDefault));
}

function describe(source: CaView, opened: OpenedCa, nowMs: number): CaDetails {
  const { config, version } = source;
  const { baseUrl } = config;
  const { id } = opened;
  const own = config.ca.find((each) => each.id === id);
  // A built-in CA has no section in the config file, and follows the default CA.
  const settings = own ?? config.ca.find(({ isDefault }) => isDefault)!;
  const issuing = activeIssuer(opened, nowMs);
  const chain = chainOf(issuing);
  const names = unlessMalformed(() => commonNamesOf(issuing.issuer.certificate.subject, id));
  const allProfiles = buildProfiles(config, issuingFrom(source.authorities, nowMs));
  const profiles = [...allProfiles].filter(([, { terms }]) => isWithin([id], terms.ca));
  const unfinished = unfinishedChanges(settings, opened, source.waitsFor);
  // A successor under another root has its own URLs for it.
  const isSameRoot = issuing.rootPem === opened.rootPem && issuing.alternate === undefined;
  const owner = isSameRoot ? id : issuing.id;
  const addresses = own && caAddresses(config, { ...own, id: owner });
  const rootUrl = addresses?.rootUrl ?? caUrl(baseUrl, 'root-der-of', owner);
  const rootCrlUrl = addresses?.rootCrlUrl ?? caUrl(baseUrl, 'root-crl-of', owner);
  const newest = withSuccessors(opened).findLast(({ revocation }) => !revocation) ?? issuing;
  const newRoot = chainOf((leadsToOldRoot(newest.chains) && newest.alternate) || newest).at(-1);
  return {
    id,
    name: names?.[0] ?? id,
    isDefault: own?.isDefault ?? false,
    requiresProfile: own === undefined || !issuesWithoutProfile(config, own),
    isRetired: own !== undefined && isRetired(config, own),
    version,
    directoryUrl: `${baseUrl}${directoryPrefix(own?.isDefault ? {} : { ca: id })}/directory`,
    profiles: opened.profiles ?? profiles.map(([name]) => name),
    validityDays: settings.validityDays,
    expiresMs: Math.min(issuing.expiresMs, ...chain.map(({ notAfterMs }) => notAfterMs)),
    isRevoked: issuing.revocation !== undefined,
    predatesRekey: own !== undefined && predatesRekey(source, opened, issuing),
    chain,
    ...(newRoot?.role === 'root' && newRoot.pem !== issuing.rootPem && { newRoot }),
    crl: crlOf(config, settings, issuing.id),
    ocsp: endpoint(own?.ocspUrl, caUrl(baseUrl, 'ocsp', id)),
    rootUrl: issuing.rootPem === undefined ? null : rootUrl,
    rootCrlUrl: issuing.rootList === undefined ? null : rootCrlUrl,
    otherKeys: otherKeysOf(source, settings, opened, issuing),
    subordinates: describeSubordinates(opened, nowMs),
    ...warningMembers(
      unfinished.map(({ message, fix, command }) => ({ problem: message, fix, command })),
    ),
  };
}

/** The chain and any new root, each with a heading. */
export function titledChain({ chain, newRoot }: CaDetails) {
  const titled = chain.map((certificate) => {
    const isCross = certificate.subject === newRoot?.subject;
    const other = isCross ? 'Cross-certificate of the new root' : 'Intermediate CA';
    return { title: certificate.role === 'root' ? 'Root CA' : other, certificate };
  });
  return newRoot ? [...titled, { title: 'New root CA', certificate: newRoot }] : titled;
}

/** The key in `key_file` has no date, so it always counts as earlier. */
function predatesRekey(
  { secret }: CaView,
  { sealedKeys = [], history }: OpenedCa,
  { issuer }: CertificateAuthority,
): boolean {
  if (secret.generation === 0) return false;
  const { local } = history?.successors.find(({ files }) => files.issuer.key === issuer.key) ?? {};
  if (local !== undefined) return local.secretGeneration < secret.generation;
  return sealedKeys.every((sealed) => predatesRotation(secret, issuer.key, sealed));
}

function otherKeysOf(
  source: CaView,
  settings: CaConfig,
  opened: OpenedCa,
  issuing: CertificateAuthority,
): readonly OtherKey[] {
  const keys: readonly CertificateAuthority[] = withSuccessors(opened);
  const current = keys.indexOf(issuing);
  return keys.flatMap((key, at): OtherKey | [] => {
    const certificate = at === current ? undefined : chainOf(key)[0];
    if (certificate === undefined) return [];
    const state = at < current ? 'previous' : 'next';
    return {
      id: key.id,
      state,
      isRevoked: key.revocation !== undefined,
      predatesRekey: predatesRekey(source, opened, key),
      crlUrl: crlOf(source.config, settings, key.id).url,
      certificate,
    };
  });
}

function crlOf(config: Config, settings: CaConfig, id: string): Endpoint {
  const { crlUrl } =
    id === settings.id ? caAddresses(config, settings) : successorAddresses(config, settings, id);
  return endpoint(crlUrl, caUrl(config.baseUrl, 'crl-of', id));
}

function endpoint(inCertificates: string | undefined, served: string): Endpoint {
  return { url: inCertificates ?? served, isInCertificates: inCertificates !== undefined };
}

function chainOf({ chainPem, rootPem = '' }: Pick<CertificateAuthority, 'chainPem' | 'rootPem'>) {
  // A root that signs leaf certificates itself is in both.
  const fullChain = chainPem.includes(rootPem) ? chainPem : chainPem + rootPem;
  return fromPem(fullChain).flatMap(({ der }): ChainCertificate[] => {
    const summary = summarize(der);
    const pem = toPem('CERTIFICATE', der);
    return summary ? [{ role: pem === rootPem ? 'root' : 'intermediate', ...summary, pem }] : [];
  });
}
