// Puts older tables under a running member, and checks how it recovers.

import * as assert from 'uvu/assert';
import type { Member } from '../../../testing/member.ts';
import { crlOf, findings, issue, post, problems, revoke } from './host.ts';

const TABLES = ['records', 'meta', 'search_terms'];

const forTables = (sql: (table: string) => string, separator = '; ') =>
  TABLES.map(sql).join(separator);
const REFILL = forTables(
  (table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM kept_${table}`,
);
/** Each puts the copies in place at once, so that the node's own writes cannot get in between. */
const PUT_BACK = {
  sqlite: `BEGIN IMMEDIATE; ${REFILL}; COMMIT`,
  postgres: `BEGIN; LOCK TABLE ${TABLES.join()}; ${REFILL}; COMMIT`,
  mariadb: `RENAME TABLE ${forTables((table) => `${table} TO lost_${table}, kept_${table} TO ${table}`, ', ')}`,
};

interface Database {
  readonly kind: keyof typeof PUT_BACK;
  readonly sql: (text: string) => Promise<unknown>;
}

/** Loads an older copy of the tables over the open connections, as a dump does. */
export async function goesBackWhileRunning(
  member: Member,
  { kind, sql }: Database,
  writesFirst: boolean,
): Promise<void> {
  const [lost, later] = [await issue(member), await issue(member)];
  const jane = await post(member, '/admin/operators', { name: 'jane', role: 'administrator' });
  assert.is(jane.headers.get('Akamu-Warning'), null);
  for (const table of TABLES) {
    const shape = kind === 'mariadb' ? `LIKE ${table}` : `AS SELECT * FROM ${table} LIMIT 0`;
    await sql(`CREATE TABLE kept_${table} ${shape}`);
    await sql(`INSERT INTO kept_${table} SELECT * FROM ${table}`);
  }
  await revoke(member, lost!);
  const view = member.engine.operator();
  assert.ok(view !== 'stopped');
  await sql(PUT_BACK[kind]);
  if (writesFirst) await view.command({ kind: 'revoke', serial: later! });
  const served = await crlOf(member);
  assert.ok(
    served === undefined || served.includes(lost!),
    'every CRL must contain the revocation',
  );
  await member.logged(/recovered/);
  assert.ok((await crlOf(member))!.includes(lost!));
  assert.match(
    (await findings(member, 'data-loss'))[0]!,
    /has lost changes made between.*1 revocation/s,
  );
  await post(member, '/admin/data-loss/accept');
  assert.equal(await problems(member), []);
}
