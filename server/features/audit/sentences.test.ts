import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withMembers } from '../../testing/members.ts';
import { type Event, sentenceText } from './sentences.ts';

test('the start of a node with two CAs does not read as if a certificate had been installed', () =>
  withMembers(async (start) => {
    const node = await start('a');
    const { items } = JSON.parse(await (await node.admin('/admin/audit?type=ca')).text());
    assert.equal(items.map(({ event }: { event: Event }) => sentenceText(event)).sort(), [
      'Akamu replicated the CA file lab/id',
      'Akamu replicated the CA file main/id',
    ]);
  }));

test.run();
