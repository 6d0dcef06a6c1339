// How each kind of operator is described, in the console and in `akamu operator list`.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { Viewer } from '../../console/frame.ts';
import { loginMethods, loginStatus } from './login-methods.ts';
import { OPERATOR_PAGES } from './pages.ts';
import type { Operator } from './schemas.ts';

const NOW_MS = Date.UTC(2030, 0, 10);
const JANE: Operator = {
  ...{ id: 'j', name: 'jane', role: 'auditor', cas: null, status: 'active' },
  ...{ createdMs: null, createdBy: null, tokenExpiresMs: null },
  ...{ hasCertificate: false, certificateFingerprint: null },
};
const CERTIFIED = { hasCertificate: true, certificateFingerprint: 'ab'.repeat(32) };
const SSO = { ssoIssuer: 'https://id.test' };
const LOGIN = { atMs: NOW_MS, clientId: 'c', subject: 's', isPairwise: false, claim: 'groups' };
const LOGGED_IN = { ...SSO, lastLogin: { ...LOGIN, values: ['pki'] } };

test('the status and the login methods follow from the record', () => {
  const cases: readonly (readonly [Partial<Operator>, string, RegExp])[] = [
    [{}, 'active', /^token, never expires$/],
    [{ isLocked: true }, 'locked', /^token/],
    [{ status: 'disabled', hasLostRole: true }, 'disabled', /^$/],
    [{ tokenExpiresMs: NOW_MS + 1 }, 'active', /^token, expires 2030-01-10$/],
    [{ tokenExpiresMs: NOW_MS }, 'expired', /^token, expired 2030-01-10$/],
    [{ ...CERTIFIED, tokenExpiresMs: NOW_MS }, 'active', /^token, expired.*certificate/],
    [{ tokenExpiresMs: NOW_MS, status: 'disabled' }, 'disabled', /^$/],
    [CERTIFIED, 'active', /\|client certificate (ab){8}$/],
    [SSO, 'active', /^single sign-on, https:\/\/id.test$/],
    [
      LOGGED_IN,
      'active',
      /\|no verified address\|subject s\|last login 2030[^|]*\|role from.*pki$/,
    ],
    [{ ...LOGGED_IN, hasLostRole: true }, 'no access', /pki\|the settings no longer/],
    [{ ...SSO, lastLogin: { ...LOGIN, values: [] } }, 'active', /\|denied at the last login$/],
    [
      { ...SSO, lastLogin: { ...LOGGED_IN.lastLogin, address: 'j@a.test', stableId: 'o' } },
      'active',
      /\|verified as j@a.test\|subject s\|stable ID o\|/,
    ],
  ];
  for (const [parts, status, methods] of cases) {
    assert.is(loginStatus({ ...JANE, ...parts }, NOW_MS), status);
    assert.match(loginMethods({ ...JANE, ...parts }, NOW_MS).join('|'), methods);
  }
});

test('the page shows only the tables, dates and actions that apply', () => {
  const signs = {
    empty: 'No operators yet',
    tokens: 'Name and login',
    people: 'Name and identity',
    created: '>2030-01-09<',
    login: '2030-01-10 00:00 UTC',
    warning: 'state warn',
    replace: 'Replace token',
    disable: '/disable',
    delete: 'DELETE /admin/operators/j',
  };
  const createdMs = NOW_MS - DAY_MS;
  const cases: readonly (readonly [Partial<Operator> | undefined, string])[] = [
    [undefined, 'empty'],
    [{ createdMs }, 'tokens created replace disable'],
    [{ isLocked: true }, 'tokens warning replace disable'],
    [{ tokenExpiresMs: NOW_MS }, 'tokens warning replace disable'],
    [{ status: 'disabled' }, 'tokens delete'],
    [{ ...LOGGED_IN, createdMs }, 'people created login disable'],
    [{ ...SSO, status: 'disabled' }, 'people'],
  ];
  for (const [parts, expected] of cases) {
    const operators = parts ? [{ ...JANE, ...parts }] : [];
    const { markup } = OPERATOR_PAGES[0]!.render({ operators }, { nowMs: NOW_MS } as Viewer);
    const shown = Object.entries(signs).filter(([, sign]) => markup.includes(sign));
    assert.is(shown.map(([name]) => name).join(' '), expected);
  }
});

test('the role menu explains each role', () => {
  const { markup } = OPERATOR_PAGES[0]!.render({ operators: [] }, { nowMs: NOW_MS } as Viewer);
  const roles = [...markup.matchAll(/<option[^>]*>([^<]+)/g)];
  assert.is(roles.length, 4);
  for (const [, role] of roles) assert.match(markup, `<b>${role}</b>`);
});

test.run();
