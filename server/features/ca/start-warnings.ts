// The warnings about CAs that a start logs, that `akamu config check` predicts, and that are findings
// while they last (load-checks.ts).
// Invariant: they judge the chain that issues now. After a renewal or a rollover, that is in the
// database and not in `cert_file`. The chain of a retired CA is not judged.

import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { activeIssuer, withSuccessors } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { adviceText, type NextStep } from '../../../core/lib/explanation.ts';
import {
  chainConstraintError,
  type NameConstraints,
} from '../../../core/lib/names/name-constraints.ts';
import { readAnyPrivateKey } from '../../../io/pki/credentials.ts';
import { passwordFileOf } from '../../../io/pki/signer/password.ts';
import { subjectParts } from '../../../io/pki/subject.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { quote } from '../../../io/printable.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { alternateChain } from '../../ca/chain/chain.ts';
import { readParentCrl, receivedAt, whyNotServed } from '../../ca/chain/parent-crl.ts';
import { newestFirst } from '../../ca/chain/root-crl.ts';
import { type ChainWarning, chainErrors } from '../../ca/chain/warnings.ts';
import { DATE_SUFFIX } from '../../ca/changes/renewal.ts';
import type { Config } from '../../config/config.ts';
import { certifiedUrl, hostOf } from './addresses.ts';
import type { Authorities } from './issuers.ts';
import { revocationStep, signingOptions } from './next-steps.ts';
import { type CaConfig, DEFAULT_SUBJECT } from './settings/cas.ts';
import { isRetired } from './settings/profiles.ts';

export type FlawCode = 'ca-rejected' | 'ca-misconfigured' | 'ca-imperfect';

export interface StartWarning extends ChainWarning {
  /** The finding that reports it; undefined if it has one of its own in checks.ts. */
  readonly finding: FlawCode | undefined;
  /** The setting to point at, in `[[ca]]` or at the top of the file. */
  readonly setting: string;
  readonly fields?: { readonly [name in 'file' | 'reason' | 'other']?: string };
  /** `fix` as a finding shows it, if it has a command. */
  readonly advice?: NextStep;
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
      ...unusableCrlWarnings(ca, opened),
      ...unservedCrlWarnings(opened, nowMs),
      ...renamingWarnings(ca, opened),
      ...sameNameWarnings(ca, opened, authorities),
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
    return [{ ...REJECTED, finding: 'ca-rejected', setting, fields: { reason }, fix }];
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
  const { certificate } = active.issuer;
  const chains = [
    [certificate, ...active.chains.parents],
    alternateChain(certificate, active.chains),
  ];
  const blocksClients =
    certifiesServer && chains.every((chain) => !chain || chainErrors(chain, nowMs).length > 0);
  const warnings = active.warnings(nowMs).map((warning): StartWarning => {
    const code = warning.isFatal ? 'ca-rejected' : 'ca-imperfect';
    const finding = warning.isExpiry ? undefined : code;
    return { ...warning, finding, setting, fields: { file: ca.certFile }, blocksClients };
  });
  if (!active.limits.allowsPurpose('serverAuth')) {
    warnings.push({
      // Its profiles may still issue client certificates.
      finding: certifiesServer ? 'ca-rejected' : 'ca-imperfect',
      setting,
      message:
        'the CA certificate does not allow TLS server certificates; orders for them will be rejected',
      fix: 'reissue it without extendedKeyUsage, or with serverAuth',
      blocksClients: certifiesServer,
    });
  }
  if (certifiesServer && active.revocation !== undefined) {
    const fields = { reason: 'its issuer was revoked' };
    warnings.push({
      ...REJECTED,
      finding: undefined,
      setting,
      fields,
      fix: revocationStep(ca, opened).command,
    });
  }
  return [...warnings, ...ownNameWarnings(config, ca.id, active.limits.names)];
}

/** The key in `key_file` stays in use after a rollover: it signs the CRL of its certificates. */
function keyFileWarnings(ca: CaConfig, { history }: OpenedCa): readonly StartWarning[] {
  const { keyFile: file } = ca;
  if (passwordFileOf(ca) === undefined || !isInMemory(history!.loaded.issuer.key)) return [];
  // A running node does not need the file.
  if (!existsSync(file) || readAnyPrivateKey(file).isEncrypted) return [];
  const message = 'a password is configured, but the key file is not encrypted';
  const next = runCommand(`akamu ca encrypt --ca ${ca.id}`);
  return [{ finding: 'ca-misconfigured', setting: 'key_file', message, fields: { file }, ...next }];
}

function unusableCrlWarnings(
  { certFile }: CaConfig,
  { history }: OpenedCa,
): readonly StartWarning[] {
  const { loaded, certificates } = history!;
  return receivedAt(0, loaded.crls).flatMap((crl) => {
    const reading = attempt('the CRL', () => readParentCrl(crl, certificates));
    if (reading.ok) return [];
    const message = 'a CRL in its files cannot be used, so its revocations are not kept';
    const fields = { file: certFile, reason: reading.reason };
    const fix = 'replace that CRL, or remove it';
    return { finding: 'ca-misconfigured', setting: 'cert_file', message, fields, fix };
  });
}

function unservedCrlWarnings(
  { id, history, rootCrlKey = '', rootList }: OpenedCa,
  nowMs: number,
): readonly StartWarning[] {
  const [newest] = rootList ? [] : newestFirst(history!.crls.get(rootCrlKey) ?? []);
  const flaw = newest && whyNotServed(newest, nowMs);
  if (flaw === undefined) return [];
  const advice = {
    fix: "import the root's current CRL with",
    command: `akamu ca import FILE --ca ${id}`,
  };
  return [
    {
      finding: 'ca-imperfect',
      setting: 'cert_file',
      message: 'the root CRL is not served',
      fields: { reason: `it ${flaw}` },
      fix: adviceText(advice),
      advice,
    },
  ];
}

/** The settings may have the name of any of the CA's keys, without what Akamu appended to it. */
function renamingWarnings(ca: CaConfig, opened: OpenedCa): readonly StartWarning[] {
  const subjects = withSuccessors(opened).map(({ issuer }) => {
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
    const fix = `use ${actual}; a different name requires a new CA`;
    return [{ finding: 'ca-imperfect', setting, message, fix }];
  });
}

/** GnuTLS accepts a revoked certificate if it also has the CRL of another CA with that name. */
function sameNameWarnings(
  settings: CaConfig,
  opened: OpenedCa,
  authorities: Authorities,
): readonly StartWarning[] {
  const nameOf = (ca: OpenedCa) => (ca.successors.at(-1) ?? ca).issuer.certificate.subject;
  const first = [...authorities.values()].find((ca) => equalBytes(nameOf(ca), nameOf(opened)))!;
  if (first === opened) return [];
  const message = 'two CAs have the same name, so some clients will confuse their CRLs';
  const next = runCommand(`akamu ca renew --new-key${signingOptions(settings, opened)}`);
  const fields = { other: first.id };
  return [{ finding: 'ca-misconfigured', setting: 'id', message, fields, ...next }];
}

function runCommand(command: string): Pick<StartWarning, 'fix' | 'advice'> {
  return { fix: command, advice: { fix: 'run', command } };
}
