// Subordinate CAs: those that a root key has signed for others to run (`akamu ca sign`). A root
// revokes them as it does its intermediates, so their revocations are those of records.ts.
// Invariant: a record is never changed or deleted, because its certificate has been handed out.
// Never here: parsing or verifying a certificate, which the server does.

import { journaledAs } from '../../crdt/journal-rule.ts';
import { field, kind, type Value } from '../../crdt/kind.ts';
import { first } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { hash, object, text, time } from '../../crdt/shape.ts';
import { featureGate } from '../../gossip/versions/gates.ts';
import { formatTime } from '../../lib/time.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { closedGateRefusal } from './changes.ts';
import { audit } from './events.ts';
import { MAX_CA_FILE_LENGTH } from './files.ts';
import { Hierarchy, isSuperseded } from './hierarchy.ts';
import { type CaRevocation, NO_CA_RECORDS } from './records.ts';

/**
 * `parent` and `key` are the hashes of the signer's key and of its own. `atMs` is when it was
 * recorded. Like a revocation, it belongs to no CA, because several may share a root.
 */
export const CA_SUBORDINATE = kind('ca-subordinate', {
  fields: {
    made: field.first(
      object({
        parent: hash,
        serial: text,
        key: hash,
        subject: text,
        notAfterMs: time,
        pem: text,
        atMs: time,
      }),
    ),
  },
  required: ['made'],
  journal: { ...journaledAs('subordinate CA'), permanent: ({ fields }) => fields },
  isUrgent: true,
});

export type Subordinate = Value<typeof CA_SUBORDINATE, 'made'>;
export type NewSubordinate = Omit<Subordinate, 'atMs'>;

/** `replaced`: a later one has the same subject, and is not revoked. */
export const SUBORDINATE_STATES = ['valid', 'replaced', 'expired', 'revoked'] as const;
export type SubordinateState = (typeof SUBORDINATE_STATES)[number];

/** Decides from the records what has become of each subordinate CA. */
export class Subordinates {
  /** Oldest first. */
  readonly all: readonly Subordinate[];
  readonly #hierarchy: Hierarchy;

  constructor(all: readonly Subordinate[], revocations: readonly CaRevocation[]) {
    this.all = all.toSorted((a, b) => a.atMs - b.atMs || (a.serial < b.serial ? -1 : 1));
    const serials = new Set(all.map(({ serial }) => serial));
    const own = revocations.filter(({ serial }) => serials.has(serial));
    this.#hierarchy = new Hierarchy({ ...NO_CA_RECORDS, revocations: own });
  }

  /** `subordinate` must be one of `all`. */
  state(subordinate: Subordinate, nowMs: number): SubordinateState {
    if (this.revocation(subordinate) !== undefined) return 'revoked';
    if (this.replacement(subordinate) !== undefined) return 'replaced';
    return subordinate.notAfterMs <= nowMs ? 'expired' : 'valid';
  }

  revocation({ parent, serial }: Subordinate): CaRevocation | undefined {
    return this.#hierarchy.revokedBy(parent).find((entry) => entry.serial === serial);
  }

  replacement(subordinate: Subordinate): Subordinate | undefined {
    const later = this.all.slice(this.all.indexOf(subordinate) + 1);
    return later.find((each) => each.subject === subordinate.subject && !this.revocation(each));
  }

  /** As for an intermediate, any reason but `superseded` also rules out a new certificate. */
  isKeyRevoked(key: string): boolean {
    return this.all.some((each) => {
      const entry = each.key === key ? this.revocation(each) : undefined;
      return entry !== undefined && !isSuperseded(entry);
    });
  }
}

/** Ignores records of other kinds. */
export function readSubordinates(records: readonly Draft[]): readonly Subordinate[] {
  return records
    .filter((record) => record.kind === CA_SUBORDINATE.name)
    .map((record) => CA_SUBORDINATE.read(record, 'made'));
}

/** Whether a subordinate CA with this key could be recorded. It runs before the root key signs. */
export function checkSubordinate(tx: Transaction, { key }: Pick<Subordinate, 'key'>) {
  const gate = featureGate(tx.node, 'subordinate-cas');
  if (!gate.enabled) return closedGateRefusal(gate);
  // The ACME module declares this kind, and depends on this module.
  if (tx.get('compromised-key', key) === undefined) return done({});
  return refusal('invalid_request', 'this key was reported as compromised', 'generate a new key');
}

/** `ca`: the CA through which the root was used. */
export function addSubordinate(
  tx: Transaction,
  { ca, subordinate }: { readonly ca: string; readonly subordinate: NewSubordinate },
  by: string | undefined,
) {
  const { parent, serial, subject, notAfterMs, pem } = subordinate;
  if (pem.length > MAX_CA_FILE_LENGTH) {
    const error = 'the certificate is too large to replicate';
    return refusal('too_large', error, 'use fewer name constraints');
  }
  const checked = checkSubordinate(tx, subordinate);
  if (!checked.ok) return checked;
  const id = `${parent}/${serial}`;
  if (tx.get(CA_SUBORDINATE.name, id) !== undefined) return done({ changed: false });
  const spec = { ...subordinate, atMs: tx.now.wallMs };
  tx.create(CA_SUBORDINATE, id, { made: first(tx.timestamp(), spec) });
  const expires = formatTime(notAfterMs);
  audit(tx, { kind: 'ca-subordinate-signed', id: ca, serial, subject, expires, by });
  return done({ changed: true });
}
