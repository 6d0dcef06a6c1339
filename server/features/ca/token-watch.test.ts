import { setImmediate as settle } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Log } from '../../../io/log.ts';
import { assertRunsAgain } from '../../../io/testing/budget.ts';
import { SILENT_LOG, textLog } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Authorities } from './issuers.ts';
import { TokenWatch } from './token-watch.ts';

test('failed keys reconnect one at a time, and changing module output is logged once', async () => {
  allowWarnings('the token is unavailable');
  const probes: (() => void)[] = [];
  const key = {
    lastCause: () => 'unplugged',
    lastError: () => `unplugged. The module printed: attempt ${probes.length}`,
    probe: () => new Promise<void>((resolve) => probes.push(resolve)),
  };
  const cas = new Map(['a', 'b'].map((id) => [id, { id, issuer: { key }, successors: [] }]));
  const lines: string[] = [];
  const log = textLog((line) => lines.push(line));
  new TokenWatch(cas as unknown as Authorities, () => {}, log).check();
  for (const count of [1, 2]) {
    await settle();
    assert.is(probes.length, count);
    probes.at(-1)!();
  }
  await settle();
  assert.is(lines.length, cas.size);
});

test('an idle node signs once in five minutes, and pings its token in between', async () => {
  const calls = { probe: 0, ping: 0 };
  const key = {
    lastCause: () => undefined,
    lastError: () => undefined,
    probe: async () => calls.probe++,
    ping: async () => calls.ping++,
  };
  const cas = new Map([['a', { id: 'a', issuer: { key }, successors: [] }]]);
  const watch = new TokenWatch(cas as unknown as Authorities, () => {}, {} as Log);
  for (let secs = 0; secs < 600; secs += 2) {
    watch.check();
    await settle();
  }
  assert.equal(calls, { probe: 2, ping: 98 });
});

test('after any outages, a token is probed again, and only once at a time', () =>
  assertRunsAgain((hold) => {
    allowWarnings('the token is unavailable');
    let error: string | undefined;
    const probe = async (): Promise<void> => {
      error = await hold().then(() => undefined, String);
    };
    const key = { lastCause: () => error, lastError: () => error, probe, ping: probe };
    const cas = new Map([['a', { id: 'a', issuer: { key }, successors: [] }]]);
    const watch = new TokenWatch(cas as unknown as Authorities, () => {}, SILENT_LOG);
    // A token that works is pinged at every third check.
    return () => [watch.check(), watch.check(), watch.check()];
  }));

test.run();
