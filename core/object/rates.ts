// How many orders, accounts, challenges by mail and authorizations without an order (RFC 8555 §7.4.1)
// there were in the last hour: of an account, for a name, from a client.
// All are counted when their records come, the own ones at once and those of other nodes with them; so
// no node is asked anything, and nothing is written for it.
//
// What that lacks: what other nodes made a moment ago, or beyond a partition; what was before the start
// of this process; and the least recent counts, where more than LIMITS.rates are under way.
// Invariant: of what is counted, nothing older than an hour and a slot counts, and nothing younger than
// an hour is left out.

import { mailboxOf } from '../contract/mail-address.ts';
import { valueOf } from '../crdt/lattice.ts';
import type { Record } from '../crdt/record.ts';
import type { Now } from '../lib/time.ts';
import { authorizationSpec, orderSpec } from './records.ts';

/** Counted together: a twelfth of an hour. */
const SLOT_MS = 300_000;
const SLOTS = 13;
const HOUR_MS = 3_600_000;

interface Count {
  readonly slot: number;
  number: number;
}

/** `mailbox` and `mails of`: challenges that were sent to one, and for one account (RFC 8823). */
export type RateKey =
  `${'account' | 'name' | 'client' | 'registrar' | 'mailbox' | 'mails of'} ${string}`;

/** Begins what is counted of authorizations without an order: they take nothing from orders. */
export const ALONE = 'alone ';

export class Rates {
  readonly #limit: number;
  /** Few slots each; the key that was counted last stands last. */
  readonly #counts = new Map<RateKey, Count[]>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Takes note of a record that was not here before. */
  note(record: Record, now: Now): void {
    for (const key of keysOf(record, now.wallMs)) this.#add(key, now.monoMs);
  }

  /** How long it takes until one more is not the one too many; 0 when there is room. */
  waitMs(key: RateKey, perHour: number, monoMs: number): number {
    const counts = current(this.#counts.get(key) ?? [], monoMs);
    let sum = counts.reduce((all, { number }) => all + number, 0);
    if (sum < perHour) return 0;
    for (const { slot, number } of counts) {
      sum -= number;
      if (sum < perHour) return (slot + SLOTS) * SLOT_MS - monoMs;
    }
    return HOUR_MS;
  }

  #add(key: RateKey, monoMs: number): void {
    const counts = current(this.#counts.get(key) ?? [], monoMs);
    const slot = Math.floor(monoMs / SLOT_MS);
    const last = counts.at(-1);
    if (last?.slot === slot) last.number++;
    else counts.push({ slot, number: 1 });
    this.#counts.delete(key);
    this.#counts.set(key, counts);
    if (this.#counts.size > this.#limit) {
      const [oldest] = this.#counts.keys();
      this.#counts.delete(oldest!);
    }
  }
}

function current(counts: readonly Count[], monoMs: number): Count[] {
  const slot = Math.floor(monoMs / SLOT_MS);
  return counts.filter((count) => count.slot > slot - SLOTS);
}

/** Old ones come too, when a node was away; by the clock of whoever made them. */
function keysOf(record: Record, nowMs: number): readonly RateKey[] {
  if (record.kind === 'order') {
    const { account, identifiers, createdMs, client, renewalOf } = orderSpec(record);
    if (createdMs < nowMs - HOUR_MS || renewalOf !== undefined) return [];
    const names = identifiers.map(({ type, value }): RateKey => `name ${type}:${value}`);
    return [`account ${account}`, ...names, ...(client ? [`client ${client}` as const] : [])];
  }
  if (record.kind === 'authorization') {
    const { account, identifier, createdMs, alone } = authorizationSpec(record);
    if (createdMs < nowMs - HOUR_MS) return [];
    const mails: readonly RateKey[] =
      identifier.type === 'email'
        ? [`mailbox ${mailboxOf(identifier.value)}`, `mails of ${account}`]
        : [];
    if (alone === undefined) return mails;
    const name = `name ${ALONE}${identifier.type}:${identifier.value}` as const;
    const client = alone.client && (`client ${ALONE}${alone.client}` as const);
    return [...mails, `account ${ALONE}${account}`, name, ...(client ? [client] : [])];
  }
  const made = valueOf(record.fields['made']) as { client?: string; createdMs: number } | undefined;
  if (made?.client === undefined || made.createdMs < nowMs - HOUR_MS) return [];
  return [`registrar ${made.client}`];
}
