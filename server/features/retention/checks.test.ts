// The findings about retention.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TERMS } from '../../../core/features/acme/records/search-terms.ts';
import { codesOf, nodeResponding, runChecks } from '../../testing/checks.ts';
import { RETENTION_CHECKS } from './checks.ts';

const config = { server: { certificateRetentionDays: 30 } };
const node = nodeResponding({ waitsFor: null });

test('pruning is reported while it waits', async () => {
  const waiting = nodeResponding({ waitsFor: { reason: 'log', nodes: [] } });
  const [found] = await runChecks(RETENTION_CHECKS, { config, node: waiting });
  assert.is(found?.code, 'pruning-stalled');
  assert.match(found!.details![0]!, 'the issuance log');
  assert.equal(await codesOf(RETENTION_CHECKS, { config, node }), []);
});

test('many expired certificates are reported until a retention is set', async () => {
  const rows = async (sql: string, [term]: string[]) => {
    return [[term === TERMS.ends && sql.includes('<') ? 20_000 : 0]];
  };
  const context = { node, reader: { rows } };
  assert.equal(await codesOf(RETENTION_CHECKS, { ...context, config: { server: {} } }), [
    'no-retention',
  ]);
  assert.equal(await codesOf(RETENTION_CHECKS, { ...context, config }), []);
});

test.run();
