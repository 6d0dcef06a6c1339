// Takes samples from each group of certificates (certificate-group.ts), through the search index.
// Invariant: the groups come from what is stored, not from what is configured, and finding them
// costs a few index lookups each, however many certificates there are.

import { parentGroup } from '../../../core/features/acme/records/certificate-group.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { TERMS } from '../../../core/features/acme/records/search-terms.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { findDistinctTerms } from '../../../io/store/sql/distinct-terms.ts';
import { all, loadRecords } from '../../api/find.ts';
import { filtersOf } from '../certificates/queries/certificates.ts';
import { termPattern } from '../certificates/queries/patterns.ts';

/** Of a group's valid or its revoked certificates, the one that expires last. */
export interface Sample {
  /** For valid certificates, the subgroup, because their OCSP and issuer URLs matter too. */
  readonly group: string;
  readonly isRevoked: boolean;
  /** The ID of the CA key that issued it. */
  readonly ca: string;
  readonly certificate: Certificate;
}

/** A CA has a few. Only imported certificates that each have their own CRL URL come near it. */
const MAX_GROUPS = 10_000;

/** Leaves out expired certificates, and Akamu's own, which it replaces by itself. */
export async function findSamples(reader: Reader, nowMs: number): Promise<readonly Sample[]> {
  const groups = await findIds(reader, TERMS.group);
  if (groups === undefined) {
    throw new Error(`the certificates have over ${MAX_GROUPS} different issuers and CRL URLs`);
  }
  const subgroups = Map.groupBy(
    (await findIds(reader, TERMS.subgroup)) ?? [],
    (id) => parentGroup(id)!,
  );
  const samples: (Sample | undefined)[] = [];
  for (const group of groups) {
    // An earlier release's database has no subgroups until a node has started on it.
    for (const id of subgroups.get(group) ?? [group]) {
      samples.push(await findSample(reader, id, false, nowMs));
    }
    samples.push(await findSample(reader, group, true, nowMs));
  }
  // The issuance log's certificates have a proof in place of a chain.
  return samples.filter((each) => each !== undefined).filter(({ ca }) => ca !== LOG_CA);
}

/** The values of a field in the index; undefined if there are too many. */
async function findIds(reader: Reader, field: string): Promise<readonly string[] | undefined> {
  const terms = await findDistinctTerms(reader, termPattern(field, '*'), MAX_GROUPS + 1);
  if (terms.length > MAX_GROUPS) return undefined;
  return terms.map((term) => term.slice(field.length)).sort();
}

async function findSample(
  reader: Reader,
  group: string,
  isRevoked: boolean,
  nowMs: number,
): Promise<Sample | undefined> {
  const state = isRevoked ? 'revoked' : 'valid';
  const search = { group, state, source: 'users', endsAfterMs: nowMs, limit: 1 } as const;
  const { sql, values } = all(await filtersOf(reader, search, nowMs));
  const latest = `SELECT t.id FROM search_terms t WHERE ${sql} ORDER BY t.at_ms DESC LIMIT 1`;
  const serials = (await reader.rows(latest, values)).map(([id]) => String(id));
  const [record] = (await loadRecords(reader, CERTIFICATE.name, serials)).values();
  const spec = record && CERTIFICATE.read(record, 'made');
  // The scrub reports a damaged record.
  const certificate =
    spec && unlessMalformed(() => parseCertificate(Buffer.from(spec.der, 'base64')));
  return certificate && { group, isRevoked, ca: spec.ca, certificate };
}
