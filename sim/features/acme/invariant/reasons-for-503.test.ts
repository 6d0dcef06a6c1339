import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Effect, Input } from '../../../../core/modules.ts';
import { History, refusal } from '../../../testing/history.ts';
import { noteRequest } from '../client/exchange-metadata.ts';
import { reasonsFor503 } from './reasons-for-503.ts';

const TICK = { kind: 'tick' } as const;
const DELTA = { kind: 'sync-response', from: 'n0', page: {} } as const;
const NO_BASE: Effect = { kind: 'mark', name: 'a version vector was resent in full' };
const SYNC = { kind: 'send-sync', peer: 'n0', ask: {} } as Effect;
const MEMBERS = [{ node: 'n0', url: '', kem: '', certificate: '', madeMs: 0 }];

/** Requests an object that node 0 created, and that node 1 lacks. */
function request(history: History, route: string, via?: { from: string; isSpent: boolean }): void {
  const [id, target] = route === 'cert' ? ['aa', '/aa?n=n0--'] : ['n0--order', '/'];
  const web = { method: 'POST', target, contentType: '', body: '' };
  const absent = {
    account: undefined,
    thumbprint: undefined,
    payload: undefined,
    defect: undefined,
  };
  noteRequest(web, { route, ids: [id], isGenuine: true, nonce: '', ...absent });
  history.step(1, {
    kind: 'request',
    request: 1,
    web,
    entropy: new Uint8Array(),
    ...(via && { via }),
  });
}

const EVENTS: { readonly [name: string]: (history: History) => void } = {
  order: (history) => request(history, 'order'),
  cert: (history) => request(history, 'cert'),
  directory: (history) => request(history, 'directory'),
  forwarded: (history) => request(history, 'order', { from: 'n2', isSpent: false }),
  delta: (history) => history.step(1, DELTA),
  sync: (history) => history.step(1, TICK, [SYNC]),
  reversed: (history) => history.step(1, { ...DELTA, isReversed: true }),
  'key-scan': (history) => history.step(1, { ...DELTA, page: { listing: {} } }),
  'back-off': (history) => history.step(1, DELTA, [NO_BASE]),
  removal: (history) =>
    history.step(1, TICK, [{ kind: 'members', members: [], removed: [], leaving: [] }]),
  failure: (history) => history.step(1, { kind: 'unreachable', peer: 'n0', reason: '' }),
};

for (const [events, hasReason, why] of [
  ['order', false, 'the creator is reachable, so the node can ask it'],
  ['forwarded', false, 'being forwarded is not a failure'],
  ['failure order', true, 'the creator is unreachable'],
  ['failure directory', false, 'the directory needs no peer'],
  ['failure sync delta sync delta order', false, 'two syncs in a row make the link steady again'],
  ['failure sync sync delta delta order', true, 'overlapping syncs count as one'],
  ['order back-off', true, 'a sync that must be resent, and is not, counts as failed'],
  ['order removal', true, 'the creator was removed while the request waited'],
  ['removal order', false, 'a creator that was already removed need not be asked'],
  ['reversed cert', true, 'the URL names the creator, whose link is unsteady after a reverse sync'],
  ['reversed order delta', true, 'the link was unsteady while the request waited'],
  ['key-scan order', false, 'a key scan is not a failure'],
] as const) {
  test(`a 503 has ${hasReason ? 'a' : 'no'} reason after: ${events}`, () => {
    const history = new History(reasonsFor503());
    history.step(1, TICK, [{ kind: 'members', members: MEMBERS, removed: [], leaving: [] }]);
    for (const event of events.split(' ')) EVENTS[event]!(history);
    const response = refusal('order', 503, 'serverInternal');
    history.step(1, TICK, [{ kind: 'respond', request: 1, response }]);
    assert.is(history.findings.length, hasReason ? 0 : 1, why);
  });
}

for (const [events, hasReason, why] of [
  ['order', false, 'the node was waiting for nothing'],
  ['order sync', true, 'a sync is still unanswered'],
  ['order sync delta', false, 'the sync was answered in time'],
] as const) {
  test(`a long wait is ${hasReason ? 'a' : 'no'} reason for a 503 after: ${events}`, () => {
    const history = new History(reasonsFor503());
    history.step(1, TICK, [{ kind: 'members', members: MEMBERS, removed: [], leaving: [] }]);
    for (const event of events.split(' ')) EVENTS[event]!(history);
    const response = refusal('order', 503, 'serverInternal');
    history.step(1, TICK, [{ kind: 'respond', request: 1, response }], 60_000);
    assert.is(history.findings.length, hasReason ? 0 : 1, why);
  });
}

test('an enrollment whose client has left counts towards a full queue until it ends', () => {
  const history = new History(reasonsFor503());
  const { throttleQueue } = history.world.options;
  const enroll = (request: number, effects: readonly Effect[] = []) => {
    const command = { kind: 'enroll', credential: { claims: {} } };
    history.step(1, { kind: 'command', request, command } as Input, effects);
  };
  const refused = (request: number): Effect[] => {
    return [{ kind: 'respond', request, response: refusal('enroll', 503, 'serverInternal') }];
  };
  for (let request = 1; request <= throttleQueue; request++) {
    enroll(request);
    history.step(1, { kind: 'abandon', request });
  }
  history.step(1, TICK, [{ kind: 'mark', name: 'a new order was queued' }]);
  enroll(0, refused(0));
  history.step(1, TICK, refused(1));
  assert.is(history.findings.length, 0);
  enroll(0, refused(0));
  assert.is(history.findings.length, 1, 'the queue must have room again');
});

test.run();
