import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Viewer } from '../../console/frame.ts';
import { AUDIT_PAGES } from './pages.ts';

const PAGE = AUDIT_PAGES[0]!;

function sentence(event: string, fields: object): string {
  const items = [{ node: 'a', line: 1, event: { at: '', event, ...fields } }];
  const viewer = { path: '/audit', query: new URLSearchParams() } as Viewer;
  const { markup } = PAGE.render({ items, next: null }, viewer);
  return /class="event">(.*?)<span class="detail"/.exec(markup)![1]!.replace(/<[^>]*>/g, '');
}

test('every entry is a sentence with an actor, and its values stay text', () => {
  for (const [event, fields, expected] of [
    ['operator: logged in', { operator: 'jane' }, 'jane logged in'],
    [
      'operator: login failed',
      { operator: 'id', from: '::1', reason: 'x' },
      '::1 failed to log in: x',
    ],
    [
      'acme: external account key created',
      { kid: '<b>', by: '<i>' },
      '&lt;i&gt; created EAB key &lt;b&gt;',
    ],
    ['acme: account created', { account: 'a1' }, 'account a1 registered'],
    ['operator: logged out', { operator: 'jane' }, 'jane logged out'],
    ['operator: logged out', { operator: 'oidc:a', by: 'oidc:a' }, 'oidc:a logged out'],
    ['operator: logged out', { operator: 'oidc:a' }, 'oidc:a logged out or lost their role'],
    [
      'operator: logged out',
      { operator: 'oidc:a', by: 'OIDC login' },
      'OIDC login ended the sessions of oidc:a',
    ],
    ['node: listening', {}, 'Akamu started'],
    ['ca: unheard of', { by: 'jane' }, 'jane caused the event “ca: unheard of”'],
  ] as const) {
    assert.is(sentence(event, fields), expected);
  }
});

test("the page opens with operators' actions, but a search covers clients too", () => {
  const chain = (query: string) => PAGE.query!(new URLSearchParams(query)).get('chain');
  assert.equal(['', 'chain=&text=a', 'chain=all', 'chain=clients&actor=a'].map(chain), [
    'operators',
    '',
    '',
    'clients',
  ]);
});

test.run();
