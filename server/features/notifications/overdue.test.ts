// The metric for certificates that are about to expire unrenewed.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../../../io/metrics.ts';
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

test('only valid certificates with an unrenewed name count as overdue', async () => {
  const { reader, write, close } = await open(await createSqlite());
  const metrics = createMetrics();
  try {
    await write(...SAMPLES.map((sample, at) => certificateOf(at + 1, sample)));
    await overdueMetricTask({ reader, metrics }, () => NOW).run({} as OperatorSide);
  } finally {
    await close();
  }
  assert.match(metrics.render(), /^akamu_certificates_renewal_overdue 2$/m);
});

test.run();
