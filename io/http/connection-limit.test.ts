// A server that has run out of connections. server/serve/serve.slow.test.ts covers its recovery.

import { createServer } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { textLog } from '../testing/logs.ts';
import { allowWarnings } from '../testing/warnings.ts';
import { watchConnectionLimits } from './connection-limit.ts';
import { CLOSE_IDLE } from './listen.ts';

test('a burst of rejected connections causes one scan for idle ones and one log line', () => {
  allowWarnings('connection limit reached');
  const lines: string[] = [];
  const write = (line: string): void => void lines.push(line);
  const server = createServer();
  let looks = 0;
  server.on(CLOSE_IDLE, () => looks++);
  const log = textLog(write);
  const limits = watchConnectionLimits([server], log);
  for (let client = 0; client < 1_000; client += 1) server.emit('drop');
  limits.stop();
  assert.is(limits.failures.length, 1);
  assert.is(looks, 1);
  assert.is(lines.length, 1);
  assert.match(lines[0]!, 'rejecting new connections');
});

test.run();
