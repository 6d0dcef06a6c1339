import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_EVENT } from '../../../../core/crdt/record.ts';
import { batchKey, votesKey } from '../../../../core/features/issuance-log/rows.ts';
import { History } from '../../../testing/history.ts';
import { LOG } from '../state.ts';
import { logVotes } from './votes.ts';

const BACK = ['a voter never takes back a promise or a vote'];
const CHOSEN = ['one batch is chosen for each index'];
const voters = ['n0', 'n1', 'n2'];

function commit(history: History, node: number, key: { kind: string; id: string }, fields: object) {
  const local = [{ ...key, fields: fields as never, dot: NO_EVENT }];
  const changes = [{ records: [], forget: [], metadata: new Map(), local }];
  history.see({ kind: 'durable', atUs: 1, node, changes });
}

/** A voter stores a promise, and an accepted entry with the epoch of its ballot. */
function vote(history: History, node: number, epoch: number, entry?: string, of = epoch): void {
  const accepted = entry && {
    ballot: { epoch: of, node: 'n0' },
    batch: { entries: [entry], voters },
  };
  const votes = { place: 0, voters, promised: { epoch, node: 'n0' }, forgottenFrom: null };
  commit(history, node, votesKey(LOG), { votes: { ...votes, accepted: accepted ?? null } });
}

/** Nodes 0 and 1 have promised epoch 1, and node 0 has accepted `a`. */
function proposed(): History {
  const history = new History(logVotes(), 3);
  vote(history, 1, 1);
  vote(history, 0, 1, 'a');
  return history;
}

test('a lower promise, a dropped vote and a broken promise are reported', () => {
  const [lowered, dropped, broken] = [proposed(), proposed(), proposed()];
  vote(lowered, 1, 0);
  vote(dropped, 0, 2);
  vote(broken, 1, 2);
  vote(broken, 1, 2, 'a', 1);
  assert.equal([lowered.invariants, dropped.invariants, broken.invariants], [BACK, BACK, BACK]);
});

test('promises for an earlier ballot do not count for a later one', () => {
  const history = proposed();
  vote(history, 0, 2, 'a');
  assert.equal(history.invariants, [
    'a batch is proposed only after a majority has promised its ballot',
  ]);
});

test('a ballot has one batch', () => {
  const history = proposed();
  vote(history, 1, 1, 'b');
  assert.equal(history.invariants, CHOSEN);
});

test('a proposal may not ignore a vote that every majority of promises reports', () => {
  const history = proposed();
  vote(history, 0, 2, 'a', 1);
  vote(history, 2, 2, 'b');
  assert.equal(history.invariants, [
    'a proposal repeats the latest vote that a majority of promises reports',
  ]);
});

test('a later ballot may propose another batch only if none was chosen', () => {
  const invariants = [undefined, 'a'].map((entry) => {
    const history = proposed();
    vote(history, 1, 1, entry);
    vote(history, 1, 2, entry, 1);
    vote(history, 2, 2, 'b');
    return history.invariants;
  });
  assert.equal(invariants, [[], CHOSEN]);
});

test('only the chosen batch is appended', () => {
  const history = proposed();
  vote(history, 1, 1, 'a');
  commit(history, 0, batchKey(LOG, 0), { entries: ['a'], voters });
  assert.equal(history.findings, []);
  commit(history, 2, batchKey(LOG, 0), { entries: ['b'], voters });
  assert.equal(history.invariants, CHOSEN);
});

test.run();
