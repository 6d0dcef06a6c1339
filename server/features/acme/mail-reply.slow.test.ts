// `akamu mail-reply` as mail servers run it: an email on standard input, and an exit code.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { adminConfig, type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { Member } from '../../testing/member.ts';

const MAIL = 'From: alice@example.com\nSubject: Re: ACME: x\n\nhello\n';
const directory = tempDir();
let member: Member;
let config = '';
let mailFile = '';

test.before(async () => {
  member = await Member.start({ directory, name: 'a' });
  config = adminConfig(directory, member.port);
  mailFile = join(directory, 'answer.eml');
  writeFileSync(mailFile, MAIL);
});
test.after(() => member.close());

const handOver = (...args: string[]): Promise<CommandRun> => {
  return runCommand(['mail-reply', ...args, '--config', config]);
};

/** Runs as a separate process whose stdin is a socket, and so cannot be reopened. */
async function piped(mail: string | Buffer): Promise<{ code: number; output: string }> {
  const args = [ENTRY_POINT, 'mail-reply', '--config', config, '-'];
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'pipe'] });
  child.stdin.on('error', () => {});
  child.stdin.end(mail);
  const output = Promise.all([text(child.stdout), text(child.stderr)]);
  const [code] = await once(child, 'exit');
  return { code, output: (await output).join('') };
}

test('delivery succeeds for the mail server, whatever the outcome of the reply', async () => {
  const { code, out } = await handOver(mailFile);
  assert.is(code, 0);
  const detail = 'the subject does not match any recent challenge email from this CA';
  assert.is(out, `rejected: ${detail}\n`);
  const answer = JSON.parse((await handOver(mailFile, '--json')).out);
  assert.equal(answer, { proven: false, detail });
  assert.equal(await piped(MAIL), { code: 0, output: out });
});

test('an oversized email is not retried', async () => {
  const { code, output } = await piped(Buffer.alloc(1 << 21, 'a'));
  assert.is(code, 0);
  assert.match(output, /the email is larger than 1048576 bytes/);
});

test('the mail server keeps the email while no node can process it: EX_TEMPFAIL', async () => {
  writeFileSync(`${config}.off`, '[admin]\nlisten_addr = "unix:/nowhere/admin.sock"\n');
  const { code, err } = await runCommand(['mail-reply', mailFile, '--config', `${config}.off`]);
  assert.is(code, 75);
  assert.match(err, /no server is listening/);
});

test.run();
