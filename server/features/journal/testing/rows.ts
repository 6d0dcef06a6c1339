// Loses or reverts single rows of a member's database, and checks what it makes of that.

import * as assert from 'uvu/assert';
import { until } from '../../../../tools/rig/until.ts';
import type { Member } from '../../../testing/member.ts';
import { crlOf } from './host.ts';

export const KEEP = 'CREATE TABLE kept AS SELECT * FROM records';
export const lose = (kind: string) => `DELETE FROM records WHERE kind = '${kind}'`;
export const revert = (kind: string) =>
  `REPLACE INTO records SELECT * FROM kept WHERE kind = '${kind}'`;

export async function assertRevoked(member: Member, serial: string): Promise<void> {
  assert.equal(await crlOf(member), [serial]);
}

export async function problemsAfterScrub({ engine, health }: Member): Promise<string> {
  await until(
    () => engine.running?.node.context.replica.scrub === null,
    () => 'the scrub never ended',
  );
  await health.refresh();
  const found = health.findings.filter(({ code }) => ['data-loss', 'task-failing'].includes(code));
  return found.flatMap(({ message, details = [] }) => [message, ...details]).join('\n');
}

export async function assertHealthy(member: Member): Promise<void> {
  await member.checkRows();
  assert.is(await problemsAfterScrub(member), '');
  assert.not.match(member.lines.join('\n'), /missing or corrupted|restarting/);
}

export async function repairWhileRunning(member: Member): Promise<void> {
  await member.checkRows();
  await member.logged(/recovered/);
  await member.ready();
}
