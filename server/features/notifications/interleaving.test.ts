// A change that lands between the reading of a finding and the record of its notification.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { Command } from '../../../core/modules.ts';
import { Rig } from '../../../core/testing/rig.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { Channel } from './channels.ts';
import { Notifier, type NotifierOptions } from './job.ts';

function sideOf(rig: Rig): OperatorSide {
  const command = async (input: Command) => {
    rig.administer(input);
    return rig.effects.findLast((effect) => effect.kind === 'result')!.result;
  };
  const select = async (selection: Selection) => rig.select(selection);
  return { command, records: { select } } as unknown as OperatorSide;
}

test('a problem that grows while its notification is being sent is reported again', async () => {
  const node = sideOf(new Rig());
  let checkedMs = 1000;
  const finding = {
    ...{ code: 'overdue', severity: 'warning', scope: 'cluster', message: 'overdue', fix: 'renew' },
    ...{ openedMs: checkedMs, asOfMs: checkedMs, staleBeforeMs: checkedMs },
  };
  const health = {
    findings: [finding],
    self: { name: 'a', host: 'a' },
    checkedMs: () => checkedMs,
    settled: async () => {},
  };
  let sent = 0;
  const send: Channel['send'] = async () => {
    // The check runs again, and finds more than this message has.
    if (++sent === 1) finding.staleBeforeMs = checkedMs = 2000;
    return { ok: true, detail: '' };
  };
  const notifier = new Notifier({
    config: () => ({ baseUrl: 'https://ca.test' }),
    health,
    log: { info: () => {} },
    channels: () => [{ name: 'webhook', target: 'test', needsRepeats: false, send }],
    failed: () => new Map(),
  } as unknown as NotifierOptions);
  for (let run = 0; run < 3; run++) await notifier.notify(node, 'cluster');
  assert.is(sent, 2, 'the growth must be reported, and only once');
});

test.run();
