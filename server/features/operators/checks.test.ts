// The findings about operators.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { codesOf } from '../../testing/checks.ts';
import { withMembers } from '../../testing/members.ts';
import { OPERATOR_CHECKS } from './checks.ts';
import { newToken } from './token.ts';

test('a token is judged by its own lifetime, until it is replaced or long expired', () =>
  withMembers(async (start) => {
    const member = await start('a');
    const node = member.engine.operator() as OperatorSide;
    const after = (days: number) =>
      codesOf(OPERATOR_CHECKS, { node, nowMs: Date.now() + days * DAY_MS });
    assert.equal(await after(0), ['no-operator']);
    const { operator, credential } = newToken();
    await node.command({
      kind: 'create-operator',
      operator,
      credential,
      name: 'ci',
      role: 'auditor',
      days: 6,
    });
    const seen = await Promise.all([0, 5, 7, 9].map(after));
    assert.equal(seen, [[], ['token-expiring'], ['token-expiring'], []]);
    await node.command({
      kind: 'change-operator',
      operator,
      credential: newToken().credential,
      days: 90,
    });
    assert.equal(await Promise.all([5, 75, 77].map(after)), [[], [], ['token-expiring']]);
  }));

test.run();
