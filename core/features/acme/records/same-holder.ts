// Decides who holds a certificate, and so which certificates can renew it. The holder of an ACME
// certificate is its account and its names. For an imported or manual one, it is the names and the
// subject, unless the common name is one of the DNS or IP SANs.
// What a successor (column) needs besides the same names to renew a certificate (row):
//   |          | ACME         | manual      | imported    | ACME before 0.7 | manual before 0.7 |
//   | ACME     | same account | cannot      | cannot      | same account    | cannot            |
//   | manual   | cannot       | same holder | cannot      | cannot          | nothing else      |
//   | imported | same holder  | same holder | same holder | nothing else    | nothing else      |
// To avoid comparing every pair, the rule takes the form of keys: a certificate can be renewed by one
// that offers a key that it accepts.
// Invariant: when in doubt, holders differ. A needless warning is better than a silent expiry.
// Never here: times and revocations (successors.ts, revocation/replacement.ts).

import { type Identifier, identifierKey } from '../../../lib/names/identifier.ts';
import { primaryNames } from '../../../lib/names/imported-names.ts';
import {
  hostInCommonName,
  isAmbiguousHostname,
  wordInCommonName,
} from '../../../lib/names/person.ts';
import { readUri } from '../../../lib/names/uri.ts';
import { IMPORTED } from '../../ca/imported.ts';
import { foldCase, type Holder, holderOf } from './certificate-holder.ts';
import { MANUAL, SERVER } from './server-account.ts';

/** The members of a certificate's record that say who holds it. */
export interface HolderSpec {
  readonly account: string;
  readonly identifiers: readonly Identifier[];
  readonly der: string;
  readonly spkiHash: string;
  /** See `predecessorsOf`. */
  readonly renews?: unknown;
}

export interface HolderIdentity {
  readonly account: string;
  /** Its stored names in their order, each with its real type. */
  readonly names: readonly Identifier[];
  /** Empty for a host, which its names identify. */
  readonly subject: string;
  /** The SANs that an import may not store as names, such as UPNs. */
  readonly otherNames: string;
  /** It is a server's certificate without SANs, so its common names stand for hosts. */
  readonly hasHostInSubject: boolean;
  /** Akamu issued it before 0.7, so it still renews every certificate that it renewed then. */
  readonly isLegacy: boolean;
}

const MAX_PREDECESSORS = 16;

/** `parsed` is the holder in its DER, if the caller has already read that. */
export function identifyHolder(spec: HolderSpec, parsed?: Holder): HolderIdentity {
  const { account, identifiers } = spec;
  const isLegacy = account !== IMPORTED && spec.renews === undefined;
  if (!isOperatorManaged(account) && identifiers.every(isHost)) {
    const host = { subject: '', otherNames: '', hasHostInSubject: false };
    return { account, names: identifiers, ...host, isLegacy };
  }
  const holder = parsed ?? holderOf(spec.der);
  const names = account === IMPORTED ? importedNames(identifiers, holder) : identifiers;
  const commonName = holder.commonNames.at(-1) ?? '';
  const host = asHost(commonName);
  const isNamedAfterHost = names.some((name) => isHost(name) && name.value === host?.value);
  // Without an EKU, a single word may be a user name.
  const mayBeServer = holder.isServer || (!holder.hasPurposes && !wordInCommonName(commonName));
  const subject = holder.isCa ? `CA ${spec.spkiHash} ${holder.subject}` : holder.subject;
  return {
    account,
    names,
    subject: isNamedAfterHost ? '' : subject,
    otherNames: holder.otherNames,
    hasHostInSubject: mayBeServer && !holder.isCa && names.every(({ type }) => type === 'cn'),
    isLegacy,
  };
}

/** A successor for some of a certificate's names must offer one of these keys. */
export function acceptedKeys(holder: HolderIdentity, names: readonly Identifier[]): string[] {
  const { account, subject, otherNames } = holder;
  if (!isOperatorManaged(account)) return [accountKey(account, names)];
  // An ACME client may be a proxy for the same host, and does not install anything on the device.
  if (account === MANUAL) {
    return [holderKey(MANUAL, names, subject, otherNames), accountKey(MANUAL, names)];
  }
  const fromAnySource = (names: readonly Identifier[], subject: string) => [
    holderKey(IMPORTED, names, subject, otherNames),
    holderKey(MANUAL, names, subject, otherNames),
    // A machine that moves to ACME loses its UPN.
    holderKey('acme', names, subject, names.every(isHost) ? '' : otherNames),
  ];
  const hosts = holder.hasHostInSubject && names.map((name) => asHost(name.value) ?? name);
  return [
    ...fromAnySource(names, subject),
    ...(hosts ? fromAnySource(hosts, '') : []),
    legacyKey(names),
  ];
}

