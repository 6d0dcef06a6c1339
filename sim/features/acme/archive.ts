// Fills a disk with certificates from before the run, so that a new issuance log has a backlog that
// it must find in full, and pruning has something to delete.
// Invariant: they are recorded as the server's own certificates, so no client ever requests one.

import type { KeyedHash } from '../../../core/crdt/digest.ts';
import { first } from '../../../core/crdt/lattice.ts';
import { changedMetadata } from '../../../core/crdt/metadata.ts';
import { type Change, emptyReplica, write } from '../../../core/crdt/replica.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { EPOCH_MS } from '../../lib/clock.ts';
import type { Disk } from '../../world/disk.ts';
import type { SimCrypto } from './crypto.ts';

const ORIGIN = 'archive.1';
const STAMP = '000000000001-0000-archive';

/** `hash` is given in a cluster, where nodes keep a digest. An undefined expiry is the usual one. */
export function fillArchive(
  disk: Disk,
  crypto: SimCrypto,
  hash: KeyedHash | undefined,
  expiries: readonly (number | undefined)[],
): void {
  const key = crypto.newKey('archive');
  const changes = expiries.map((notAfterMs, at): Change => {
    const identifiers = [{ type: 'dns', value: `old-${at}.example` }] as const;
    const csr = crypto.encodeCsr(identifiers, key);
    const about = { ca: 'default', order: `archive-${at}`, identifiers };
    const notBeforeMs = Math.min(notAfterMs ?? EPOCH_MS, EPOCH_MS) - DAY_MS;
    const issued = crypto.issue({ ...about, csr, notBeforeMs, ...(notAfterMs && { notAfterMs }) });
    if (!issued.ok) throw new Error(issued.detail);
    const { serial: id, ...certificate } = issued.certificate;
    const made = first(STAMP, { ...about, account: 'server', ...certificate });
    return { kind: 'certificate', id, before: undefined, fields: { made, status: 'valid' } };
  });
  const { state, put } = write(emptyReplica(SCHEMA, ORIGIN, ORIGIN), hash, changes);
  disk.apply({ records: put, forget: [], metadata: changedMetadata(undefined, state) });
}
