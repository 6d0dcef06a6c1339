// The queues in front of the core and of the audit sinks, which are fake here.

import net from 'node:net';
import { Writable } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from '../../../io/testing/budget.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { withFakeTimers } from '../../../io/testing/fake-timers.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { nodeEvent } from '../../node/events.ts';
import { AuditLog } from './audit-log.ts';
import { Syslog } from './syslog.ts';

test('after any refusals by the core, every event is stored once, one batch at a time', () =>
  withFakeTimers((timers) =>
    assertBudgetIsRestored(['time passes'], (hold) => {
      let unstored = 0;
      const command = async ({ lines }: { readonly lines: readonly string[] }) => {
        const ok = await hold().then(
          () => true,
          () => false,
        );
        if (ok) unstored -= lines.length;
        return { ok };
      };
      const audit = new AuditLog({ sinks: [], log: SILENT_LOG, now: () => 0 });
      audit.view = () => ({ command }) as unknown as OperatorSide;
      return {
        limit: 1,
        start: (shape) => {
          if (shape === 'time passes') return timers.fire();
          unstored++;
          audit.report(nodeEvent({ kind: 'node-stopping', signal: 'SIGTERM' }));
          return audit.settled();
        },
        assertIdle: async () => {
          timers.fire();
          await nextTurn();
          assert.equal([unstored, timers.pending], [0, 0]);
        },
      };
    }),
  ));

test('after any broken connections, the whole queue of syslog is free again', async () => {
  allowWarnings('cannot send the audit log to syslog');
  let connect = (): Writable => assert.unreachable() as never;
  await withStub(net, 'connect', (() => connect()) as unknown as typeof net.connect, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(['time passes', 'disconnect', 'too many'], (hold) => {
        const streams: Writable[] = [];
        connect = () => {
          const stream = new Writable({
            write: (_, __, done) => void hold().then(() => done(), done),
          });
          streams.push(stream);
          return Object.assign(stream, {
            setKeepAlive() {},
            resume: () => stream,
            unref: () => stream,
          });
        };
        const syslog = new Syslog('tcp://127.0.0.1:1', SILENT_LOG, undefined, () => 0);
        const { capacity } = syslog;
        const line = { chain: 'a', page: 0, line: 0, atMs: 0, text: '{}' };
        const start = {
          plain: () => syslog.take([{ ...line }]),
          'too many': () => syslog.take(Array(capacity + 1).fill(line)),
          disconnect: () => streams.at(-1)?.destroy(),
          'time passes': timers.fire,
        };
        return {
          // One write at a time.
          limit: 1,
          start: async (shape) => void (await start[shape]()),
          assertIdle: async () => {
            for (let turn = 0; turn < 100; turn++) {
              timers.fire();
              await nextTurn();
            }
            assert.is(syslog.capacity, capacity);
            assert.ok(
              streams.filter(({ destroyed }) => !destroyed).length <= 1,
              'one connection at most may be open',
            );
          },
        };
      }),
    ),
  );
});

test.run();
