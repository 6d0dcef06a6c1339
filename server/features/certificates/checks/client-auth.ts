// Warns if a CA whose certificates admit people or devices, for example to a VPN, also gives a TLS
// client certificate to anyone who can use ACME.
// Invariant: it judges the active policy, and reads a bounded number of records.

import {
  defaultIssuerIn,
  hasAcmeNames,
  isRestricted,
} from '../../../../core/features/acme/orders/profile.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { type CaPolicy, caById, idsOf } from '../../../../core/features/ca/policy.ts';
import { OID } from '../../../../io/pki/x509/oids.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { findDistinctTerms } from '../../../../io/store/sql/distinct-terms.ts';
import { loadRecords } from '../../../api/find.ts';
import { type Check, check, type Finding } from '../../../health/check.ts';
import { QueryCache } from '../../../node/query-cache.ts';
import { type Authorities, findAuthority } from '../../ca/issuers.ts';
import { REVOKED } from '../queries/certificates.ts';
import { termPattern } from '../queries/patterns.ts';
import { namedAs } from '../queries/renewals.ts';
import { brokenIssuers, hasUntrustedChain } from '../queries/untrusted.ts';
import { certificateLine } from './certificates.ts';

declare module '../../../health/check.ts' {
  interface CheckContext {
    /** A new object after every change of the CAs or the config. */
    readonly policy: () => Policy;
  }
}

/** A client certificate that any account can order: a profile, or else the CA's default one. */
interface Opening {
  readonly ca: CaPolicy;
  readonly profile?: string;
}

/** A valid client certificate. */
interface Example {
  readonly line: string;
  readonly notAfterMs: number;
}

const CLIENT_PURPOSES: readonly string[] = [OID.clientAuth, OID.anyExtendedKeyUsage];
/** Far more than the CAs of a cluster ever have. */
const MAX_KEYS = 1_000;
/** If this many certificates of a key are untrusted, so are those that expire before them. */
const MAX_EXAMINED = 1_000;

export function clientAuthCheck(): Check {
  // By search term. A search has to skip every revoked certificate that expires later.
  const cache = new QueryCache<Map<string, Example | undefined>>([CERTIFICATE]);
  return check({
    finds: {
      'client-auth-open': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          'This CA seems to admit clients to a VPN or a similar server, because it has ' +
          'certificates that are only for TLS clients, from an import, an operator, EST or a ' +
          'login. But any ACME client can also get a certificate that such a server accepts. ' +
          'First make sure that any EST devices [keep renewing](est.md#keep-devices-renewing), ' +
          'and [keep ACME clients out](vpn.md#keep-acme-clients-out-of-a-vpn). Then list the ' +
          'earlier ACME certificates with `akamu cert list --source acme --state valid`, and ' +
          'recall them. That list also has those from EST and logins.',
      },
    },
    isCostly: true,
    neverPauses: true,
    needs: 'ready',
    run: async (context) => {
      const { node, reader, authorities, nowMs } = context;
      if (reader === undefined) return [];
      const policy = context.policy();
      const openings = openingsOf(policy, authorities);
      if (openings.length === 0) return [];
      const findings = new Map<string, Finding<'client-auth-open'>>();
      const inputs = { nowMs, key: brokenIssuers(policy.issuers ?? [], nowMs) };
      const examples = await cache.read(node, inputs, (previous) => previous ?? new Map());
      const terms = await findDistinctTerms(reader, termPattern(TERMS.client, '*'), MAX_KEYS);
      for (const term of terms.toSorted()) {
        const key = term.slice(TERMS.client.length);
        // After a key change, a dot and the key's tag follow the ID of the CA.
        const ca = caById(policy, key) ?? caById(policy, key.split('.', 1)[0]!);
        if (ca === undefined || findings.has(configuredId(ca))) continue;
        const open = openings.filter((opening) => isTrustedAlike(opening.ca, ca));
        if (open.length === 0) continue;
        if (!examples.has(term)) examples.set(term, await findExample(reader, term, policy, nowMs));
        const example = examples.get(term);
        if (example === undefined || example.notAfterMs <= nowMs) continue;
        findings.set(configuredId(ca), findingOf(configuredId(ca), open, example.line));
      }
      return [...findings.values()];
    },
  });
}

