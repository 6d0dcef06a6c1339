// Verifies a copy of the audit log: an audit_log_file, or what a syslog daemon stored.
// Invariant: every line is an entry, another syslog message, or reported as a fault. Entries are
// checked in the order of their numbers, since syslog repeats and reorders messages. Memory is
// bounded: of an entry that follows its predecessor, only the hash is kept.

import { getHeapStatistics } from 'node:v8';
import { isFork, lineHash, parentChain } from '../../../core/features/audit/page.ts';
import { isJsonObject, parseJson } from '../../../core/lib/json.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { Progress } from '../../../io/progress.ts';
import { HashList } from './hash-list.ts';
import { readLog } from './read-log.ts';

/** The result of verifying one chain. With an empty `node`, the faults are about the file. */
export interface Verdict {
  readonly node: string;
  readonly first: number;
  readonly last: number;
  /** The last line's hash. If kept elsewhere, it later proves that earlier lines are unchanged. */
  readonly hash: string;
  readonly faults: readonly string[];
}

interface Entry {
  readonly node: string;
  readonly line: number;
  readonly hash: string;
  readonly event: string;
}

/** A version of a line. It has no `event` if its hash has been verified. */
type Version = Pick<Entry, 'line' | 'hash'> & { readonly event?: string };

interface Chain {
  readonly verified: HashList;
  /** The entries that can be judged only at the end of the file. */
  readonly deferred: Entry[];
}

/** Only this many versions of a line are tried as the predecessor of the next one. */
const MAX_VERSIONS = 16;
const MAX_LISTED_LINES = 1_000;
/** A generous estimate of what a deferred entry takes, besides its text. */
const ENTRY_BYTES = 512;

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

/** The oldest entries may be missing, because logs are rotated. Throws an OperatorError. */
export async function verifyFile(file: string, progress?: Progress) {
  const verifier = new CopyVerifier();
  for await (const rows of readLog(file, progress)) {
    for (const row of rows) verifier.add(row);
  }
  return verifier.finish();
}

export class CopyVerifier {
  readonly #chains = new Map<string, Chain>();
  /** The hashes of the deferred entries, by `lineKey`. */
  readonly #deferredHashes = new Map<string, Set<string>>();
  readonly #invalidRows: number[] = [];
  #invalidCount = 0;
  #rows = 0;
  #skipped = 0;
  #freeBytes: number;

  constructor(maxBytes: number = getHeapStatistics().heap_size_limit / 2) {
    this.#freeBytes = maxBytes;
  }

