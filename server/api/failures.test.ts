// What `OperatorRoutes` responds when the node, the client or a handler fails. The routes, the
// connections and the node are fake.

import { setImmediate as nextTurn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done, refusal } from '../../core/runtime/result.ts';
import { fakeRequest } from '../../io/testing/fake-http.ts';
import { readConfig } from '../testing/config.ts';
import { rendered } from './answer.ts';
import { OperatorRoutes } from './handler.ts';
import { WARNING_HEADER } from './headers.ts';
import { Refusals } from './refusals.ts';
import {
  type Authenticator,
  type Identified,
  OutOfScope,
  type Route,
  type ServerSide,
} from './route.ts';

const PATH = '/admin/x';
const JANE = { caller: { id: 'j', name: 'jane', role: 'ca_ra' } } as const;
const MISSING = refusal('not_found', 'missing', 'retry');
const loaded = readConfig('', 'akamu.toml');

/** One route on a stopped node. `steps` has the audit events, and each wait for them to be stored. */
function open(parts: Partial<Route>, identified: Identified | 'stopped' = JANE) {
  const steps: string[] = [];
  const route = {
    ...{ method: 'GET', path: PATH, minRole: 'auditor', query: {}, body: {} },
    ...{ run: async () => done({}), ...parts },
  } as Route;
  const server = {
    config: () => loaded.ok && loaded.config,
    unreadyReason: () => 'stopping',
    writeWarning: () => ({ problem: 'write warning' }),
    audit: { settled: () => nextTurn().then(() => steps.push('stored')) },
  } as unknown as ServerSide;
  const identify = async () => (identified === 'stopped' ? undefined : identified);
  const refusals = new Refusals(() => steps.push('denied'));
  const authenticator = { identify } as unknown as Authenticator;
  const routes = new OperatorRoutes([route], () => 'stopped', server, authenticator, refusals);
  const send = async (event = 'end') => {
    const headers = { 'content-type': 'application/json' };
    const message = fakeRequest({ method: route.method, url: PATH, headers });
    const pending = routes.answer(PATH, message);
    message.emit(event);
    const answer = await pending.finally(() => refusals.close());
    return answer && rendered(answer);
  };
  return { routes, send, steps };
}

test('a stopped node gives 503, and a bug in a handler is not blamed on the client', async () => {
  const bug = new Error('bug');
  for (const [{ send }, expected] of [
    [open({}, 'stopped'), /^503 .*stopping/],
    [open({ run: async () => undefined }), /^503 .*stopping/],
    [open({ run: async ({ node }) => done({ node }) }), /^503 .*stopping/],
    [open({ run: () => Promise.reject(bug) }), /^Error: bug$/],
  ] as const) {
    assert.match(await send().then((it) => `${it?.status} ${it?.body}`, String), expected);
  }
});

test('a client that disconnects gets no response, and one with too many requests gets 503', async () => {
  const { send } = open({});
  assert.is(await send('close'), undefined);
  for (let count = 0; count < 2_048; count++) void send('never ends');
  assert.match(String((await send())?.body), 'too many requests');
});

test('changes and denials are stored in the audit log before the response', async () => {
  for (const [parts, status, expected] of [
    [{}, 200, []],
    [{ method: 'POST' }, 200, ['stored']],
    [{ minRole: 'administrator' }, 403, ['denied', 'stored']],
    [{ run: () => Promise.reject(new OutOfScope(MISSING)) }, 404, ['denied', 'stored']],
  ] as const) {
    const { send, steps } = open(parts);
    assert.equal([(await send())?.status, steps], [status, expected]);
  }
});

test('only a successful request gets a warning, and only an operator gets that of a write', async () => {
  const warning = async () => ({ problem: 'read warning' });
  for (const [parts, expected] of [
    [{}, undefined],
    [{ warning }, 'read warning'],
    [{ warning, run: async () => MISSING }, undefined],
    [{ method: 'POST' }, 'write warning'],
    [{ method: 'POST', minRole: 'nobody' }, undefined],
  ] as const) {
    const headers = new Map((await open(parts).send())!.headers);
    assert.is(headers.get(WARNING_HEADER), expected);
    assert.is(headers.has('Akamu-Explanation'), expected !== undefined);
  }
});

test('a renewed session cookie is sent with the response', async () => {
  const response = await open({}, { ...JANE, cookie: 'a=b' }).send();
  assert.is(new Map(response!.headers).get('Set-Cookie'), 'a=b');
});

test('a console page reads nothing for a caller who is rejected', async () => {
  for (const [parts, identified, code] of [
    [{ socket: { remoteAddress: '192.0.2.7' } }, JANE, 'https_required'],
    [{ headers: { 'sec-fetch-site': 'cross-site' } }, JANE, 'cross_site_request'],
    [{}, 'stopped', 'unavailable'],
    [{}, { refused: MISSING }, 'not_found'],
  ] as const) {
    const answers = await open({}, identified).routes.pageApi(fakeRequest(parts));
    assert.is('refused' in answers && answers.refused.code, code);
  }
});

test.run();