/** What a newly registered account without an EAB key can order. */
function openingsOf(policy: Policy, authorities: Authorities): readonly Opening[] {
  if (policy.externalAccountRequired) return [];
  const imposed = policy.rules?.profile;
  const defaults = policy.cas.filter((ca) => {
    if (imposed !== undefined || !ca.isForServers) return false;
    const isOffered = defaultIssuerIn(policy, { ca: configuredId(ca) }) === ca;
    return isOffered && findAuthority(authorities, ca.id)?.limits.allowsPurpose('clientAuth');
  });
  const profiles = [...(policy.profiles ?? [])].flatMap(([name, profile]) => {
    const ca = caById(policy, profile.terms.ca);
    const isOpen = (imposed ?? name) === name && !isRestricted(profile) && hasAcmeNames(profile);
    const isForClients = profile.terms.purposes.some((oid) => CLIENT_PURPOSES.includes(oid));
    return ca && isOpen && isForClients ? [{ ca, profile: name }] : [];
  });
  return [...defaults.map((ca) => ({ ca })), ...profiles].filter(({ ca }) => !ca.isRevoked);
}

/** A server that trusts a root accepts clients from every CA under it. */
function isTrustedAlike(a: CaPolicy, b: CaPolicy): boolean {
  const isSameCa = configuredId(a) === configuredId(b) || idsOf(a).includes(b.id);
  return isSameCa || a.rootPem === b.rootPem;
}

/** Describes the valid certificate with this term that expires last, if there is one. */
async function findExample(
  reader: Reader,
  term: string,
  { issuers = [] }: Policy,
  nowMs: number,
): Promise<Example | undefined> {
  const untrusted = hasUntrustedChain(reader, issuers, nowMs);
  const sql = `SELECT t.id FROM (SELECT t.at_ms, t.id FROM search_terms t
      WHERE t.term = ? AND t.at_ms > ? AND NOT ${REVOKED}
      ORDER BY t.at_ms DESC, t.id DESC LIMIT ${MAX_EXAMINED}) t
    WHERE NOT ${untrusted.sql} ORDER BY t.at_ms DESC, t.id DESC LIMIT 1`;
  const rows = await reader.rows(sql, [term, nowMs, ...untrusted.values]);
  const serials = rows.map(([id]) => String(id));
  const [record] = (await loadRecords(reader, CERTIFICATE.name, serials)).values();
  if (record === undefined) return undefined;
  const { notAfterMs } = certificateSpec(record);
  const line = certificateLine({ ...namedAs(record), notAfterMs, serial: record.id });
  return { line, notAfterMs };
}

function findingOf(
  id: string,
  openings: readonly Opening[],
  example: string,
): Finding<'client-auth-open'> {
  const sources = openings.map(({ ca, profile }) => {
    // An operator who is restricted to this CA must not learn the IDs of others.
    const issuer = configuredId(ca) === id ? `CA "${id}"` : 'another CA under its root';
    return profile === undefined
      ? `the default certificate of ${issuer} has clientAuth`
      : `the profile "${profile}" allows clientAuth, for any account`;
  });
  // An imposed profile closes all the others too.
  const fix = openings.some(({ profile }) => profile === undefined)
    ? 'set profile in [policy] to a profile with eku = ["server_auth"]'
    : 'in each profile above, set eku = ["server_auth"] or allowed_bindings';
  return {
    code: 'client-auth-open',
    subject: id,
    ca: id,
    message: `Any ACME client can pass as a TLS client wherever CA "${id}" is trusted, such as in a VPN`,
    details: [...new Set(sources), `client certificate: ${example}`],
    fix:
      'a change of profiles can end the renewals of EST devices, so run akamu config check ' +
      `before you reload. To keep ACME clients out, ${fix}, or set external_account_required = ` +
      'true in [server]. Then run',
    command: 'akamu reload',
  };
}

function configuredId({ id, successorOf }: CaPolicy): string {
  return successorOf ?? id;
}
