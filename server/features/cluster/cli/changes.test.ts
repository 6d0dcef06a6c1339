// Node names in `akamu cluster changes` and `akamu cluster rekey`, and a flood of changes.
// rekey.slow.test.ts covers undoing.

import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { configText } from '../../../testing/installation.ts';
import { withMembers } from '../../../testing/members.ts';
import { newToken } from '../../operators/token.ts';
import { resolveName } from './changes.ts';

test('nodes are shown and selected by name, but undoing without questions needs an ID', () =>
  withMembers(async (start) => {
    allowWarnings('a stolen node can forge times');
    const member = await start('alpha', { gossip: {} });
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

test('too many CA changes to check are kept, and do not hold up the other changes', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('a stolen node can forge times', 'kept ca-key CA other');
    const member = await start('alpha', { gossip: undefined });
    const { command } = member.engine.operator() as OperatorSide;
    const issuers = Array.from({ length: 1001 }, (_, number) => {
      return {
        ca: 'other',
        key: hash('sha256', `${number}`, 'base64url'),
        number,
        atMs: 0,
        delayMs: 0,
      };
    });
    await command({ kind: 'add-ca-records', records: { issuers, chains: [], revocations: [] } });
    const file = join(directory, 'akamu.toml');
    writeFileSync(file, configText(directory, `[admin]\nlisten_addr = "127.0.0.1:${member.port}"`));
    const run = (line: string) => runCommand([...line.split(' '), '--config', file]);
    await run('eab create');
    const { code, err } = await run('cluster changes --undo --yes --since 2020-01-01');
    assert.is(code, 1);
    assert.match(err, /cannot tell whether.*undid 1 change/s);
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
