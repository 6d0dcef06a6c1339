// How the audit log files and words operators' logouts and failed logins.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { acmeEvent } from '../../../core/features/acme/events.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Page } from '../../api/find.ts';
import { CookieBrowser } from '../../console/testing/cookie-browser.ts';
import { Member } from '../../testing/member.ts';
import type { AuditLine } from './queries.ts';
import { sentenceText } from './sentences.ts';

let node: Member;

test.before(async () => {
  node = await Member.start({ directory: tempDir(), name: 'node' });
});
test.after(() => node.close());

async function createOperator(name: string): Promise<{ id: string; token: string }> {
  const response = await node.admin('/admin/operators', { name, role: 'auditor' });
  return (await response.json()) as { id: string; token: string };
}

function logIn(token: string, browser = new CookieBrowser(node.url)) {
  return browser.send('/admin/session', { method: 'POST', body: { token } });
}

async function sentences(query: string): Promise<readonly string[]> {
  await node.audit.settled();
  const { items } = (await (await node.admin(`/admin/audit?${query}`)).json()) as Page<AuditLine>;
  return items.map(({ event }) => sentenceText(event));
}

test("logouts and failed logins are filed under operators, and stored with clients' events", async () => {
  allowWarnings('login failed');
  const browser = new CookieBrowser(node.url);
  await logIn((await createOperator('jane')).token, browser);
  await browser.send('/admin/session', { method: 'DELETE' });
  await logIn('nonsense');
  node.audit.report(acmeEvent({ kind: 'account-key-changed', account: 'a1' }));
  const logins = [
    '127.0.0.1 failed to log in: the token was malformed',
    'jane logged in',
    'jane logged out',
  ];
  for (const filter of ['type=login', 'text=log']) {
    assert.equal((await sentences(`chain=operators&${filter}`)).toSorted(), logins);
  }
  assert.equal(await sentences('chain=clients'), ['account a1 changed its key']);
  assert.equal(await sentences('chain=operators&actor=a1'), []);
  const stored = await (await node.admin('/admin/audit?text=malformed')).json();
  assert.match((stored as Page<AuditLine>).items[0]!.node, /-clients$/);
});

test("a disabled operator's token is named in the log, and answered like a wrong one", async () => {
  allowWarnings('login failed');
  const { id, token } = await createOperator('joe');
  assert.is((await node.admin(`/admin/operators/${id}/disable`, {})).status, 200);
  const real = await logIn(token);
  assert.equal(await sentences('type=login&limit=1'), [
    '127.0.0.1 failed to log in: operator joe is disabled',
  ]);
  const wrong = await logIn(token.slice(0, -8) + 'A'.repeat(8));
  assert.equal(await sentences('type=login&limit=1'), [
    '127.0.0.1 failed to log in: the token was wrong',
  ]);
  assert.equal(real, wrong);
});

test.run();
