// The KEM keys of a simulated node as its disk holds them: which key is the present one, which one
// came before and still opens, and when the present one was made. A key is but a name here.
// Invariant: a disk that knows of no rotation has the first key.

import type { Disk } from './disk.ts';
import type { Changes } from './observation.ts';

/** The name of a disk's fact. */
export const FACT = 'node-key/kem';
const SEPARATOR = ' ';
const FIRST: NodeKeys = { present: 'a2Vt', before: '', madeMs: 0 };

export interface NodeKeys {
  readonly present: string;
  /** Empty: there was none. */
  readonly before: string;
  readonly madeMs: number;
}

export function keysOn(metadata: ReadonlyMap<string, string>): NodeKeys {
  const fact = metadata.get(FACT);
  if (fact === undefined) return FIRST;
  const [present = '', before = '', madeMs = ''] = fact.split(SEPARATOR);
  return { present, before, madeMs: Number(madeMs) };
}

/** What has them on a disk. */
export function changesOf({ present, before, madeMs }: NodeKeys): Changes {
  const metadata = new Map([[FACT, [present, before, madeMs].join(SEPARATOR)]]);
  return { records: [], forget: [], metadata };
}

/** Of the process that begins now. A disk that comes up empty keeps the id of its node, and so keys. */
export function keysAtStart(disk: Disk, former: NodeKeys | undefined): NodeKeys {
  if (disk.metadata.size > 0 || former === undefined) return keysOn(disk.metadata);
  disk.apply(changesOf(former));
  return former;
}

/** Whether something sealed to a key can be opened. */
export function opens({ present, before }: NodeKeys, key: string): boolean {
  return key === present || key === before;
}
