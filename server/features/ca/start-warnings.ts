// The warnings about CAs that a start logs, and that `akamu config check` predicts.
// Invariant: they judge the chain that issues now. After a renewal or a rollover, that is in the
// database and not in `cert_file`. The chain of a retired CA is not judged.

import { X509Certificate } from 'node:crypto';
import { activeIssuer } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import {
  chainConstraintError,
  type NameConstraints,
} from '../../../core/lib/names/name-constraints.ts';
import { readAnyPrivateKey } from '../../../io/pki/credentials.ts';
import { passwordFileOf } from '../../../io/pki/signer/password.ts';
import { subjectParts } from '../../../io/pki/subject.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import { quote } from '../../../io/printable.ts';
import type { Config } from '../../config/config.ts';
import { certifiedUrl, hostOf } from './addresses.ts';
import type { CertificateAuthority, OpenedCa } from './authority/ca.ts';
import { alternateChain } from './authority/chain/chain.ts';
import { type ChainWarning, chainErrors } from './authority/chain/warnings.ts';
import { DATE_SUFFIX } from './authority/changes/renewal.ts';
import { generationsOf } from './authority/history/key-history.ts';
import type { Authorities } from './issuers.ts';
import { type CaConfig, DEFAULT_SUBJECT } from './settings/cas.ts';
import { isRetired } from './settings/profiles.ts';

export interface StartWarning extends ChainWarning {
  /** The setting to point at, in `[[ca]]` or at the top of the file. */
  readonly setting: string;
  readonly fields?: { readonly [name in 'file' | 'reason' | 'other']?: string };
  /** Clients cannot verify this server. */
  readonly blocksClients?: boolean;
}

/** The name's attributes, as the file and as certificates spell them. */
const NAME_PARTS = [
  ['common_name', 'commonName', 'CN'],
  ['organization', 'organization', 'O'],
] as const;

const REJECTED = { message: "clients will reject this server's certificate", blocksClients: true };

export function startWarnings(
  config: Config,
  authorities: Authorities,
  nowMs: number,
): readonly (StartWarning & { readonly id: string })[] {
  return config.ca.flatMap((ca) => {
    const opened = authorities.get(ca.id);
    if (opened === undefined) return [];
    return [
      ...issuerWarnings(config, ca, opened, nowMs),
      ...keyFileWarnings(ca, opened),
      ...renamingWarnings(ca, opened),
      ...sameNameWarnings(opened, authorities),
    ].map((warning) => ({ ...warning, id: ca.id }));
  });
}

/** The server's names that these constraints exclude. One of them voids its whole certificate. */
export function ownNameWarnings(
  config: Config,
  id: string,
  constraints: readonly NameConstraints[],
): readonly StartWarning[] {
  if (certifiedUrl(config, id) === undefined) return [];
  return [config.baseUrl, ...config.formerBaseUrls].flatMap((url, index) => {
    const reason = chainConstraintError(constraints, hostOf(url));
    if (reason === undefined) return [];
    const setting = index === 0 ? 'base_url' : 'former_base_urls';
    const fix = `set [tls] cert_file and key_file to a certificate from another CA, or change the host in ${setting}`;
    return [{ ...REJECTED, setting, fields: { reason }, fix }];
  });
}

/** A retired CA may still sign the server's own certificate. */
export function isInUse(config: Config, ca: CaConfig): boolean {
  return !isRetired(config, ca) || certifiedUrl(config, ca.id) !== undefined;
}

function issuerWarnings(
  config: Config,
  ca: CaConfig,
  opened: OpenedCa,
  nowMs: number,
): readonly StartWarning[] {
  const certifiesServer = certifiedUrl(config, ca.id) !== undefined;
  if (!isInUse(config, ca)) return [];
  const active = activeIssuer(opened, nowMs);
  const setting = 'cert_file';
  const blocksClients = certifiesServer && !hasValidChain(opened, active, nowMs);
  const warnings = active.warnings(nowMs).map((warning): StartWarning => {
    return { ...warning, setting, fields: { file: ca.certFile }, blocksClients };
  });
  if (!active.limits.allowsPurpose('serverAuth')) {
    warnings.push({
      setting,
      message:
        'the CA certificate does not allow TLS server certificates; all orders will be rejected',
      fix: 'reissue it without extendedKeyUsage, or with serverAuth',
      blocksClients: certifiesServer,
    });
  }
  if (certifiesServer && active.revocation !== undefined) {
    const fields = { reason: 'its issuer was revoked' };
    warnings.push({ ...REJECTED, setting, fields, fix: 'akamu ca renew --new-key' });
  }
  return [...warnings, ...ownNameWarnings(config, ca.id, active.limits.names)];
}

function hasValidChain(
  { history }: OpenedCa,
  { issuer }: CertificateAuthority,
  nowMs: number,
): boolean {
  const files = generationsOf(history!).find((each) => each.issuer === issuer)!;
  const chains = [
    [issuer.certificate, ...files.parents],
    alternateChain(issuer.certificate, files),
  ];
  return chains.some((chain) => chain !== undefined && chainErrors(chain, nowMs).length === 0);
}

/** The key in `key_file` stays in use after a rollover: it signs the CRL of its certificates. */
function keyFileWarnings(ca: CaConfig, { history }: OpenedCa): readonly StartWarning[] {
  const { keyFile: file } = ca;
  if (!isInMemory(history!.loaded.issuer.key) || readAnyPrivateKey(file).isEncrypted) return [];
  if (passwordFileOf(ca) === undefined) return [];
  const message = 'a password is configured, but the key file is not encrypted';
  return [
    { message, fix: `akamu ca encrypt --ca ${ca.id}`, setting: 'key_file', fields: { file } },
  ];
}

/** The settings may have the name of any of the CA's keys, without what Akamu appended to it. */
function renamingWarnings(ca: CaConfig, opened: OpenedCa): readonly StartWarning[] {
  const subjects = [opened, ...opened.successors].map(({ issuer }) => {
    return subjectParts(new X509Certificate(issuer.certificate.der));
  });
  return NAME_PARTS.flatMap(([setting, field, type]) => {
    const names = subjects
      .map((subject) => subject[type])
      .filter((name) => typeof name === 'string');
    const undated = names.map((name) => name.replace(DATE_SUFFIX, ''));
    const accepted = [DEFAULT_SUBJECT[type], ...names, ...undated];
    const isAccepted = accepted.includes(ca[field]) || accepted.includes(`${ca[field]} ${ca.id}`);
    if (names.length === 0 || isAccepted) return [];
    const actual = quote(undated.at(-1)!);
    const message = `this CA was created with ${setting} = ${actual}, which cannot be changed`;
    return [{ setting, message, fix: `use ${actual}; a different name requires a new CA` }];
  });
}

/** GnuTLS accepts a revoked certificate if it also has the CRL of another CA with that name. */
function sameNameWarnings(opened: OpenedCa, authorities: Authorities): readonly StartWarning[] {
  const nameOf = (ca: OpenedCa) => (ca.successors.at(-1) ?? ca).issuer.certificate.subject;
  const first = [...authorities.values()].find((ca) => equalBytes(nameOf(ca), nameOf(opened)))!;
  if (first === opened) return [];
  const message = 'two CAs have the same name, so some clients will confuse their CRLs';
  const fix = `akamu ca renew --new-key --ca ${opened.id}`;
  return [{ setting: 'id', message, fields: { other: first.id }, fix }];
}
