// Tests of the demo's layout, on a terminal and in a pipe.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeStatus } from './node.ts';
import { instructions, StatusTable } from './screen.ts';

const killed: NodeStatus = { name: 'node1', state: 'killed' };
const ready: NodeStatus = {
  name: 'node1',
  state: 'ready',
  certificates: '99+',
  consoleUrl: 'http://127.0.0.1:20004/',
};

test('the instructions and the table fit a terminal of 80 by 24', () => {
  const directory = '/home/jane/akamu/data/demo-20001';
  const text = instructions({
    directory,
    directoryUrl: 'https://localhost:20002/acme/directory',
    trustFile: `${directory}/tls-cert.pem`,
    challengePort: 20001,
    estScript: `${directory}/est.sh`,
    token: `akamu_${'x'.repeat(65)}`,
  });
  const lines = `${text}\n${writes({}, ready)[0]}`.split('\n');
  assert.ok(lines.length <= 24);
  for (const line of lines) assert.ok(line.length <= 80, line);
});

test('a pipe gets a table for each change, without escape sequences', () => {
  const tables = writes({}, ready, ready, killed);
  assert.is(tables.length, 2);
  assert.not.match(tables.join(''), '\x1b');
});

test('a narrow terminal gets no wrapped line, and a redraw erases exactly the table', () => {
  const [first = '', second = ''] = writes({ isTTY: true, columns: 30 }, ready, killed);
  const lines = first.split('\n');
  for (const line of lines) assert.ok(line.length <= 30, line);
  assert.ok(second.startsWith(`\x1b[${lines.length - 1}A\x1b[J`));
});

function writes(terminal: object, ...statuses: readonly NodeStatus[]): readonly string[] {
  const texts: string[] = [];
  const table = new StatusTable({ ...terminal, write: (text) => texts.push(text) });
  for (const status of statuses) table.show([status, status, status]);
  return texts;
}

test.run();
