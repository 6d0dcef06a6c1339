// The queue of a PKCS#11 token, with a fake child process. The slow tests use real modules.

import processes, { type ChildProcess } from 'node:child_process';
import { createPublicKey, randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { assertBudgetIsRestored, type Hold } from '../../testing/budget.ts';
import { withStub } from '../../testing/builtin-stub.ts';
import { withFakeTimers } from '../../testing/fake-timers.ts';
import { generateCaKey } from '../x509/keys.ts';
import { Token } from './token.ts';
import { openTokenKey } from './token-key.ts';
import type { TokenUri } from './token-uri.ts';

const TIMEOUT_MS = 1_000;

/** Replies to each request in turn, and exits when its input ends. */
function fakeProcess(hold: Hold): ChildProcess {
  const pipe = () => Object.assign(new PassThrough(), { unref() {} });
  const replies = pipe();
  let last: Promise<unknown> = Promise.resolve();
  const answer = async (): Promise<void> => {
    if (child.exitCode !== null) return;
    const reply = await hold().then(
      () => ({ value: null }),
      () => ({ error: { problem: 'the token was removed' } }),
    );
    if ('error' in reply) child.hasFailed = true;
    replies.write(`${JSON.stringify(reply)}\n`);
  };
  const exit = (): void => {
    child.exitCode = 0;
    child.emit('exit');
  };
  const write = (line: string): void => {
    if (line.startsWith('[')) last = last.then(() => (child.hasFailed ? undefined : answer()));
  };
  const child = Object.assign(new EventEmitter(), {
    pid: 1,
    hasFailed: false,
    exitCode: null as number | null,
    signalCode: null,
    stdin: Object.assign(new EventEmitter(), { write, end: exit, unref() {} }),
    stdout: pipe(),
    stderr: pipe(),
    stdio: [null, null, null, replies],
    kill: exit,
    unref() {},
  });
  return child as unknown as ChildProcess;
}

test('after any errors, crashes and timeouts, the whole queue is free, and one process at most is left', async () => {
  let spawn = (): ChildProcess => assert.unreachable() as never;
  await withStub(processes, 'spawn', (() => spawn()) as typeof processes.spawn, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(
        ['crash', 'time passes'],
        (hold) => {
          const children: ChildProcess[] = [];
          spawn = () => children[children.push(fakeProcess(hold)) - 1]!;
          const token = new Token({} as TokenUri, TIMEOUT_MS);
          const running = () => children.filter(({ exitCode }) => exitCode === null);
          return {
            limit: 1024,
            running: 1,
            refusal: /busy/,
            start: (shape) => {
              if (shape === 'time passes') return timers.fire();
              if (shape === 'crash') return children.at(-1)?.emit('close', 1, null);
              return token.isBusy ? 'busy' : token.call('ping');
            },
            assertIdle: () => {
              const before = running().length;
              assert.ok(before <= 1, 'a process that has failed must be stopped');
              timers.fire();
              assert.is(running().length, before, 'an idle token must not time out');
            },
          };
        },
        3,
      ),
    ),
  );
});

test('a key refuses to sign while the queue of its token is full, which is no outage', async () => {
  const publicKey = createPublicKey(generateCaKey('ec:P-256', randomBytes).toPem());
  const spki = publicKey.export({ format: 'der', type: 'spki' }).toString('base64url');
  const token = { isBusy: true, callSync: () => spki } as unknown as Token;
  const key = openTokenKey('pkcs11:object=busy?module-path=/unused.so', token)!;
  assert.match(
    await key.signAsync(randomBytes(1)).then(String, errorMessage),
    'too many signatures',
  );
  assert.is(key.lastError(), undefined);
});

test.run();
