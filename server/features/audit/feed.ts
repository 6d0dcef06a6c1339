// Forwards this node's audit log to a sink (a file or syslog). New lines come from memory. Lines
// that the sink missed, after a crash, a full disk or a syslog outage, come from the database.
// Invariant: lines go out in chain order, and none that the database still has is skipped. Lines
// whose delivery was not recorded before a crash are sent twice. Never here: which events are
// audited (each feature's events.ts), how a sink delivers a line.

import type { AuditPassage, AuditPosition } from '../../../core/features/audit/contract.ts';
import { lineHash } from '../../../core/features/audit/page.ts';
import type { Fallible } from '../../../io/failure.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import type { ChainPart } from './queries.ts';

export interface PositionedLine extends AuditPosition {
  readonly chain: string;
  readonly atMs: number;
  /** Includes the line's position and hash, which are needed to verify the chain. */
  readonly text: string;
}

export interface AuditSink extends Fallible {
  readonly name: string;
  /** How many lines it can take now. */
  readonly capacity: number;
  /** Accepts all of the lines, or none if it cannot right now. */
  readonly take: (lines: readonly PositionedLine[]) => Promise<boolean>;
  /** Lines that it has accepted but that may not have arrived, oldest first. */
  readonly pending: () => readonly PositionedLine[];
  readonly close: () => Promise<void>;
}

/** Reads a batch of a chain's pages, from `page` up to and including the open one. */
export type ReadPages = (chain: string, page: number) => Promise<Pages | undefined>;
type Pages = Pick<ChainPart, 'pages' | 'next'>;

interface Standing extends AuditPosition {
  /** The database has lines that the sink has not taken yet. */
  readonly isBehind: boolean;
}

export class AuditFeed {
  readonly sink: AuditSink;
  readonly #read: ReadPages;
  /** The last line that the sink accepted, by chain. */
  readonly #taken = new Map<string, Standing>();

  constructor(sink: AuditSink, read: ReadPages) {
    this.sink = sink;
    this.#read = read;
  }

  get isBehind(): boolean {
    return [...this.#taken.values()].some(({ isBehind }) => isBehind);
  }

  /** The last line of a chain known to have arrived; undefined before any was forwarded. */
  arrived(chain: string): AuditPosition | undefined {
    const open = this.sink.pending().find((line) => line.chain === chain);
    if (open !== undefined) return { page: open.page, line: open.line - 1 };
    const taken = this.#taken.get(chain);
    return taken && { page: taken.page, line: taken.line };
  }

  /** Forwards new lines. `known`: the delivery position stored before this process started. */
  async pass(passage: AuditPassage, known: AuditPosition | undefined): Promise<void> {
    const { chain, page, first } = passage;
    const before = { page, line: first - 1, isBehind: false };
    const from = this.#taken.get(chain) ?? { ...(known ?? before), isBehind: false };
    const isBehind = from.isBehind || from.line < before.line;
    this.#taken.set(chain, { ...from, isBehind });
    if (!isBehind) await this.#take(chain, positionLines(passage), false);
  }

  /** Forwards one batch of missed lines. Returns true if any went out. */
  async catchUp(): Promise<boolean> {
    let hasMoved = false;
    for (const [chain, { page, line, isBehind }] of this.#taken) {
      if (!isBehind || this.sink.capacity === 0) continue;
      const found = await this.#read(chain, page);
      if (found === undefined) continue;
      const lines = found.pages.flatMap((each) => positionLines({ ...each, chain }));
      const missing = lines.filter((each) => each.line > line);
      await this.#take(chain, missing, found.next !== null);
      if (this.#taken.get(chain)!.line > line) hasMoved = true;
    }
    return hasMoved;
  }

  async #take(chain: string, lines: readonly PositionedLine[], isMore: boolean): Promise<void> {
    const some = lines.slice(0, this.sink.capacity);
    const isTaken = some.length === 0 || (await this.sink.take(some));
    const last = isTaken ? some.at(-1) : undefined;
    const { page, line } = last ?? this.#taken.get(chain)!;
    const isBehind = isMore || !isTaken || some.length < lines.length;
    this.#taken.set(chain, { page, line, isBehind });
  }
}

/** The lines as a file or syslog gets them. */
export function positionLines(passage: AuditPassage): readonly PositionedLine[] {
  const { chain, page, first, before, lines } = passage;
  let last = before;
  return lines.map((text, index) => {
    last = lineHash({ sha256 }, last, text);
    const line = first + index;
    const { at } = JSON.parse(text) as { readonly at: string };
    const position = `"node":"${chain}","line":${line},"hash":"${last}"`;
    return { chain, page, line, atMs: Date.parse(at), text: `{${position},"event":${text}}` };
  });
}
