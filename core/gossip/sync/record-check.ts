// Decides whether a record is valid. One check applies to what a node writes, sends and receives.
// Invariant: the check of a released kind never becomes stricter, because a node sets aside the
// stored records that fail it (set-aside.ts).

import type { StoredRecord } from '../../crdt/record.ts';
import type { Schema } from '../../crdt/schema.ts';
import type { Validator } from '../contract.ts';
import { descriptorFromRecord, NODE, sameDescriptor } from '../members/descriptor.ts';
import type { Membership } from '../members/membership.ts';

export class RecordCheck {
  readonly #schema: Schema;
  readonly #validator: Validator;
  readonly #membership: Membership | undefined;
  /** Records that have passed. A recent one is sent to every peer, but checked only once. */
  readonly #valid = new WeakSet<StoredRecord>();

  /** A single node has no `membership`, and writes no descriptors. */
  constructor(schema: Schema, validator: Validator, membership?: Membership) {
    this.#schema = schema;
    this.#validator = validator;
    this.#membership = membership;
  }

  /**
   * The part of a record for which peers reject it, such as `id` or `order.made`; undefined if it
   * is valid. `ours` is our version of a record from a peer.
   */
  invalidPart(record: StoredRecord, ours?: StoredRecord): string | undefined {
    if (this.#valid.has(record)) return undefined;
    const part =
      this.#schema.malformed(record.kind, record.id, record.fields) ??
      this.#schema.invalid(record) ??
      (this.#membership && forgeryIn(record, this.#membership)) ??
      this.#validator(record, ours);
    if (part === undefined) this.#valid.add(record);
    return part;
  }
}

/** A descriptor that its node did not sign could hide that node from all that start later. */
function forgeryIn(record: StoredRecord, membership: Membership): string | undefined {
  if (record.kind !== 'node' || NODE.stored(record, 'descriptor') === undefined) return undefined;
  const descriptor = descriptorFromRecord(record);
  const isSigned =
    descriptor?.node === record.id &&
    (sameDescriptor(membership.members.get(record.id), descriptor) ||
      membership.isGenuine(descriptor));
  return isSigned ? undefined : 'node.descriptor';
}
