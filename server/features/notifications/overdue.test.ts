// The metric for certificates that are about to expire unrenewed, and what it reads.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../../../io/metrics.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { OperatorSide } from '../../node/engine.ts';
import {
  certificateOf,
  createSqlite,
  NOW,
  open,
  type Sample,
} from '../acme/queries/testing/databases.ts';
import { overdueMetricTask } from './overdue.ts';

const SAMPLES: readonly Sample[] = [
  { names: ['overdue'], from: -23, to: 1 },
  { names: ['overdue'], from: -47, to: -23 },
  { names: ['renewed', 'dropped'], from: -23, to: 1 },
  { names: ['renewed'], from: -23, to: 1 },
  { names: ['renewed'], from: -1, to: 23 },
  { names: ['revoked'], from: -23, to: 1, isRevoked: true },
  { names: ['expired'], from: -25, to: -1 },
];

test('overdue certificates are counted from index ranges that exclude history', async () => {
  const { reader, write, close } = await open(await createSqlite());
  const steps: string[] = [];
  const rows: Reader['rows'] = async (sql, values) => {
    for (const step of await reader.rows(`EXPLAIN QUERY PLAN ${sql}`, values))
      steps.push(String(step[3]));
    return reader.rows(sql, values);
  };
  const metrics = createMetrics();
  try {
    await write(...SAMPLES.map((sample, at) => certificateOf(at + 1, sample)));
    await overdueMetricTask({ reader: { rows, close }, metrics }, () => NOW).run(
      {} as OperatorSide,
    );
  } finally {
    await close();
  }
  assert.match(metrics.render(), /^akamu_certificates_renewal_overdue 2$/m);
  const reads = steps.filter((step) => /^(?:SCAN|SEARCH) (?!latest)/.test(step));
  assert.ok(reads.length > 0);
  assert.equal(
    reads.filter((step) => !/term=\? AND at_ms[>=]|kind=\? AND id=/.test(step)),
    [],
  );
});

test.run();
