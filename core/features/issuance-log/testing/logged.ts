// What the tests of a cluster's issuance log share: its policy, and how to fill and read it.

import { toBase64, toUtf8 } from '../../../lib/bytes.ts';
import type { Rig } from '../../../testing/rig.ts';
import { batchesFrom, entriesOfTile } from '../rows.ts';

export const LOG = { id: 'log', founder: 'a', intervalMs: 1000, voteFile: 'a 0\n' } as const;

/** The entries in a node's log, as strings. */
export function entriesOf(rig: Rig): readonly string[] {
  return entriesOfTile(LOG.id, 0, rig.select(batchesFrom(LOG.id, 0, 256))).map((each) => {
    return JSON.stringify(each);
  });
}

export function storeOwnCertificate(rig: Rig, number: number): void {
  const serial = number.toString(16).padStart(4, '0');
  const issued = { serial, notBeforeMs: 0, notAfterMs: 1, spkiHash: 'x' };
  // The log reads this JSON as DER, whose lengths need the padding.
  const certificate = { ...issued, der: toBase64(toUtf8(JSON.stringify(issued).padEnd(128))) };
  rig.administer({
    kind: 'own-certificate',
    ca: 'default',
    order: 'o',
    identifiers: [],
    certificate,
  });
}
