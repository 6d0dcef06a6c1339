// Finds a node's journal, and waits until it has caught up with the database.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readJournal } from '../../server/node/journal/reader.ts';
import { JOURNAL_FILE_NAME } from '../../server/node/journal/sources.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';

const SCAN_TIMEOUT_MS = 3_600_000;
/** Each look reads the whole file. */
const POLL_MS = 2_000;

export function journalFileOf({ caDirectory }: AkamuProcess): string {
  const name = readdirSync(caDirectory).find(
    (each) => JOURNAL_FILE_NAME.test(each) && each.endsWith('.log'),
  );
  if (name === undefined) throw new Error(`there is no journal in ${caDirectory}`);
  return join(caDirectory, name);
}

/** A node that starts without a journal fills one from its database, in the background. */
export function untilJournaled(node: AkamuProcess): Promise<void> {
  const isComplete = async (): Promise<boolean> => {
    await sleep(POLL_MS);
    return (await readJournal(journalFileOf(node))).isComplete;
  };
  return node.until('fill its journal', isComplete, SCAN_TIMEOUT_MS);
}