  add(row: string): void {
    this.#rows++;
    if (row.trim() === '') return;
    const entry = entryIn(row);
    if (entry === 'other message') this.#skipped++;
    else if (entry === undefined) {
      if (++this.#invalidCount <= MAX_LISTED_LINES) this.#invalidRows.push(this.#rows);
    } else if (!this.#verifyNow(entry)) this.#defer(entry);
  }

  /** `skipped` counts the syslog messages that are not audit log entries. */
  finish(): { readonly verdicts: readonly Verdict[]; readonly skipped: number } {
    const names = [...this.#chains.keys()];
    const forked = new Set(names.filter(isFork).map(parentChain));
    const verdicts = names.map((node) => this.#verifyChain(node, forked.has(node)));
    const faults = this.#fileFaults();
    if (faults.length > 0) verdicts.push({ node: '', first: 0, last: 0, hash: '', faults });
    return { verdicts, skipped: this.#skipped };
  }

  /** Succeeds if the entry follows a known line, and is the only version of its own so far. */
  #verifyNow({ node, line, hash, event }: Entry): boolean {
    const chain = this.#chains.get(node);
    if (chain === undefined || isFork(node)) return false;
    if (this.#deferredHashes.has(lineKey(node, line))) return false;
    if ((chain.verified.get(line) ?? hash) !== hash) return false;
    if (!follows(this.#hashesBefore(node, line), event, hash)) return false;
    chain.verified.set(line, hash);
    return true;
  }

  #defer(parsed: Entry): void {
    // A substring would keep its whole chunk of the file in memory.
    const entry = structuredClone(parsed);
    const { node, line, hash, event } = entry;
    this.#reserve(ENTRY_BYTES + 2 * (node.length + hash.length + event.length));
    const chain = this.#chains.get(node) ?? { verified: new HashList(this.#reserve), deferred: [] };
    chain.deferred.push(entry);
    this.#chains.set(node, chain);
    const hashes = this.#deferredHashes.get(lineKey(node, line)) ?? new Set();
    if (hashes.size < MAX_VERSIONS) this.#deferredHashes.set(lineKey(node, line), hashes.add(hash));
  }

  readonly #reserve = (bytes: number): void => {
    this.#freeBytes -= bytes;
    if (this.#freeBytes >= 0) return;
    throw new OperatorError({
      problem: `not enough memory to verify the file beyond line ${this.#rows}`,
      fix: 'put the oldest entries first, or split it into parts that overlap',
    });
  };

  /** The hashes of all versions of a line, in any branch. */
  #hashesOf(node: string, line: number): readonly string[] {
    const verified = this.#chains.get(parentChain(node))?.verified.get(line);
    const deferred = [...(this.#deferredHashes.get(lineKey(node, line)) ?? [])];
    return verified === undefined ? deferred : [verified, ...deferred];
  }

  #hashesBefore(node: string, line: number): readonly string[] {
    return line === 1 ? [''] : this.#hashesOf(node, line - 1);
  }

  /** `hasForks`: the file has a fork of this chain, which accounts for reused line numbers. */
  #verifyChain(node: string, hasForks: boolean): Verdict {
    const errors = new Set<string>();
    let first: number | undefined;
    let previous: Version | undefined;
    let lastReused = -1;
    for (const version of inOrder(this.#chains.get(node)!)) {
      const { line, hash, event } = version;
      first ??= line;
      const isValid = event === undefined || follows(this.#hashesBefore(node, line), event, hash);
      const isReused = previous?.line === line;
      if (isReused && previous?.hash === hash && (isValid || previous.event === event)) continue;
      if (isValid) {
        if (isReused && !hasForks && line > lastReused + 1)
          errors.add(
            `the chain forks at line ${line}, which only a restore or a clone should cause`,
          );
        if (isReused) lastReused = line;
      } else if (isReused || this.#hashesBefore(node, line).length > 0) {
        errors.add(`line ${line} was changed`);
      }
      if (previous !== undefined && this.#hasGap(node, previous.line, line))
        errors.add(`line ${previous.line} is followed by line ${line}`);
      previous = version;
    }
    return { node, first: first!, last: previous!.line, hash: previous!.hash, faults: [...errors] };
  }

  /** Whether no branch has one of the lines between these two. */
  #hasGap(node: string, start: number, end: number): boolean {
    for (let offset = 1; offset < end - start; offset++) {
      if (this.#hashesOf(node, start + offset).length === 0) return true;
    }
    return false;
  }

  #fileFaults(): readonly string[] {
    const rows = this.#invalidRows;
    const faults =
      this.#invalidCount > rows.length
        ? [`${this.#invalidCount} lines are not audit log entries, starting with line ${rows[0]}`]
        : rows.map((row) => `line ${row} of the file is not an audit log entry`);
    if (this.#chains.size === 0 && (this.#skipped > 0 || faults.length === 0))
      faults.push('the file has no audit log entries');
    return faults;
  }
}

/** A chain and its forks share their line numbers. */
function lineKey(chain: string, line: number): string {
  return `${parentChain(chain)}/${line}`;
}

function follows(predecessors: readonly string[], event: string, hash: string): boolean {
  return predecessors.some((before) => lineHash({ sha256 }, before, event) === hash);
}

/** By line number, and then in the order of the file. */
function* inOrder({ verified, deferred }: Chain): Generator<Version> {
  const sorted = deferred.toSorted((a, b) => a.line - b.line);
  let next = 0;
  for (const version of verified.entries()) {
    while (next < sorted.length && sorted[next]!.line < version.line) yield sorted[next++]!;
    yield version;
  }
  yield* sorted.slice(next);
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
  const record = parseJson(row);
  if (!isJsonObject(record)) return undefined;
  const message = MESSAGE_MEMBERS.map((name) => record[name]).find((each) => each !== undefined);
  // journalctl writes a binary message as an array, and a long one as null.
  return message === undefined || typeof message === 'string' ? message : '';
}
