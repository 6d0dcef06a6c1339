// Keeps records that peers would reject out of deltas, and removes them from the replica, so that
// one invalid record does not block the others.
// Invariant: a record is set aside only when it is about to be sent, and a local copy stays. From
// then on it is a lost row, so a repair restores any valid version that a peer has.

import type { Delta } from '../../crdt/delta.ts';
import { digestAfter } from '../../crdt/digest-state.ts';
import { manifestAfter } from '../../crdt/manifest.ts';
import { keyOf, keyText, type RecordKey } from '../../crdt/record.ts';
import type { ReplicaState } from '../../crdt/replica.ts';
import { asPartial } from '../../crdt/serve.ts';
import { dotText } from '../../crdt/version-vector.ts';
import type { RecordReader } from '../contract.ts';
import type { Effects } from '../effects.ts';
import type { Merger } from './merge.ts';

/** The local kind that holds the copies. */
export const SET_ASIDE = 'replica.invalid';

/** The delta without its invalid records, which are queued to be set aside. */
export function withoutInvalid(
  state: ReplicaState,
  out: Effects,
  { check }: Merger,
  delta: Delta,
): Delta {
  const all = [...delta.records, ...(delta.scan?.records ?? [])];
  const invalid = new Set(all.filter((record) => check.invalidPart(record) !== undefined));
  if (invalid.size === 0) return delta;
  for (const record of invalid)
    out.push({ kind: 'queue', input: { kind: 'set-aside', key: keyOf(record) } });
  return {
    // The peer's vector passes them in a later delta, once they are gone from our digest.
    ...asPartial(state, delta),
    records: delta.records.filter((record) => !invalid.has(record)),
    // A gap in a key scan would look like a deletion, so the peer has to request this range again.
    scan: null,
  };
}

/** Moves a record into a local copy, if it is still invalid. Returns whether it did. */
export function setAside(
  store: RecordReader,
  out: Effects,
  merger: Merger,
  key: RecordKey,
): boolean {
  const { replica } = store;
  const row = store.stored(key);
  const field = row && merger.check.invalidPart(row);
  if (row === undefined || field === undefined) return false;
  const copyKey = { kind: SET_ASIDE, id: dotText(row.dot) };
  // Loaded now, because a later cache miss would repeat this step after it was counted.
  store.need([copyKey]);
  // The manifest entry stays, or the record would look deleted. A malformed one would be sent too.
  const entry = replica.manifest.get(keyText(key));
  const isMalformed = entry && replica.schema.malformed(entry.kind, entry.id, entry.fields);
  const manifest = manifestAfter(replica, [], isMalformed ? [key] : []);
  const digest = digestAfter(replica, merger.hash, [{ before: row, after: undefined }]);
  out.commit(replica, { state: { ...replica, ...digest, manifest }, remove: [key] });
  const copy = { key: keyText(key), json: JSON.stringify(row.fields) };
  out.push({ kind: 'write', record: { ...copyKey, fields: copy } });
  out.mark('an invalid record was set aside');
  out.log('error', 'set aside an invalid record', { kind: key.kind, id: key.id, field });
  return true;
}
