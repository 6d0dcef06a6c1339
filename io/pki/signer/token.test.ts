// The queue of a PKCS#11 token, with a fake child process. The slow tests use real modules.

import processes, { type ChildProcess } from 'node:child_process';
import { createPublicKey, generateKeyPairSync, type KeyObject, randomBytes } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { assertBudgetIsRestored, type Hold } from '../../testing/budget.ts';
import { withStub } from '../../testing/builtin-stub.ts';
import { withFakeTimers } from '../../testing/fake-timers.ts';
import { generateCaKey } from '../x509/keys.ts';
import { SignatureRefused } from '../x509/signer.ts';
import { Token } from './token.ts';
import { importTokenKey, openTokenKey, tokenAt } from './token-key.ts';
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

const softKey = generateCaKey('ec:P-256', randomBytes);

function keyIn(name: string, token: object, key: KeyObject = createPublicKey(softKey.toPem())) {
  const callSync = () => key.export({ format: 'der', type: 'spki' }).toString('base64url');
  return openTokenKey(`pkcs11:object=${name}`, { callSync, ...token } as unknown as Token)!;
}

test('a key refuses to sign while the queue of its token is full, which is no outage', async () => {
  const key = keyIn('busy', { isBusy: true });
  assert.match(
    await key.signAsync(randomBytes(1)).then(String, errorMessage),
    'too many signatures',
  );
  assert.is(key.lastError(), undefined);
});

test('an invalid signature is an outage until a probe succeeds, but a refused message is not', async () => {
  let reply: object | undefined = { refusal: 'too long' };
  const call = async (_: string, __: string, message: string) => {
    const signature = softKey.sign(Buffer.from(message, 'base64url'));
    return reply ?? { signature: Buffer.from(signature).toString('base64url') };
  };
  const key = keyIn('faulty', { call });
  const sign = () => key.signAsync(randomBytes(1)).catch((error) => error);
  assert.instance(await sign(), SignatureRefused);
  assert.is(key.lastError(), undefined);
  reply = { signature: 'AAAA' };
  assert.match(String(await sign()), 'invalid signature');
  reply = undefined;
  assert.match(String(await sign()), 'invalid signature');
  assert.match(key.lastCause()!, 'invalid signature');
  await key.probe();
  assert.instance(await sign(), Uint8Array);
});

test('an invalid URI and unsuitable keys are refused', () => {
  assert.throws(() => tokenAt('pkcs11:object=a'), /module-path/);
  const weak = generateKeyPairSync('ec', { namedCurve: 'secp256k1' }).publicKey;
  assert.throws(() => keyIn('weak', {}, weak), /secp256k1|not supported|unsupported/);
  assert.throws(() => importTokenKey('', { type: 'ml-dsa-44' } as never), /ML-DSA/);
});

test('a token that has refused a secret is not offered another', async () => {
  const requests: string[] = [];
  const spawnSync = (_: string, __: unknown, { input }: { input: string }) => {
    requests.push(/\["(\w+)"/.exec(input)![1]!);
    return { output: [null, '', '', '{"value":null}\n'] };
  };
  await withStub(processes, 'spawnSync', spawnSync as never, () => {
    const [first, second] = ['a', 'b'].map((name) =>
      tokenAt(`pkcs11:object=a?module-path=/${name}.so`),
    );
    const results = [first!.storesSecrets(), first!.keepSecret('', '')];
    results.push(second!.keepSecret('', ''), second!.storesSecrets());
    assert.equal(results, [false, null, null, false]);
  });
  assert.equal(requests, ['storesSecrets', 'readSecret', 'keepSecret']);
});

test('a process that cannot start fails the call', async () => {
  const child = new EventEmitter();
  await withStub(processes, 'spawn', (() => child) as never, async () => {
    const failed = new Token({} as TokenUri).call('ping').catch(errorMessage);
    Object.assign(child, { exitCode: -24 }).emit('error', new Error('EMFILE'));
    assert.match(String(await failed), 'EMFILE');
  });
});

test("an error has its own process's output, and a process that stays is killed", async () => {
  const children: ChildProcess[] = [];
  const spawn = () => children[children.push(fakeProcess(() => new Promise(() => {}))) - 1]!;
  await withStub(processes, 'spawn', spawn as never, () =>
    withFakeTimers(async (timers) => {
      const token = new Token({} as TokenUri);
      for (const output of ['first', 'second']) {
        const failed = token.call('ping').catch(errorMessage);
        const child = children.at(-1)!;
        child.stdin!.end = (() => {}) as never;
        for (const each of children) each.stderr!.push(each === child ? output : 'late');
        child.stdio[3]!.emit('data', 'not JSON\n');
        assert.match(String(await failed), new RegExp(`unreadable reply.*printed: ${output}\\b`));
        assert.is(child.exitCode, null);
        timers.fire(2_000);
        await nextTurn();
        assert.equal([child.exitCode, timers.pending], [0, 0]);
      }
    }),
  );
});

test.run();
