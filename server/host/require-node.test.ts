import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

const { engines } = JSON.parse(readFileSync('package.json', 'utf8'));
const OLDEST = Number(engines.node.replace('>=', ''));

function runAs(version: string) {
  const pretend = `Object.defineProperty(process.versions, 'node', { value: '${version}' })`;
  const args = ['--import', `data:text/javascript,${pretend}`, 'dist/server/main.js', '--version'];
  return spawnSync(process.execPath, args, { encoding: 'utf8' });
}

test('a Node.js older than `engines` allows is refused, with the version that is needed', () => {
  for (const version of ['8.17.0', `${OLDEST - 1}.9.0`]) {
    const { status, stdout, stderr } = runAs(version);
    assert.equal([status, stdout], [1, '']);
    assert.match(stderr, `needs Node.js ${OLDEST} or later`);
    assert.match(stderr, `${process.execPath} is version ${version}`);
  }
});

test('the oldest version that `engines` allows is accepted', () => {
  assert.is(runAs(`${OLDEST}.0.0`).status, 0);
});

test.run();
