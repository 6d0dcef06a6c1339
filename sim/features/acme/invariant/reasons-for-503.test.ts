import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Effect } from '../../../../core/modules.ts';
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

for (const [events, hasReason] of Object.entries({
  order: false,
  forwarded: false,
  'failure order': true,
  'failure directory': false,
  'failure sync delta sync delta order': false,
  'failure sync sync delta delta order': true,
  'order back-off': true,
  'order removal': true,
  'removal order': false,
  'reversed cert': true,
  'reversed order delta': true,
  'key-scan order': false,
})) {
  test(`a 503 has ${hasReason ? 'a' : 'no'} reason after: ${events}`, () => {
    const history = new History(reasonsFor503());
    history.step(1, TICK, [{ kind: 'members', members: MEMBERS, removed: [], leaving: [] }]);
    for (const event of events.split(' ')) EVENTS[event]!(history);
    const response = refusal('order', 503, 'serverInternal');
    history.step(1, TICK, [{ kind: 'respond', request: 1, response }]);
    assert.is(history.findings.length, hasReason ? 0 : 1);
  });
}

for (const [events, hasReason] of Object.entries({
  order: false,
  'order sync': true,
  'order sync delta': false,
})) {
  test(`a long wait is ${hasReason ? 'a' : 'no'} reason for a 503 after: ${events}`, () => {
    const history = new History(reasonsFor503());
    history.step(1, TICK, [{ kind: 'members', members: MEMBERS, removed: [], leaving: [] }]);
    for (const event of events.split(' ')) EVENTS[event]!(history);
    const response = refusal('order', 503, 'serverInternal');
    history.step(1, TICK, [{ kind: 'respond', request: 1, response }], 60_000);
    assert.is(history.findings.length, hasReason ? 0 : 1);
  });
}

test.run();
