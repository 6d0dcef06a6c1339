// The list of accounts in the console's frame, rendered from API responses.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Viewer } from '../../../console/frame.ts';
import { frame } from '../../../console/layout.ts';
import { PAGES, ROUTES } from '../../../routes.ts';
import type { AccountItem } from '../queries/accounts.ts';
import { accountsPage } from './accounts.ts';

const VIEWER: Viewer = {
  caller: { name: 'me', role: 'auditor' },
  caName: 'CA',
  baseUrl: 'https://ca.test/pki',
  routes: ROUTES,
  path: '/accounts',
  query: new URLSearchParams(),
  nowMs: 1,
};

function page(details: Partial<AccountItem> = {}): string {
  const item = { id: 'ann', state: 'valid', contact: [], createdMs: 1, binding: null, ...details };
  const content = accountsPage({ items: [item as AccountItem], next: null }, VIEWER);
  return frame(PAGES, VIEWER, 'Accounts', content).markup;
}

test('an account without a contact is listed by what is known of its client', () => {
  const client = { address: '10.0.0.7', userAgent: '<lego> (linux)' };
  assert.match(page(client), '/ann">10.0.0.7 · &lt;lego&gt;</a>');
  assert.match(page({ ...client, contact: ['mailto:a@b.test'] }), '/ann">a@b.test</a>');
  assert.match(page(), '/ann">No contact</a>');
});

test('the navigation links to the start page', () => {
  assert.match(page(), '<a href="https://ca.test/pki/">Start page</a>');
});

test.run();
