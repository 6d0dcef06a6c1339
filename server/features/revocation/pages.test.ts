import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Viewer } from '../../console/frame.ts';
import { RECALL_PAGES } from './pages.ts';
import { RECALL_ROUTES } from './routes.ts';

test('a recall shows its status, and can be ended while it has valid certificates', () => {
  for (const [state, role, status, canEnd] of [
    [{ waiting: 1 }, 'administrator', 'in progress', true],
    [{ waiting: 1 }, 'auditor', 'in progress', false],
    [{ waiting: 0 }, 'administrator', 'complete', true],
    [{ waiting: 0, revokesReplaced: true }, 'administrator', 'revocation pending', true],
    [{ waiting: 0, revokeMs: 1 }, 'administrator', 'revocation pending', true],
    [{ waiting: 0, valid: 0, revokesReplaced: true }, 'administrator', 'complete', false],
    [{ waiting: 1, isOver: true }, 'administrator', 'ended', false],
    [{ waiting: 1, isOver: true, isEnding: true }, 'administrator', 'ending', false],
  ] as const) {
    const items = [{ id: 'r', atMs: 0, total: 1, valid: 1, replaced: 0, revoked: 0, ...state }];
    const viewer = { caller: { role }, routes: RECALL_ROUTES } as unknown as Viewer;
    const page = RECALL_PAGES[0]!.render({ items } as never, viewer).markup;
    assert.match(page.toLowerCase(), `>${status}<`);
    assert.is(page.includes('/admin/recalls/r/end'), canEnd);
    assert.is(page.includes('progress=waiting'), status === 'in progress');
    assert.is(page.includes('None pending'), status !== 'revocation pending');
  }
});

test.run();
