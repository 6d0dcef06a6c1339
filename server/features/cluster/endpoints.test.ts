import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../../../io/metrics.ts';
import { Intake } from '../../../io/peer/intake.ts';
import { PeerLog } from '../../../io/peer/peer-log.ts';
import { fakeRequest } from '../../../io/testing/fake-http.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { Endpoints, type PeerSide, type PeerView } from './endpoints.ts';

test('a request that a stop interrupts is no internal error, and may have been executed', async () => {
  allowWarnings('internal error');
  for (const stops of [false, true]) {
    const openFast = async () => {
      if (stops) view = 'stopped';
      throw new Error('the channel is closed');
    };
    let view: PeerView = { channel: { node: 'b', boot: '1', openFast } } as unknown as PeerSide;
    const lines: string[] = [];
    const log = new PeerLog(textLog((line) => lines.push(line)));
    const intake = new Intake({ bytes: 9, bytesOfOne: 9, requestsOfOne: 9 });
    const current = () => view;
    const endpoints = new Endpoints(current, () => undefined, log, createMetrics(), intake);
    const response = await endpoints.openMux(fakeRequest())!.answer(Buffer.of(1));
    assert.is(response?.status, 500);
    assert.is(lines.join().includes('internal error'), !stops);
  }
});

test.run();