/** The keys that a certificate offers as a successor for some of its names. */
export function offeredKeys(holder: HolderIdentity, names: readonly Identifier[]): string[] {
  const { account, subject, otherNames, isLegacy } = holder;
  if (account === SERVER) return [accountKey(account, names)];
  const source = isOperatorManaged(account) ? account : 'acme';
  const asImported = primaryNames(names);
  // Only an import stores fewer names than it has, so a manual certificate must not accept this key.
  const forImports = () =>
    holderKey(source === MANUAL ? IMPORTED : source, asImported, subject, otherNames);
  return [
    holderKey(source, names, subject, otherNames),
    ...(asImported.length < names.length ? [forImports()] : []),
    ...(isLegacy || source === 'acme' ? [accountKey(account, names)] : []),
    ...(isLegacy ? [legacyKey(asImported)] : []),
  ];
}

/** Whether either could replace the other. It ignores the legacy rule, which confuses holders. */
export function isSameHolder(one: HolderIdentity, other: HolderIdentity): boolean {
  const canReplace = (old: HolderIdentity, next: HolderIdentity): boolean => {
    const offered = offeredKeys({ ...next, isLegacy: false }, next.names);
    return acceptedKeys(old, old.names).some((key) => offered.includes(key));
  };
  return one.names.length > 0 && (canReplace(one, other) || canReplace(other, one));
}

/** A certificate accepts this key for its own serial number, and offers it for each predecessor. */
export function serialKey(serial: string): string {
  return `serial ${serial}`;
}

/** A key without its first word, so that one lookup finds the successors from every source. */
export function withoutSource(key: string): string {
  return key.slice(key.indexOf(' ') + 1);
}

/**
 * The serial numbers of the certificates from which `akamu cert renew` has led to this one, the oldest
 * first. Since 0.7, every certificate that Akamu issues to a client or an operator has this list, even
 * if it is empty. Released nodes accept any JSON here.
 */
export function predecessorsOf({ renews }: HolderSpec): readonly string[] {
  if (!Array.isArray(renews)) return [];
  return renews.slice(0, MAX_PREDECESSORS).filter((serial) => typeof serial === 'string');
}

/** The predecessors of a certificate's renewal. An ACME certificate is for its client to renew. */
export function predecessorsAfter(serial: string, renewed: HolderSpec): readonly string[] {
  if (!isOperatorManaged(renewed.account)) return [];
  const all = [...predecessorsOf(renewed), serial];
  // The oldest stays, because it may be a long-lived import with another subject.
  return all.length > MAX_PREDECESSORS ? all.toSpliced(1, 1) : all;
}

/** Whether an operator imported or issued the certificates of this account. */
export function isOperatorManaged(account: string): boolean {
  return account === IMPORTED || account === MANUAL;
}

/** An import stores a common name as a hostname if it looks like one, and URIs and UPNs without a type. */
function importedNames(stored: readonly Identifier[], holder: Holder): readonly Identifier[] {
  const { hasAltNames, hasUris, isCa, commonNames, principalNames } = holder;
  const hasStoredSans = !isCa && (hasAltNames || hasUris);
  return stored.map((name): Identifier => {
    if (!hasStoredSans && commonNames.length > 0) return { ...name, type: 'cn' };
    if (!hasStoredSans && principalNames.length > 0) return { ...name, type: 'upn' };
    const uri = hasUris && !isHost(name) ? readUri(name.value) : undefined;
    return uri?.ok ? uri.value : name;
  });
}

function holderKey(source: string, names: readonly Identifier[], subject: string, others: string) {
  return `${source} ${JSON.stringify([names.map(comparable).sort(), subject, others])}`;
}

function accountKey(account: string, names: readonly Identifier[]): string {
  return `account:${account} ${JSON.stringify(names.map(({ value }) => value).sort())}`;
}

function legacyKey(names: readonly Identifier[]): string {
  return `legacy ${JSON.stringify(names.map(({ value }) => value.toLowerCase()).sort())}`;
}

/** Names of other types are canonical, and keep their case only where it matters, as in a URI's path. */
function comparable({ type, value }: Identifier): string {
  return identifierKey({ type, value: type === 'cn' || type === 'upn' ? foldCase(value) : value });
}

/** A common name as a host, unless clients could disagree on which host that is. */
function asHost(commonName: string): Identifier | undefined {
  if (isAmbiguousHostname(commonName)) return undefined;
  return hostInCommonName(commonName) ?? wordInCommonName(commonName);
}

function isHost({ type }: Identifier): boolean {
  return type === 'dns' || type === 'ip';
}
