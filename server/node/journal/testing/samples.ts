// Sample contents of journals.

import { first } from '../../../../core/crdt/lattice.ts';
import type { Draft } from '../../../../core/crdt/record.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import type { JournalEntries } from '../../../../core/runtime/journal.ts';
import { NO_ANCESTRY, type Owner } from '../../../../core/runtime/journal-ancestry.ts';
import { entryLine, type Header, headerLine, type Stamp, stampLine } from '../lines.ts';
import { readJournal, type Summary } from '../reader.ts';

export const OWNER: Owner = { host: 'h', config: 'c', address: 'a', database: 'd' };
export const HEADER: Header = { ...NO_ANCESTRY, id: 'j', owner: OWNER, caKeyIds: ['ca'], lost: [] };

export function stamp(count: number, journal = 'j'): Stamp {
  return { journal, boot: 'b', count, atMs: count };
}

export function blockedKey(id: string): Draft {
  const made = first('000000000001-0000-a', { atMs: 1 });
  return { kind: 'compromised-key', id, fields: { made } };
}

/** A complete journal with one blocked key. */
export function journalText(changes: Partial<Header>, key = 'old'): string {
  const header = { ...HEADER, ...changes };
  const last = stampLine(stamp(1, header.id), new Map(), true);
  return headerLine(header) + entryLine(blockedKey(key)) + last;
}

export function idsOf(entries: JournalEntries): string[] {
  return [...entries.values()].map(({ id }) => id);
}

export async function idsIn(path: string, maxBytes?: number): Promise<Summary & { ids: string[] }> {
  const entries: JournalEntries = new Map();
  const summary = await readJournal(path, { schema: SCHEMA, entries }, maxBytes);
  return { ...summary, ids: idsOf(entries) };
}
