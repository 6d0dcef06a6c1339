// How denied actions are audited, and how those lines are rate-limited.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Report } from '../../core/lib/event.ts';
import type { Role } from '../../core/lib/role.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import type { LogFields } from '../../io/log.ts';
import { withFakeTimers } from '../../io/testing/fake-timers.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { UI } from '../console/paths.ts';
import { newToken } from '../features/operators/token.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import { Refusals } from './refusals.ts';
import type { Caller } from './route.ts';

const MINUTE_MS = 60_000;
const JANE: Caller = { id: 'j', name: 'jane', role: 'auditor' };
const REVOKE = { method: 'POST', path: '/admin/revoke' } as const;

/** A denial log with a manual clock, and the lines that it has written. */
function open(): { refusals: Refusals; lines: LogFields[]; clock: { nowMs: number } } {
  const lines: LogFields[] = [];
  const clock = { nowMs: 0 };
  const report: Report = ({ name, fields }) => {
    assert.is(name, 'operator: act refused');
    lines.push(fields);
  };
  return { refusals: new Refusals(report, () => clock.nowMs), lines, clock };
}

test('the first rejection is logged immediately, the rest are counted, and none is lost', () => {
  const { refusals, lines, clock } = open();
  const add = (caller = JANE): boolean => refusals.add({ caller, route: REVOKE, from: '::1' });
  assert.equal([add(), add(), add()], [true, false, false]);
  assert.ok(add({ id: 'k', name: 'kim', role: 'auditor' }), 'somebody else has a line of his own');
  refusals.flush();
  assert.is(lines.length, 2);
  clock.nowMs = MINUTE_MS;
  refusals.flush();
  add();
  refusals.close();
  const [first, , second, last] = lines;
  assert.equal(
    [first?.['by'], first?.['act'], first?.['role'], first?.['times']],
    ['jane', 'POST /admin/revoke', 'auditor', undefined],
  );
  assert.equal([second?.['by'], second?.['times'], last?.['times']], ['jane', 2, undefined]);
});

test('a caller that keeps trying for a day causes about thirty lines, even at a slow rate', () => {
  for (const everyMs of [1_000, MINUTE_MS + 1, 10 * MINUTE_MS]) {
    const { refusals, lines, clock } = open();
    let count = 0;
    for (; clock.nowMs < DAY_MS; clock.nowMs += everyMs) {
      refusals.add({ caller: JANE, route: REVOKE, from: '::1' });
      refusals.flush();
      count++;
    }
    refusals.close();
    assert.ok(lines.length < 35, `${lines.length} lines, one each ${everyMs} ms`);
    const total = lines.reduce((sum, { times = 1 }) => sum + Number(times), 0);
    assert.is(total, count);
  }
});

test('a timer logs the summaries, and runs only while there are callers to track', () =>
  withFakeTimers(async (timers) => {
    const { refusals, lines, clock } = open();
    const add = () => refusals.add({ caller: JANE, route: REVOKE });
    const after = (minutes: number): number[] => {
      clock.nowMs += minutes * MINUTE_MS;
      timers.fire(MINUTE_MS);
      return [lines.length, timers.pending];
    };
    add();
    add();
    assert.equal(
      [after(1), after(120)],
      [
        [2, 1],
        [2, 0],
      ],
    );
    add();
    assert.is(timers.pending, 1);
    refusals.close();
    assert.is(timers.pending, 0);
  }));

test('memory stays bounded, however many callers are rejected', () => {
  const { refusals, lines } = open();
  for (let i = 0; i < 12_000; i++) {
    refusals.add({ caller: { ...JANE, id: String(i) }, route: REVOKE, from: '::1' });
  }
  assert.is(lines.length, 10_001);
  refusals.close();
  assert.is(lines.at(-1)?.['times'], 1_999);
});

async function headersOf(
  member: Member,
  name: string,
  role: Role,
  ...cas: string[]
): Promise<Readonly<Record<string, string>>> {
  const view = member.engine.operator();
  if (view === 'stopped') throw new Error(view);
  const { text, operator, credential } = newToken();
  await view.command({ kind: 'create-operator', operator, name, role, cas, credential });
  return { Authorization: `Bearer ${text}`, 'Content-Type': 'application/json' };
}

test('a rejection is audited before the response is sent, in both the API and the console', () => {
  allowWarnings('access denied');
  return withMembers(async (start) => {
    const member = await start('a', {});
    const boss = await headersOf(member, 'boss', 'administrator');
    const jane = await headersOf(member, 'jane', 'auditor');
    const lab = await headersOf(member, 'lab', 'ca_ra', 'main');
    const refused = async (): Promise<readonly unknown[]> => {
      const reply = await fetch(`${member.url}/admin/audit?text=refused`, { headers: boss });
      const { items } = (await reply.json()) as { items: { event: LogFields }[] };
      return items.map(({ event: { event, by, act, role, cas } }) => [event, by, act, role, cas]);
    };
    const get = async (headers: typeof boss, path: string): Promise<number> => {
      return (await fetch(member.url + path, { headers, redirect: 'manual' })).status;
    };
    // A page that only redirects is not an attempted action.
    assert.equal([await get(lab, `${UI}/`), await get(jane, `${UI}/`)], [303, 200]);
    assert.equal(await refused(), []);

    const body = JSON.stringify({ serial: 'ab' });
    const revoke = (): Promise<Response> => {
      return fetch(`${member.url}/admin/revoke`, { method: 'POST', headers: jane, body });
    };
    for (let i = 0; i < 20; i++) assert.is((await revoke()).status, 403);
    const one = ['operator: act refused', 'jane', 'POST /admin/revoke', 'auditor', undefined];
    assert.equal(await refused(), [one]);
    assert.is(await get(jane, `${UI}/operators`), 403);
    assert.is(await get(lab, `${UI}/accounts`), 403);
    assert.equal(await refused(), [
      ['operator: act refused', 'lab', 'GET /admin/accounts', 'ca_ra', 'main'],
      ['operator: act refused', 'jane', 'GET /admin/operators', 'auditor', undefined],
      one,
    ]);
  });
});

test.run();
