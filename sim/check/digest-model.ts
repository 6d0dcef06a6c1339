// Sums the records of a disk as the digest must, with arithmetic of its own. It follows the disk
// commit by commit, and hashes only the records that changed.
// Invariant: only the hash function and the canonical text come from the core.

import { canonical, sameJson } from '../../core/crdt/canonical.ts';
import type { Sum } from '../../core/crdt/digest.ts';
import { keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { DiskView } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';

/** The day of records that never expire. */
export const NEVER = -1;
export const ZERO: string = '0'.repeat(32);

const WORD = 2 ** 32;

/** What a live record adds to the digest. */
export interface Term {
  readonly record: StoredRecord;
  readonly day: number;
  readonly sum: Sum;
}

export class DigestModel {
  /** By key. */
  readonly terms: Map<string, Term> = new Map();
  readonly #disk: DiskView;
  readonly #world: WorldView;
  readonly #latest: Map<string, Term>;
  /** By day: the sum of each of the four words, before any carry. */
  readonly #words = new Map<number, number[]>();
  readonly #texts = new Map<number, string>();

  /** `latest` is shared by the models of a run, so that a version is hashed once, not per node. */
  constructor(disk: DiskView, world: WorldView, latest: Map<string, Term>) {
    this.#disk = disk;
    this.#world = world;
    this.#latest = latest;
    for (const record of disk.records()) this.refresh(record);
  }

  get days(): Iterable<number> {
    return this.#words.keys();
  }

  /** Reads a record from the disk again, and adds the days that this affects to `days`. */
  refresh(key: RecordKey, days?: Set<number>): void {
    const name = keyText(key);
    const before = this.terms.get(name);
    const record = this.#disk.get(key.kind, key.id);
    if (before !== undefined) this.#add(before, -1, days);
    if (record === undefined || this.#world.schema.isTombstone(record)) {
      this.terms.delete(name);
      return;
    }
    const term = this.#termOf(name, record);
    this.terms.set(name, term);
    this.#add(term, 1, days);
  }

  /** The sum of one day, as it is stored: two 64-bit sums, each with its low word first. */
  textOf(day: number): string {
    let text = this.#texts.get(day);
    if (text === undefined) {
      const [a = 0, b = 0, c = 0, d = 0] = this.#words.get(day) ?? [];
      text = hex(a) + hex(b + Math.floor(a / WORD)) + hex(c) + hex(d + Math.floor(c / WORD));
      this.#texts.set(day, text);
    }
    return text;
  }

  #termOf(name: string, record: StoredRecord): Term {
    const known = this.#latest.get(name);
    if (known !== undefined && sameJson(known.record.fields, record.fields)) return known;
    const expiresMs = this.#world.schema.expiresMsOf(record);
    const day = expiresMs === undefined ? NEVER : Math.max(0, Math.floor(expiresMs / DAY_MS));
    const term = { record, day, sum: this.#world.hash(`${name}/${canonical(record.fields)}`) };
    this.#latest.set(name, term);
    return term;
  }

  #add({ day, sum }: Term, sign: 1 | -1, days: Set<number> | undefined): void {
    let words = this.#words.get(day);
    if (words === undefined) this.#words.set(day, (words = [0, 0, 0, 0]));
    for (let at = 0; at < 4; at++) words[at]! += sign * sum[at]!;
    this.#texts.delete(day);
    days?.add(day);
  }
}

/** The low 32 bits, in two halves because small integers convert much faster. */
function hex(word: number): string {
  const half = (bits: number): string => (0x10000 | bits).toString(16).slice(1);
  return half(word >>> 16) + half(word & 0xffff);
}
