import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { advance, EMPTY_DIGEST, sumText } from '../../core/crdt/digest.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import { History, status } from '../testing/history.ts';
import { digests } from './digests.ts';

const WRONG = 'the stored digest matches the stored records';
const VALID = status('certificate/a', 'valid');
const REVOKED = status('certificate/a', 'revoked', 'n0.1', 2);

/** The metadata of a disk that holds exactly these records, as the core computes it. */
function digestOf(
  { world }: History,
  records: readonly StoredRecord[],
): { [name: string]: string } {
  const steps = records.map((after) => ({ before: undefined, after }));
  const { sums } = advance(world.schema, EMPTY_DIGEST, world.hash, steps);
  return Object.fromEntries([...sums].map(([day, sum]) => [`replica/digest/${day}`, sumText(sum)]));
}

test('the sums agree with those of the core through writes, updates and removals', () => {
  const history = new History(digests());
  const many = Array.from({ length: 50 }, (_, at) => status(`certificate/c${at}`, 'valid'));
  history.commit(0, [...many, VALID], digestOf(history, [...many, VALID]));
  history.commit(0, [REVOKED], digestOf(history, [...many, REVOKED]));
  history.commit(0, [], digestOf(history, [REVOKED]), many);
  assert.equal(history.findings, []);
});

test('a commit that does not update the digest is reported once, with its record', () => {
  const history = new History(digests());
  history.commit(0, [VALID], digestOf(history, [VALID]));
  history.commit(0, [REVOKED]);
  history.commit(0, []);
  assert.equal(history.invariants, [WRONG]);
  assert.is(history.findings[0]!.record, 'certificate/a');
});

test('a disk that arrives with a wrong digest must rebuild it, and is checked from then on', () => {
  const history = new History(digests());
  history.exchange(0, [VALID], 'damaged');
  history.start(0);
  history.commit(0, [REVOKED]);
  assert.is(history.unsettled(), 'n0 has not rebuilt its digest');
  history.commit(0, [], digestOf(history, [REVOKED]));
  assert.is(history.unsettled(), undefined);
  assert.equal(history.findings, []);
  history.commit(0, [], digestOf(history, [VALID]));
  assert.equal(history.invariants, [WRONG]);
});

test('different records are reported by the commit that makes the vectors equal', () => {
  const history = new History(digests());
  history.commit(0, [REVOKED], digestOf(history, [REVOKED]));
  history.commit(1, [VALID], { ...digestOf(history, [VALID]), 'replica/seen/n0.1': '1' });
  assert.equal(history.findings, []);
  history.commit(1, [], { 'replica/seen/n0.1': '2' });
  assert.equal(history.invariants, ['nodes with equal vectors hold equal records']);
  assert.equal(
    [history.findings[0]!.nodes, history.findings[0]!.record],
    [[1, 0], 'certificate/a'],
  );
});

test('a node that holds records beyond its vector may differ', () => {
  const history = new History(digests(), 3);
  history.commit(1, [VALID], { ...digestOf(history, [VALID]), 'replica/ahead/n0.1': '1' });
  assert.equal(history.findings, []);
});

test.run();
