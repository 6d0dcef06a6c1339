import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseProblemType } from '../../../core/features/acme/web/problem.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { createMetrics } from '../../../io/metrics.ts';
import { textLog } from '../../../io/testing/logs.ts';
import type { ObservedRequest } from '../../http/server.ts';
import { ALL_METRICS } from '../../metrics.ts';
import { countRequest, readExchange } from './outcomes/exchange.ts';
import { CONFIG } from './outcomes/testing/fixture.ts';

function loggedFor(level: 'info' | 'debug', status: number, body: WebResponse['body']): string {
  let text = '';
  const write = (line: string): void => {
    text += line;
  };
  const log = textLog(write, level);
  const request = {
    message: { headers: {}, socket: {} },
    target: '/acme/new-order',
  } as ObservedRequest;
  const response = { status, body, headers: [], route: 'new-order' };
  const problem = parseProblemType(response);
  const exchange = readExchange(request, { ...response, ...(problem && { problem }) }, CONFIG, 0);
  countRequest(createMetrics(ALL_METRICS), log, exchange, 0);
  return text;
}

const REFUSAL = JSON.stringify({
  type: 'urn:ietf:params:acme:error:rateLimited',
  detail: 'this account has reached its rate limit of 6 orders\nFAKE',
  status: 429,
});

test('the reason for a rejection is logged as one line at debug level', () => {
  const line = loggedFor('debug', 429, REFUSAL);
  assert.match(
    line,
    /^DEBUG acme: request rejected path="\/acme\/new-order" problem="rateLimited" /,
  );
  assert.match(line, /detail="this account has reached its rate limit of 6 orders.*FAKE"\n$/);
  assert.is(loggedFor('info', 429, REFUSAL), '');
});

test('a response that is not a rejection, or not a problem document, is not logged', () => {
  assert.is(loggedFor('debug', 200, REFUSAL), '');
  for (const body of ['', 'not ready', '[]', 'null', '{"type":1}', new Uint8Array(2)]) {
    assert.is(loggedFor('debug', 503, body), '');
  }
});

test.run();
