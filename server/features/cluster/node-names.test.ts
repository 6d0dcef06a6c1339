// Node names in the log.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createProcessLog } from '../../../io/log.ts';
import { logWithNodeNames } from './node-names.ts';

test('a log line keeps its fields, and ends with the names of the known nodes in them', () => {
  const known = 'a'.repeat(27);
  const unknown = 'b'.repeat(27);
  const lines: string[] = [];
  const plain = createProcessLog({ level: 'info', format: 'text' }, true, (line) =>
    lines.push(line),
  );
  const log = logWithNodeNames(plain, () => ({ [known]: 'node1' }));
  log.info('gossip', 'replaced', { node: known, successor: unknown, by: 'constructor' });
  log.warn('gossip', 'waiting', { voters: `${unknown}, ${known}` });
  assert.equal(lines, [
    `<6>INFO gossip: replaced node="${known}" successor="${unknown}" by="constructor" node_name="node1"\n`,
    `<4>WARN gossip: waiting voters="${unknown}, ${known}" voters_name="${unknown} node1"\n`,
  ]);
});

test.run();
