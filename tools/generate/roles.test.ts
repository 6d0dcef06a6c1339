import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ROUTES } from '../../server/routes.ts';
import { roleRows } from './roles.ts';

const REVOKE = ROUTES.find(({ path }) => path === '/admin/revoke')!;

test('a route cannot give a right that the table of roles does not list', () => {
  const rowsWith = (path: `/admin/${string}`) => roleRows([...ROUTES, { ...REVOKE, path }]);
  assert.throws(() => rowsWith('/admin/unheard-of'), /must match a task/);
  assert.throws(() => rowsWith('/admin/eab'), /must be open to the same operators/);
});

test('the table says that a ca_ra who is limited to some CAs can issue', () => {
  const row = roleRows(ROUTES).find(([task]) => task!.startsWith('Issue'));
  assert.equal(row!.slice(1), ['`ca_ra`', 'yes, for those CAs']);
});

test.run();
