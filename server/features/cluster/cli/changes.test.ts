// Node names in `akamu cluster changes` and `akamu cluster rekey`. rekey.test.ts covers undoing.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runCommand } from '../../../cli/testing/command.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { withMembers } from '../../../testing/members.ts';
import { newToken } from '../../operators/token.ts';
import { resolveName } from './changes.ts';

test('nodes are shown and selected by name, but undoing without questions needs an ID', () =>
  withMembers(async (start) => {
    const member = await start('alpha', { gossip: {} });
    await member.ready();
    const { text, operator, credential } = newToken();
    const jane = { operator, credential, name: 'jane', role: 'administrator' } as const;
    await (member.engine.operator() as OperatorSide).command({ kind: 'create-operator', ...jane });
    const env = { AKAMU_SERVER: member.url, AKAMU_TOKEN: text };
    const run = (line: string) => runCommand(['cluster', ...line.split(' ')], { env });
    assert.match((await run('changes --node alpha')).out, / alpha +operator +jane/);
    assert.match((await run('changes --node beta')).err, 'no node has the name or ID "beta"');
    assert.match((await run('changes --node alpha --undo --yes')).err, 'needs an ID');
    assert.match((await run('rekey')).err, `  alpha  ${member.url}`);
  }));

test('a name that fits several nodes is refused', () => {
  const names = { AAAA: 'web/AAAA', BBBB: 'web', CCCC: 'BB', DDDD: 'old/DDDD' };
  assert.equal(
    ['web/AAAA', 'old', 'BBBB', 'CC'].map((given) => resolveName(given, names)),
    ['AAAA', 'DDDD', 'BBBB', 'CC'],
  );
  for (const given of ['web', 'BB']) assert.throws(() => resolveName(given, names), /several/);
});

test.run();
