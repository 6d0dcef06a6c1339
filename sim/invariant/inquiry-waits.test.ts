import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Duplicates } from '../../core/gossip/members/duplicates.ts';
import { patch, UNCHANGED } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { findingOf } from '../testing/small-run.ts';
import { inquiryWaits } from './inquiry-waits.ts';

type Tick = Duplicates['tick'];

/** One of three machines restarts as a copy of another. */
function withCopy(make: (real: Tick) => Tick): string {
  const options = { nodes: 3, clients: 0, safetySecs: 40, gossipIntervalMs: 2000 };
  const script = [{ kind: 'clone', atUs: 3 * SECOND, node: 1, source: 0, downUs: 1 }] as const;
  const setting = { script, workload: 'acme', patch: patch(Duplicates, 'tick', make) } as const;
  return findingOf(inquiryWaits, UNCHANGED, options, setting);
}

/** Edits the handshakes that are due. */
function sending(edit: (due: ReturnType<Tick>) => ReturnType<Tick>): string {
  return withCopy((real) => {
    return function tick(this: Duplicates, situation) {
      return edit(real.call(this, situation));
    };
  });
}

test('a correct inquiry passes', () => {
  assert.is(
    sending((due) => due),
    '',
  );
});

test('an inquiry must send handshakes', () => {
  assert.match(
    sending(() => []),
    'has not sent the handshakes',
  );
});

test('an inquiry must ask every peer', () => {
  assert.match(
    sending((due) => due.slice(1)),
    'out of its inquiry',
  );
});

test('an inquiry must keep its pace', () => {
  let last: ReturnType<Tick> = [];
  assert.match(
    sending((due) => (last = due.length > 0 ? due : last)),
    'after only',
  );
});

test('an inquiry must end once the copy has stopped', () => {
  const finding = withCopy((real) => {
    return function tick(this: Duplicates, situation) {
      const { url } = this;
      const due = real.call(this, situation);
      if (url !== undefined) this.suspect(url);
      return due;
    };
  });
  assert.match(finding, 'has not ended its inquiry');
});

test.run();
