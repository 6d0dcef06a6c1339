import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Input } from '../../../../core/modules.ts';
import { History, response } from '../../../testing/history.ts';
import { liveness } from './liveness.ts';

const web = { method: 'GET', target: '/acme/directory', contentType: '', body: '' };
const REQUEST_INPUT: Input = { kind: 'request', request: 1, web, entropy: new Uint8Array(32) };

test('a request without an answer keeps the world from settling', () => {
  const history = new History(liveness());
  history.step(0, REQUEST_INPUT);
  assert.match(history.unsettled() ?? '', /n0 has not finished GET \/acme\/directory/);
});

test('unfinished work points at the step that began it', () => {
  const history = new History(liveness());
  history.step(0, REQUEST_INPUT);
  const { events } = history.world;
  history.step(0, { kind: 'tick' });
  assert.is(history.wait()?.since?.event, events);
});

test('a load, probe or CRL build that never returns keeps the world from settling', () => {
  const history = new History(liveness());
  const rows = { keys: [], selections: [], ranges: [] };
  history.step(1, { kind: 'tick' }, [{ kind: 'load', load: 1, ...rows }]);
  assert.is(history.unsettled(), undefined, 'it may be a periodic read');
  history.pass(1_000_000);
  assert.match(history.unsettled() ?? '', /n1 has not finished load 1/);
  const loaded = { records: [], selections: [], ranges: [] };
  const times = { thisUpdateMs: 0, nextUpdateMs: 1 };
  const list = { kind: 'build-crl', ca: 'c', number: 7, tag: 0, shownMs: 0, ...times } as const;
  history.step(1, { kind: 'loaded', load: 1, loaded }, [list]);
  assert.match(history.unsettled() ?? '', /CRL 7/);
});

test('work counts as finished once it is answered, abandoned or lost with its process', () => {
  const history = new History(liveness());
  history.step(0, REQUEST_INPUT, [
    { kind: 'respond', request: 1, response: response('directory', 200) },
  ]);
  history.step(0, { ...REQUEST_INPUT, request: 2 });
  history.step(0, { kind: 'abandon', request: 2 });
  history.step(1, REQUEST_INPUT);
  history.start(1);
  assert.is(history.unsettled(), undefined);
});

test.run();
