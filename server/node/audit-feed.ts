// Passes the audit log of this node on to a place outside, a file or a syslog: what was just written from
// memory, and what is missing there from the database. It can be missing after a crash, or once a full disk
// has room and a syslog is back.
// Invariant: lines go out in the order of their chain, and none is left out that the database still has.
// Those whose arrival nobody has noted before a crash go out twice.
// Never here: which events are audited (core/contract/event.ts), how a line gets to its place.

import type { AuditPassage, AuditPlace } from '../../core/contract/audit-command.ts';
import { type AuditPage, lineHash } from '../../core/object/audit-page.ts';
import { sha256 } from '../../io/crypto/primitives.ts';

export interface PlacedLine extends AuditPlace {
  readonly chain: string;
  readonly atMs: number;
  /** With its place and its hash, as whoever checks the chain wants it. */
  readonly text: string;
}

export interface AuditSink {
  readonly name: string;
  /** How many lines it can take now. */
  readonly room: number;
  /** Takes them all, or none if it cannot for now. */
  readonly take: (lines: readonly PlacedLine[]) => Promise<boolean>;
  /** Those that it has taken and that may not have arrived, the oldest first. */
  readonly pending: () => readonly PlacedLine[];
  readonly close: () => Promise<void>;
}

/** Full pages of a chain from one on and the one that is being written, or as many as come at once. */
export type ReadPages = (
  chain: string,
  page: number,
) => Promise<{ readonly pages: readonly AuditPage[]; readonly next: number | null } | undefined>;

interface Standing extends AuditPlace {
  /** The database has more. */
  readonly isBehind: boolean;
}

export class AuditFeed {
  readonly sink: AuditSink;
  readonly #read: ReadPages;
  /** By chain, the last line that was taken. */
  readonly #taken = new Map<string, Standing>();

  constructor(sink: AuditSink, read: ReadPages) {
    this.sink = sink;
    this.#read = read;
  }

  get isBehind(): boolean {
    return [...this.#taken.values()].some(({ isBehind }) => isBehind);
  }

  /** The last line of a chain that has surely arrived; undefined before any was passed on. */
  arrived(chain: string): AuditPlace | undefined {
    const open = this.sink.pending().find((line) => line.chain === chain);
    if (open !== undefined) return { page: open.page, line: open.line - 1 };
    const taken = this.#taken.get(chain);
    return taken && { page: taken.page, line: taken.line };
  }

  /** Passes on what was just written. `known`: what had arrived, by the database, before this start. */
  async pass(passage: AuditPassage, known: AuditPlace | undefined): Promise<void> {
    const { chain, page, first } = passage;
    const before = { page, line: first - 1, isBehind: false };
    const from = this.#taken.get(chain) ?? { ...(known ?? before), isBehind: false };
    const isBehind = from.isBehind || from.line < before.line;
    this.#taken.set(chain, { ...from, isBehind });
    if (!isBehind) await this.#take(chain, placed(passage), false);
  }

  /** Passes on a part of what is missing; true when some of it went out. */
  async catchUp(): Promise<boolean> {
    let hasMoved = false;
    for (const [chain, { page, line, isBehind }] of this.#taken) {
      if (!isBehind || this.sink.room === 0) continue;
      const found = await this.#read(chain, page);
      if (found === undefined) continue;
      const lines = found.pages.flatMap((each) => placed({ ...each, chain }));
      const missing = lines.filter((each) => each.line > line);
      await this.#take(chain, missing, found.next !== null);
      if (this.#taken.get(chain)!.line > line) hasMoved = true;
    }
    return hasMoved;
  }

  async #take(chain: string, lines: readonly PlacedLine[], isMore: boolean): Promise<void> {
    const some = lines.slice(0, this.sink.room);
    const isTaken = some.length === 0 || (await this.sink.take(some));
    const last = isTaken ? some.at(-1) : undefined;
    const { page, line } = last ?? this.#taken.get(chain)!;
    const isBehind = isMore || !isTaken || some.length < lines.length;
    this.#taken.set(chain, { page, line, isBehind });
  }
}

function placed({ chain, page, first, before, lines }: AuditPassage): readonly PlacedLine[] {
  let last = before;
  return lines.map((text, index) => {
    last = lineHash({ sha256 }, last, text);
    const line = first + index;
    const { at } = JSON.parse(text) as { readonly at: string };
    const place = `"node":"${chain}","line":${line},"hash":"${last}"`;
    return { chain, page, line, atMs: Date.parse(at), text: `{${place},"event":${text}}` };
  });
}
