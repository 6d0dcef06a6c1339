// Records that were read from a database, as the core looks at them to find out what they amount to.
// Invariant: nothing more is read: what was not handed in does not exist.

import type { Record } from '../../core/crdt/record.ts';
import type { Look } from '../../core/object/records.ts';
import { sha256 } from '../../io/crypto/primitives.ts';

export function lookAt(records: Iterable<Record>, wallMs: number): Look {
  const known = new Map([...records].map((record) => [`${record.kind}/${record.id}`, record]));
  return {
    now: { wallMs },
    primitives: { sha256 },
    get: (kind, id) => known.get(`${kind}/${id}`),
    need: () => {},
  };
}
