// Compares each CRL with the disk that it was built from. It must list exactly the revoked
// certificates of its CA, with their times and reasons, but may omit those that expired long ago.
// It also lists the revocations that were imported or replayed without a certificate.
// CRLs in real DER are not checked.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { CrlEntry } from '../../../../core/features/revocation/crl-entries.ts';
import { fromUtf8 } from '../../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import type { EffectOf } from '../../../../core/modules.ts';
import type { Checker } from '../../../check/checker.ts';
import { nodeHistory } from '../../../check/explanation.ts';
import type { ListOrder } from '../../acme/crypto.ts';
import { entryExpiryMs, serialEntries } from './imports.ts';

interface Ordered {
  readonly order: EffectOf<'build-crl'>;
  readonly revoked: readonly StoredRecord[];
  readonly serials: readonly StoredRecord[];
}

const INVARIANT = 'a CRL lists exactly the revoked certificates of its CA';
const REVOKED = { kind: 'certificate', state: 'revoked', limit: Number.MAX_SAFE_INTEGER };

export function crlEntries(): Checker {
  /** By node, CA and CRL number. */
  const pending = new Map<string, Ordered>();
  return {
    name: 'crl-entries',
    skipsIdleSteps: true,
    watches: ['visible', 'step'],
    observe: (seen, world) => {
      if (seen.kind === 'visible' && seen.effect.kind === 'build-crl') {
        const { node, effect: order } = seen;
        const revoked = world.nodes[node]!.disk.select(REVOKED);
        const serials = world.nodes[node]!.disk.select({ kind: 'revoked-serial', limit: Infinity });
        pending.set(`${node} ${order.ca} ${order.number}`, { order, revoked, serials });
      }
      if (seen.kind !== 'step' || seen.input.kind !== 'crl-built') return undefined;
      const { node, input } = seen;
      const key = `${node} ${input.ca} ${input.number}`;
      const ordered = pending.get(key);
      pending.delete(key);
      const crl = readCrl(input.der);
      if (ordered && crl) world.judged();
      const error = ordered && crl && errorIn(crl.revoked, ordered);
      if (error === undefined) return undefined;
      const [serial, what] = error;
      const explanation = nodeHistory(world, node, `n${node}: CRL ${input.number} ${what}`);
      return { invariant: INVARIANT, nodes: [node], record: `certificate/${serial}`, explanation };
    },
  };
}

/** Undefined for real DER. */
export function readCrl(der: Uint8Array): ListOrder | undefined {
  const text = fromUtf8(der);
  return text?.startsWith('{') ? JSON.parse(text) : undefined;
}

/** True if the certificate expired at least two days before `thisUpdateMs`. */
export function isLongExpired(
  certificate: StoredRecord | undefined,
  thisUpdateMs: number,
): boolean {
  const notAfterMs = certificate && registerMember(certificate, 'made', 'notAfterMs');
  return typeof notAfterMs === 'number' && notAfterMs + 2 * DAY_MS <= thisUpdateMs;
}

function errorIn(
  entries: readonly CrlEntry[],
  { order, revoked, serials }: Ordered,
): readonly [serial: string, what: string] | undefined {
  const unmatched = new Map<string, CrlEntry>();
  for (const entry of entries) {
    if (unmatched.has(entry.serial)) return [entry.serial, 'lists a certificate twice'];
    unmatched.set(entry.serial, entry);
  }
  /** The entries that the records of revoked serials explain. */
  const imported = new Set<string>();
  for (const record of serials) {
    const stored = serialEntries(record, order.ca);
    if (stored.length === 0) continue;
    const entry = unmatched.get(record.id);
    if (entry === undefined && mayDrop(record, order)) continue;
    if (entry === undefined) return [record.id, `omits the imported ${record.id}`];
    const hasTime = stored.some(({ atMs }) => atMs === entry.atMs);
    if (hasTime && stored.some(({ reason }) => reason === entry.reason)) imported.add(record.id);
  }
  for (const certificate of revoked) {
    const { id } = certificate;
    if (imported.has(id) && isLongExpired(certificate, order.thisUpdateMs)) continue;
    if (registerMember(certificate, 'made', 'ca') !== order.ca) continue;
    const entry = unmatched.get(id);
    unmatched.delete(id);
    if (entry === undefined) {
      const wasShown = certificateSpec(certificate).notAfterMs <= order.shownMs;
      if (!wasShown || !isLongExpired(certificate, order.thisUpdateMs)) return [id, `omits ${id}`];
    } else if (!matches(entry, certificate)) return [id, `has the wrong time or reason for ${id}`];
  }
  const extra = [...unmatched.keys()].find((serial) => !imported.has(serial));
  if (extra === undefined) return undefined;
  return [extra, `lists ${extra}, which is not a revoked certificate of CA ${order.ca}`];
}

/** A replayed entry ends with the certificate's expiry, and so leaves the CRL like a certificate. */
function mayDrop({ fields }: StoredRecord, { shownMs, thisUpdateMs }: Ordered['order']): boolean {
  return (fields['entries'] as readonly string[]).every((entry) => {
    const notAfterMs = entryExpiryMs(entry);
    return notAfterMs <= shownMs && notAfterMs + 2 * DAY_MS <= thisUpdateMs;
  });
}

function matches({ atMs, reason }: CrlEntry, certificate: StoredRecord): boolean {
  const storedMs = registerMember(certificate, 'revocation', 'atMs');
  if (typeof storedMs === 'number' && atMs !== storedMs) return false;
  if ('compromise' in certificate.fields) return reason === REVOCATION_REASONS.keyCompromise;
  const stored = registerMember(certificate, 'revocation', 'reason');
  return (
    reason ===
    (Object.values(REVOCATION_REASONS).find((code) => code === stored) ??
      REVOCATION_REASONS.unspecified)
  );
}
