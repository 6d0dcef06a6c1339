// What the console shows of a CA in each step of a root rollover.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { newRootFiles, switchFiles } from '../../ca/testing/ceremony.ts';
import { openCa, type TestContext } from '../../ca/testing/open-ca.ts';
import type { Viewer } from '../../console/frame.ts';
import { configOf } from '../../testing/installation.ts';
import { CA_PAGES, caExpiries } from './pages.ts';
import { plainConfig } from './plain-config.ts';
import { describeCas } from './queries.ts';

test('the new root is offered, and the rollover mentioned, until the switch', () => {
  const config = configOf(tempDir());
  const settings = plainConfig(config, config.ca.at(-1)!);
  const secret = ClusterSecret.of(randomBytes(32));
  const random = (length: number) => new Uint8Array(randomBytes(length));
  let context: TestContext = { nowMs: Date.now(), random, secret, later: [] };
  const look = () => {
    const { nowMs } = context;
    const authorities = new Map([['main', openCa(settings, context)]]);
    const ca = describeCas({ config, authorities, version: '1', secret }, nowMs)[0]!;
    const page = CA_PAGES[1]!.render(ca, { nowMs } as Viewer).markup;
    const isMoving = ca.newRoot !== undefined;
    assert.is(caExpiries({ items: [ca] }, nowMs).markup.includes('Root rollover'), isMoving);
    assert.is(page.includes('download="main-new-root.'), isMoving);
    const titles = [...page.matchAll(/<h2>([^<(]+) /g)].map(([, title]) => title);
    return { ca, titles: titles.join(', ') };
  };
  assert.is(look().titles, 'Intermediate CA, Root CA');

  context = { ...context, later: newRootFiles(settings, context) };
  assert.is(look().titles, 'Intermediate CA, Root CA, New root CA, Next key');
  context = { ...context, nowMs: context.nowMs + DAY_MS };
  const { ca, titles } = look();
  assert.is(
    titles,
    'Intermediate CA, Cross-certificate of the new root, Root CA, New root CA, Previous key',
  );

  context = { ...context, later: [...context.later!, ...switchFiles(settings, context)] };
  context = { ...context, nowMs: context.nowMs + DAY_MS };
  assert.is(look().titles, 'Intermediate CA, Root CA, Previous key');
  assert.equal(look().ca.chain.at(-1), ca.newRoot);
});

test.run();
