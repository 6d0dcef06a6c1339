// Hands verified items to the core, a page at a time.
// Invariant: a CRL is kept as evidence only after its last entry is stored.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { nextCrlCounter } from '../../../../core/features/acme/certificates/crl.ts';
import { CRL } from '../../../../core/features/acme/records/kinds.ts';
import type { ImportCommand, ImportItem } from '../../../../core/features/revocation/import.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { done, type Result } from '../../../../core/runtime/result.ts';
import { isDelta } from '../../../../io/pki/x509/crl-reader.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { BATCH_ITEMS } from './contract.ts';
import { whyNoEvidence } from './facts.ts';
import type { ImportResult } from './schemas.ts';
import { entryItem, type Unchanged, type VerifiedCrl } from './verify.ts';

/** A request for a long CRL stops after this time or this many entries. */
export const CRL_REQUEST_MS = 3_000;
const CRL_REQUEST_ENTRIES = 20_000;

export async function importPage(
  node: OperatorSide,
  page: readonly (ImportItem | Unchanged)[],
  options: Omit<ImportCommand, 'items'>,
): Promise<Result<{ readonly results: readonly ImportResult[] }> | undefined> {
  const items = page.filter((each) => 'ca' in each);
  const response = await node.command({ kind: 'import', items, ...options });
  if (!response?.ok) return response;
  let index = 0;
  const results = page.map((item): ImportResult => {
    if ('outcome' in item) return item;
    const { ca, serial } = item;
    const { certificate, ...rest } = response.value.results[index++]!;
    if (certificate) return { ca, serial, outcome: certificate, ...rest };
    const isHold = item.revocation!.reason === REVOCATION_REASONS.certificateHold;
    return { ca, serial, outcome: rest.revocation!, ...(isHold && { isHold }) };
  });
  return done({ results });
}

/** Stores as many entries from `offset` on as one request may. */
export async function importCrlEntries(
  node: OperatorSide,
  crl: VerifiedCrl,
  offset: number,
  dryRun: boolean,
  released?: ReadonlySet<string>,
) {
  const entries = crl.entries.slice(offset, offset + CRL_REQUEST_ENTRIES);
  const endMs = performance.now() + CRL_REQUEST_MS;
  const results: ImportResult[] = [];
  do {
    const page = entries.slice(results.length, results.length + BATCH_ITEMS);
    const items = page.map((entry) => entryItem(crl, entry, released));
    const response = await importPage(node, items, { dryRun });
    if (!response?.ok) return response;
    results.push(...response.value.results);
  } while (results.length < entries.length && performance.now() < endMs);
  const next = offset + results.length;
  const isLast = next >= crl.entries.length;
  if (isLast && !dryRun && (await isEvidence(crl))) {
    const response = await node.command({ kind: 'add-crl-evidence', ca: crl.ca, crl: crl.facts });
    if (!response?.ok) return response;
  }
  const [record] = await node.records.load([{ kind: CRL.name, id: crl.ca }]);
  const counter = nextCrlCounter(CRL.stored(record, 'number'), Date.now());
  return done({
    results,
    next: isLast ? null : next,
    ca: crl.ca,
    isCurrent: !isDelta(crl) && Date.now() <= (crl.nextUpdateMs ?? Infinity),
    hasHigherNumber: crl.number >> 32n > BigInt(counter),
  });
}

/** An entry that cannot be read may revoke any certificate. This request may not have reached it. */
async function isEvidence(crl: VerifiedCrl): Promise<boolean> {
  for (let at = 0; at < crl.entries.length; at += BATCH_ITEMS) {
    const items = crl.entries.slice(at, at + BATCH_ITEMS).map((entry) => entryItem(crl, entry));
    if (items.some((item) => 'outcome' in item && item.outcome === 'invalid')) return false;
    await nextTurn();
  }
  return whyNoEvidence(crl, crl.facts, Date.now()) === undefined;
}
