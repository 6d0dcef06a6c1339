// The renewals benchmark: how searches, statistics and recalls scale when all certificates
// share one name.
// Invariant: both sizes are measured in one run, and their ratio is the result. Times are elapsed time,
// because a database server does its work in another process.

import type { Reader } from '../../io/store/reader.ts';
import { StoreError } from '../../io/store/store.ts';
import { MAX_ITEMS, type Position, parseCursor } from '../../server/api/find.ts';
import {
  type CertificateSearch,
  findCertificates,
} from '../../server/features/certificates/queries/certificates.ts';
import { countAll } from '../../server/features/certificates/queries/statistics.ts';
import {
  certificateOf,
  createOn,
  NOW,
  open,
  type Sample,
} from '../../server/features/certificates/queries/testing/databases.ts';
import {
  type Cursor,
  recalledAfter,
  replacedAmong,
} from '../../server/features/revocation/queries.ts';
import type { Benchmark } from './benchmark.ts';
import { databaseServer, integer, type Values } from './options.ts';
import { figure, median, table } from './report.ts';

const OPTIONS = {
  from: integer('from', 1_000, [100, 100_000], 'certificates in the small database'),
  to: integer('to', 10_000, [100, 100_000], 'certificates in the large database'),
  rounds: integer('rounds', 3, [1, 100], 'rounds; medians are printed'),
  databaseUrl: databaseServer('the database to search'),
};

type RenewalsOptions = Values<typeof OPTIONS>;

export const renewalsBenchmark: Benchmark<typeof OPTIONS, RenewalsResult> = {
  name: 'renewals',
  summary: 'how searches and recalls scale with the certificates that share one name',
  options: OPTIONS,
  check({ from, to }) {
    if (to < from) throw new Error(`--to must be at least --from (${from}), not ${to}`);
  },
  run: runRenewals,
  render: renderRenewals,
  hasFailed: ({ failures }) => failures.length > 0,
};

export interface RenewalsResult {
  readonly options: RenewalsOptions;
  readonly small: readonly Measured[];
  readonly large: readonly Measured[];
  readonly failures: readonly string[];
}

interface Measured {
  readonly what: string;
  readonly found?: number;
  readonly ms?: number;
  readonly failure?: string;
}

/** About the size of a real certificate in base64. */
const DER = 'M'.repeat(900);
const WRITTEN_AT_ONCE = 500;

/** Each returns how many certificates it found. */
const TASKS: { readonly [what: string]: (reader: Reader) => Promise<number> } = {
  'first page': async (reader) => (await findCertificates(reader, { limit: 50 }, NOW)).items.length,
  'all pages': (reader) => listAll(reader, {}),
  'not renewed': (reader) => listAll(reader, { notRenewed: true, soonest: true }),
  'operator of another CA': (reader) => listAll(reader, { cas: ['lab'] }),
  statistics: async (reader) => (await countAll(reader, NOW)).valid,
  'recall: replaced': countReplaced,
};

async function runRenewals(
  options: RenewalsOptions,
  print: (line: string) => void,
): Promise<RenewalsResult> {
  const small = await measureAll(options, options.from, print);
  const large = await measureAll(options, options.to, print);
  const failures = [...small, ...large].flatMap(({ what, failure }) => {
    return failure === undefined ? [] : [`${what}: ${failure}`];
  });
  return { options, small, large, failures };
}

async function measureAll(
  { databaseUrl, rounds }: RenewalsOptions,
  count: number,
  print: (line: string) => void,
): Promise<readonly Measured[]> {
  print(`${count} certificates of one name`);
  const database = await open(await createOn(databaseUrl));
  try {
    const records = Array.from({ length: count }, (_, at) =>
      certificateOf(at, sampleAt(at / count)),
    );
    for (let at = 0; at < count; at += WRITTEN_AT_ONCE) {
      await database.write(...records.slice(at, at + WRITTEN_AT_ONCE));
    }
    // Autovacuum would do this at some point during the run.
    if (database.reader.dialect === 'postgres')
      await database.exec('ANALYZE records, search_terms');
    await database.reader.rows('SELECT 1');
    const measured: Measured[] = [];
    for (const [what, run] of Object.entries(TASKS)) {
      measured.push({ what, ...(await measure(() => run(database.reader), rounds)) });
    }
    return measured;
  } finally {
    await database.close();
  }
}

/** Issued evenly over 10 days, valid for 14. The older half was recalled, and the newer half replaces it. */
function sampleAt(part: number): Sample {
  const from = -240 * (1 - part);
  const sample = { names: ['shared.test'], from, to: from + 336, der: DER };
  return part < 0.5 ? { ...sample, recall: ['recall', -120] } : sample;
}

async function measure(
  run: () => Promise<number>,
  rounds: number,
): Promise<Omit<Measured, 'what'>> {
  const elapsedMs: number[] = [];
  let found = 0;
  try {
    for (let round = 0; round < rounds; round++) {
      const beganMs = performance.now();
      found = await run();
      elapsedMs.push(performance.now() - beganMs);
    }
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return { failure: error.message };
  }
  return { found, ms: median(elapsedMs) };
}

async function listAll(reader: Reader, search: Partial<CertificateSearch>): Promise<number> {
  let count = 0;
  let after: Position | undefined;
  do {
    const page = await findCertificates(reader, { ...search, after, limit: MAX_ITEMS }, NOW);
    count += page.items.length;
    after = page.next === null ? undefined : parseCursor(page.next);
  } while (after !== undefined);
  return count;
}

async function countReplaced(reader: Reader): Promise<number> {
  const cache = new Map();
  let count = 0;
  let cursor: Cursor | undefined;
  do {
    const { records, next } = await recalledAfter(reader, cursor, NOW);
    count += (await replacedAmong(reader, records, NOW, cache)).length;
    cursor = next;
  } while (cursor !== undefined);
  return count;
}

function renderRenewals({ options, small, large, failures }: RenewalsResult): string {
  const { from, to } = options;
  const rows = small.map(({ what, found, ms }, at) => {
    const other = large[at]!;
    const ratio = ms === undefined || other.ms === undefined ? undefined : other.ms / ms;
    return [what, `${found ?? '-'}; ${other.found ?? '-'}`, ...[ms, other.ms, ratio].map(figure)];
  });
  const titles = ['', 'found', `ms at ${from}`, `ms at ${to}`, 'ratio'];
  const notes = [
    `a ratio of ${figure(to / from)} is linear`,
    ...failures.map((each) => `FAILURE ${each}`),
  ];
  return `${[table([titles, ...rows]), ...notes].join('\n')}\n`;
}
