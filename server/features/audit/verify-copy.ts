// Verifies a copy of the audit log: an audit_log_file, or what a syslog daemon stored.
// Invariant: every line is an entry, another syslog message, or reported as a fault. Entries are
// checked in the order of their numbers, since syslog repeats and reorders messages.

import { hash as digest } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { isFork, lineHash, parentChain } from '../../../core/features/audit/page.ts';
import { isJsonObject, type Json } from '../../../core/lib/json.ts';
import { decodeText, FileError, systemError } from '../../../io/files/operator-file.ts';
import type { Progress } from '../../../io/progress.ts';

/** The result of verifying one chain. With an empty `node`, the faults are about the file. */
export interface Verdict {
  readonly node: string;
  readonly first: number;
  readonly last: number;
  /** The last line's hash. If kept elsewhere, it later proves that earlier lines are unchanged. */
  readonly hash: string;
  readonly faults: readonly string[];
}

export interface VerifiedCopy {
  readonly verdicts: readonly Verdict[];
  /** The number of syslog messages that are not audit log entries. */
  readonly skipped: number;
}

interface Entry {
  readonly node: string;
  readonly line: number;
  readonly hash: string;
  readonly event: string;
}

/** The hashes that the versions of each line have, by `lineKey`. */
type Hashes = Map<string, Set<string>>;

/** Only this many versions of a line are tried as the predecessor of the next one. */
const MAX_VERSIONS = 16;

export const SHA256 = {
  sha256: (text: Uint8Array | string): Uint8Array => digest('sha256', text, 'buffer'),
};

