// The job that adds missing search terms (missing-terms.ts), and the readers that wait for it.
// Invariant: a query that has such a term among its parameters runs only once those terms are complete.
// No other query waits. The index itself shows what is missing, so the job stores no progress.

import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { Cell } from '../../../../io/store/row.ts';
import { StoreError } from '../../../../io/store/store.ts';
import { within } from '../../../../io/timeout.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import type { NodeTask } from '../../../node/jobs.ts';
import { TERM_FAMILIES, type TermFamily } from './missing-terms.ts';

type Indexer = Pick<OperatorSide, 'records' | 'addTerms'>;

interface Run {
  /** A run counts for one connection, because an old backup may be restored between connections. */
  readonly records: Indexer['records'];
  readonly done: Promise<void>;
}

export class Backfill {
  readonly #reader: Reader;
  readonly #view: () => Indexer | 'stopped';
  readonly #now: () => number;
  readonly #runs = new Map<TermFamily, Run>();

  readonly task: NodeTask = {
    what: 'complete the search index',
    runsOnEveryNode: true,
    run: async () => {
      if (this.#view() !== 'stopped') await this.#complete(TERM_FAMILIES);
    },
  };

  constructor(reader: Reader, view: () => Indexer | 'stopped', now: () => number = Date.now) {
    this.#reader = reader;
    this.#view = view;
    this.#now = now;
  }

  /** A query that has waited for `timeoutMs` rejects with a StoreError, and the job continues. */
  waitingReader(timeoutMs?: number): Reader {
    const reader = this.#reader;
    return {
      dialect: reader.dialect,
      close: () => reader.close(),
      rows: async (sql, values = []) => {
        const needed = TERM_FAMILIES.filter((family) => values.some((each) => isOf(family, each)));
        if (needed.length > 0) {
          const work = this.#complete(needed);
          const finished = await (timeoutMs === undefined ? work : within(timeoutMs, work));
          if (finished === undefined) throw new StoreError('indexing');
        }
        return reader.rows(sql, values);
      },
    };
  }

  #complete(families: readonly TermFamily[]): Promise<readonly unknown[]> {
    const node = this.#view();
    if (node === 'stopped') return Promise.reject(new StoreError('closed'));
    return Promise.all(families.map((family) => this.#runOf(family, node).done));
  }

  /** Callers share one run, and the next caller retries one that has failed. */
  #runOf(family: TermFamily, node: Indexer): Run {
    const last = this.#runs.get(family);
    if (last?.records === node.records) return last;
    const run = { records: node.records, done: this.#addMissing(family, node) };
    this.#runs.set(family, run);
    run.done.catch(() => {
      if (this.#runs.get(family) === run) this.#runs.delete(family);
    });
    return run;
  }

  async #addMissing(family: TermFamily, node: Indexer): Promise<void> {
    for await (const terms of family.findMissing(this.#reader, this.#now())) {
      await node.addTerms(CERTIFICATE.name, terms);
    }
  }
}

function isOf({ fields }: TermFamily, value: Cell): boolean {
  return typeof value === 'string' && fields.some((field) => value.startsWith(field));
}
