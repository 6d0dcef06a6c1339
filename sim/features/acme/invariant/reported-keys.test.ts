import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Effect } from '../../../../core/modules.ts';
import { History } from '../../../testing/history.ts';
import { reportedKeys } from './reported-keys.ts';

const REPORT = record('compromised-key', 'stolen', 'n1.1', {});

function record(
  kind: string,
  id: string,
  origin: string,
  fields: StoredRecord['fields'],
): StoredRecord {
  return { kind, id, dot: { origin, seq: 1 }, fields };
}

function certificateRecord(id: string, spkiHash: string, origin = 'n0.1'): StoredRecord {
  return record('certificate', id, origin, { made: { at: '', value: { spkiHash } } });
}

function persist(...records: readonly StoredRecord[]): Effect {
  return { kind: 'persist', records, forget: [], metadata: new Map() };
}

test('a certificate for a key that this node knows is compromised is caught', () => {
  const history = new History(reportedKeys());
  history.step(0, { kind: 'tick' }, [persist(REPORT)]);
  history.step(0, { kind: 'tick' }, [persist(certificateRecord('01', 'good'))]);
  assert.equal(history.invariants, []);
  history.step(0, { kind: 'tick' }, [persist(certificateRecord('02', 'stolen'))]);
  assert.equal(history.invariants, ['a compromised key is never certified again']);
});

test('certificates from before the report, or from other nodes, may still be updated', () => {
  const history = new History(reportedKeys());
  history.step(0, { kind: 'tick' }, [persist(certificateRecord('01', 'stolen'))]);
  history.step(0, { kind: 'tick' }, [persist(REPORT)]);
  history.step(0, { kind: 'tick' }, [persist(certificateRecord('01', 'stolen'))]);
  history.step(0, { kind: 'tick' }, [persist(certificateRecord('02', 'stolen', 'n1.1'))]);
  assert.equal(history.invariants, []);
});

test.run();
