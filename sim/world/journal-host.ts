// The host of a node as far as journals can tell: its name, and the files in its journal directory.
// Invariant: a rehearsal leaves nothing but a journal, which the real rules have begun for it.

import type { Draft } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import type { Owner } from '../../core/runtime/journal-ancestry.ts';
import type { HostChange } from '../plan/plan.ts';
import type { Disk } from './disk.ts';
import { type Directory, Journal, type JournalFile, lineageOf, type Start } from './journal.ts';

const REHEARSAL = 'rehearsal-';
const PRODUCTION = { config: 'akamu.toml', address: ':443', database: 'akamu.db' };
const TEST = { config: 'test.toml', address: ':8443', database: 'test.db' };

/** A change of the host, with the backup that its rehearsal restores and the records that it writes. */
export interface Move {
  readonly change: HostChange;
  readonly backup: Disk;
  readonly withdrawn: readonly Draft[];
}

export class JournalHost {
  readonly directory: Directory = new Map();
  readonly #schema: Schema;
  #owner: Owner = { ...PRODUCTION, host: 'first' };

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  open(disk: Disk, start: Omit<Start, 'owner'>): Journal {
    return new Journal(this.#schema, this.directory, disk, { ...start, owner: this.#owner });
  }

  /** Call this before `open`, with the same arguments. Returns false if the move does not apply. */
  move({ change, backup, withdrawn }: Move, disk: Disk, start: Omit<Start, 'owner'>): boolean {
    // In these two cases, only names can tell a rehearsal from the node's own past.
    const isUnstamped = (each: Disk): boolean => lineageOf(each).named === undefined;
    if (change === 'standby' && start.role === 'single' && isUnstamped(disk)) return false;
    if (change === 'standby' && start.role !== 'member' && isUnstamped(backup)) return false;
    if (change !== 'shared') this.#owner = { ...this.#owner, host: start.boot };
    if (change === 'renamed') return true;
    if (change === 'standby') this.directory.clear();
    const rehearsal = new Journal(this.#schema, this.directory, backup, {
      ...start,
      ...(change === 'shared' && { role: 'single' }),
      owner: { ...this.#owner, ...(change === 'shared' && TEST) },
      boot: `${REHEARSAL}${start.boot}`,
    });
    rehearsal.catchUp(0);
    const records = withdrawn.map((record) => ({ ...record, dot: { origin: REHEARSAL, seq: 1 } }));
    rehearsal.append([{ records, forget: [], metadata: new Map() }], 0);
    rehearsal.flush();
    return true;
  }
}

/** Only the operator knows this. */
export function isRehearsal({ journal }: JournalFile): boolean {
  return journal.startsWith(REHEARSAL);
}
