// Failures of a running node's components, as findings.

import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { nodeEvent } from '../node/events.ts';
import { runChecks } from '../testing/checks.ts';
import { withMembers } from '../testing/members.ts';
import { TASK_CHECK } from './failures.ts';

test('each failure of a component is a finding', async () => {
  const failure = { action: 'renew the server certificate', reason: 'no key', fix: 'add it' };
  const components = [{ failures: [] }, { failures: [failure] }];
  const [finding, ...more] = await runChecks([TASK_CHECK], { components });
  assert.is(finding?.code, 'task-failing');
  assert.is(finding?.message, 'Node alpha cannot renew the server certificate');
  assert.equal([finding?.details, more], [['no key'], []]);
});

test('an audit file that cannot be written is a finding until it has caught up', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('cannot write the audit log file');
    const auditFile = join(directory, 'audit.jsonl');
    const member = await start('a', { auditFile });
    const isFound = async (): Promise<boolean> => {
      await member.audit.settled();
      await member.health.refresh();
      return member.health.findings.some(({ code }) => code === 'audit-undelivered');
    };
    assert.not(await isFound());
    rmSync(auditFile);
    mkdirSync(auditFile);
    member.audit.report(nodeEvent({ kind: 'node-stopping', signal: 'SIGTERM' }));
    assert.ok(await isFound());
    rmSync(auditFile, { recursive: true });
    assert.not(await isFound());
  }));

test.run();