/** How every entry begins. Other programs log JSON that starts with "node" too. */
const START = /\{"node":"[\w-]+","line":/;
/** The end allows for an escaped line break, and for rsyslog's "message repeated: [ … ]". */
const ENTRY =
  /^\{"node":"([\w-]+)","line":(\d{1,15}),"hash":"([\w-]+)","event":(\{.*\})\}(?:#01[25]|\]|\s)*$/s;
/** A priority, or a timestamp of RFC 3339 or RFC 3164; or one of journalctl's separators. */
const SYSLOG_LINE =
  /^(?:(?:\d+ )?<\d{1,3}>|\d{4}-\d\d-\d\d[T ]\d\d:|\w{3} +\d+ (?:\d{4} )?\d\d:|-- )/;
/** The member that holds the message in the JSON of journalctl and syslog-ng, rsyslog, and others. */
const MESSAGE_MEMBERS = ['MESSAGE', 'msg', 'message'];

/** Reads a log of any size, which may be compressed with gzip. Throws FileError. */
export function readLog(file: string): string {
  try {
    const stored = readFileSync(file);
    const bytes = stored[0] === 0x1f && stored[1] === 0x8b ? gunzipSync(stored) : stored;
    // Other programs' messages may be in any encoding.
    return decodeText(bytes) ?? bytes.toString('utf8');
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (code.startsWith('Z_')) throw new FileError(file, 'is corrupted gzip', 'copy it again');
    if (/_TOO_(?:LONG|LARGE)$/.test(code)) {
      throw new FileError(file, 'is too large', 'extract the entries first with: zgrep akamu');
    }
    throw systemError(file, error as NodeJS.ErrnoException);
  }
}

/** The oldest entries may be missing, because logs are rotated. */
export function verifyCopy(text: string, progress?: Progress): VerifiedCopy {
  const chains = new Map<string, Entry[]>();
  const faults: string[] = [];
  let skipped = 0;
  const rows = text.split('\n');
  // Each row is parsed, and then hashed.
  let steps = 0;
  const step = () => progress?.(++steps, 2 * rows.length);
  for (const [index, row] of rows.entries()) {
    step();
    if (row.trim() === '') continue;
    const entry = entryIn(row);
    if (entry === 'other message') skipped++;
    else if (entry === undefined) {
      faults.push(`line ${index + 1} of the file is not an audit log entry`);
    } else if (chains.has(entry.node)) chains.get(entry.node)!.push(entry);
    else chains.set(entry.node, [entry]);
  }
  if (chains.size === 0 && (skipped > 0 || faults.length === 0))
    faults.push('the file has no audit log entries');
  const ofFile = faults.length === 0 ? [] : [{ node: '', first: 0, last: 0, hash: '', faults }];
  const hashes = collectHashes([...chains.values()].flat());
  const forked = new Set([...chains.keys()].filter(isFork).map(parentChain));
  const verdicts = [...chains].map(([node, entries]) =>
    verifyChain(entries, hashes, forked.has(node), step),
  );
  return { verdicts: [...verdicts, ...ofFile], skipped };
}

/** A chain and its forks share their line numbers. */
function lineKey(chain: string, line: number): string {
  return `${parentChain(chain)}/${line}`;
}

function collectHashes(entries: readonly Entry[]): Hashes {
  const hashes: Hashes = new Map();
  for (const { node, line, hash } of entries) {
    const versions = hashes.get(lineKey(node, line)) ?? new Set();
    if (versions.size < MAX_VERSIONS) hashes.set(lineKey(node, line), versions.add(hash));
  }
  return hashes;
}

/** `hasForks`: the file has a fork of this chain, which accounts for reused line numbers. */
function verifyChain(
  entries: readonly Entry[],
  hashes: Hashes,
  hasForks: boolean,
  step: () => void,
): Verdict {
  const sorted = entries.toSorted((a, b) => a.line - b.line);
  const errors = new Set<string>();
  let previous: Entry | undefined;
  let lastReused = -1;
  for (const entry of sorted) {
    step();
    const { node, line, hash, event } = entry;
    const isReused = previous?.line === line;
    if (isReused && previous?.hash === hash && previous.event === event) continue;
    const before = line === 1 ? [''] : [...(hashes.get(lineKey(node, line - 1)) ?? [])];
    if (before.some((each) => lineHash(SHA256, each, event) === hash)) {
      if (isReused && !hasForks && line > lastReused + 1)
        errors.add(`the chain forks at line ${line}, which only a restore or a clone should cause`);
      if (isReused) lastReused = line;
    } else if (isReused || before.length > 0) {
      errors.add(`line ${line} was changed`);
    }
    if (previous !== undefined && hasGap(hashes, previous, line))
      errors.add(`line ${previous.line} is followed by line ${line}`);
    previous = entry;
  }
  const { node, line: last, hash } = previous!;
  return { node, first: sorted[0]!.line, last, hash, faults: [...errors] };
}

/** Whether no branch has one of the lines between an entry and the line `end`. */
function hasGap(hashes: Hashes, { node, line }: Entry, end: number): boolean {
  for (let offset = 1; offset < end - line; offset++) {
    if (!hashes.has(lineKey(node, line + offset))) return true;
  }
  return false;
}

/** Undefined for a damaged entry, and for a line that syslog did not write. */
function entryIn(row: string): Entry | 'other message' | undefined {
  const wrapped = messageInJson(row);
  const message = wrapped ?? row;
  const start = message.search(START);
  if (start === -1) {
    return wrapped !== undefined || SYSLOG_LINE.test(row) ? 'other message' : undefined;
  }
  const [, node, line, hash, event] = ENTRY.exec(message.slice(start)) ?? [];
  if (node === undefined || hash === undefined || event === undefined) return undefined;
  return { node, line: Number(line), hash, event };
}

function messageInJson(row: string): string | undefined {
  if (!row.trimStart().startsWith('{') || row.search(START) === 0) return undefined;
  try {
    const record = JSON.parse(row) as Json;
    if (!isJsonObject(record)) return undefined;
    const message = MESSAGE_MEMBERS.map((name) => record[name]).find((each) => each !== undefined);
    // journalctl writes a binary message as an array, and a long one as null.
    return message === undefined || typeof message === 'string' ? message : '';
  } catch {
    return undefined;
  }
}
