// Takes samples from the groups of certificates that verify alike, through the search index.
// Invariant: the groups come from what is stored, not from what is configured, and finding them
// costs a few index lookups each, however many certificates there are.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { TERMS } from '../../../core/features/acme/records/search-terms.ts';
import { LOG_CA } from '../../../core/features/issuance-log/contract.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import type { Reader } from '../../../io/store/reader.ts';
import { findDistinctTerms } from '../../../io/store/sql/distinct-terms.ts';
import { all, loadRecords } from '../../api/find.ts';
import { filtersOf } from '../acme/queries/certificates.ts';
import { termPattern } from '../acme/queries/patterns.ts';

/** Of a group's valid or its revoked certificates, the one that expires last. */
export interface Sample {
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
  const terms = await findDistinctTerms(reader, termPattern(TERMS.group, '*'), MAX_GROUPS + 1);
  if (terms.length > MAX_GROUPS) {
    throw new Error(`the certificates have over ${MAX_GROUPS} different issuers and CRL URLs`);
  }
  const samples: Sample[] = [];
  for (const term of terms.toSorted()) {
    for (const isRevoked of [false, true]) {
      const sample = await findSample(reader, term.slice(TERMS.group.length), isRevoked, nowMs);
      // The issuance log's certificates have a proof in place of a chain.
      if (sample !== undefined && sample.ca !== LOG_CA) samples.push(sample);
    }
  }
  return samples;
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
