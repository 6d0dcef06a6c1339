// Which reports of a peer end the finding about a missing journal.

import { rmSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { AsideFile } from '../../node/journal/directory.ts';
import { wasAsideAccepted } from './peer-report.ts';
import { crlOf, issue, onHost, post, problemsAfterSync, revoke } from './testing/host.ts';

allowWarnings('journal-replaced');

const MISSING: AsideFile = { file: 'journal.100.missing', reason: 'missing', sinceMs: 100 };
const STARTED_MS = 200;

const endsWith = (...periods: { fromMs: number; toMs: number }[]) =>
  wasAsideAccepted(MISSING, STARTED_MS, { periods, accepted: {} });

test('the uptimes that release 0.8 sends end nothing', () => {
  assert.not(endsWith({ fromMs: 0, toMs: 0 }, { fromMs: 50, toMs: 300 }));
});

test('a loss that was accepted on a peer counts only if this node had started by then', () => {
  assert.not(endsWith({ fromMs: 0, toMs: 150 }));
  assert.ok(endsWith({ fromMs: 0, toMs: 250 }));
});

test(
  'a peer that was running, but cut off, does not end the finding',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const gossip = { peers: [b.url] };
    const first = await start('a', { gossip });
    const serial = await issue(first);
    await host.backUp();
    await first.close();
    const cutOff = await start('a');
    await revoke(cutOff, serial);
    await cutOff.close();
    rmSync(host.journal);
    host.restore();
    const a = await start('a', { gossip, port: first.port });
    assert.equal(await crlOf(a), [], 'no copy of the revocation must be left');
    assert.match((await problemsAfterSync(a)).join(), 'was missing');
    await post(a, '/admin/data-loss/accept');
    assert.equal(await problemsAfterSync(a), []);
  }),
);

test.run();
