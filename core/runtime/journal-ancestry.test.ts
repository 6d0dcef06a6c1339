// The choice of journals, over random histories of backups, restores, renames and copies.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  afterRelease,
  type Candidate,
  chooseJournals,
  isPredecessor,
  type Lineage,
  type Owner,
  type StartingNode,
} from './journal-ancestry.ts';

interface File extends Omit<Candidate, 'place'> {
  readonly entries: readonly string[];
}
interface Database extends Lineage {
  readonly entries: readonly string[];
}
type Volume = Map<string, File>;

const EMPTY: Database = { named: undefined, database: undefined, earlier: [], entries: [] };
const OWNER: Owner = { host: 'host0', config: 'akamu.toml', address: ':0', database: 'db0' };

let serial = 0;
const unique = (prefix: string): string => `${prefix}${++serial}`;
const union = (...lists: (readonly string[])[]): string[] => [...new Set(lists.flat())];
const isRehearsed = (entry: string): boolean => entry.startsWith('rehearsed');

/** Does with its files and its database what the server does. */
class ModelNode {
  database = EMPTY;
  held: readonly (File & Candidate)[] = [];
  isMissing = false;
  volume: Volume;
  owner: Owner;
  readonly role: StartingNode['role'];

  constructor(volume: Volume, owner: Owner, role: StartingNode['role']) {
    this.volume = volume;
    this.owner = owner;
    this.role = role;
  }

  get name(): string {
    return [this.owner.host, this.owner.config, this.owner.address].join();
  }

  /** Returns the entries that it forgot. */
  start(forgets = false): readonly string[] {
    const { volume, owner, database, name } = this;
    const journals = [...volume].map(([each, file]): File & Candidate => {
      return { ...file, place: each === name ? 'own' : each === file.journal ? 'moved' : 'other' };
    });
    const choice = chooseJournals(this, database, journals);
    const all = union(database.entries, ...choice.replay.map(({ entries }) => entries));
    const entries = forgets ? database.entries : all;
    const inTheWay = choice.continued ? undefined : volume.get(name);
    if (inTheWay) volume.set(inTheWay.journal, inTheWay);
    const counts = database.named
      ? [database.named, ...choice.replay].map((each) => each.count)
      : [];
    const journal = choice.continued?.journal ?? unique('journal');
    const named = { journal, boot: unique('boot'), count: Math.max(0, ...counts) + 1 };
    volume.set(name, { ...named, ...choice.ancestry, owner, entries });
    for (const each of choice.obsolete) this.#delete(each);
    this.database = { named, database: owner.database, earlier: choice.earlier, entries };
    this.held = choice.hold;
    this.isMissing = choice.isMissing;
    return all.filter((entry) => !entries.includes(entry));
  }

  commit(added: readonly string[] = [], isJournaled = true): void {
    const named = { ...this.database.named!, count: this.database.named!.count + 1 };
    const entries = union(this.database.entries, added);
    this.database = { ...this.database, named, entries };
    const file = this.volume.get(this.name);
    assert.ok(file, "no other node may delete a running node's journal");
    if (isJournaled) this.volume.set(this.name, { ...file, ...named, entries });
  }

  /** Releases what the data has. An operator also applies real journals, and discards the others. */
  settle(byOperator: boolean): void {
    for (const journal of this.held) {
      if (byOperator && !journal.entries.some(isRehearsed)) this.commit(journal.entries);
      const isInForce = journal.entries.every((entry) => this.database.entries.includes(entry));
      if (!isInForce && !byOperator) continue;
      const isMerged = isInForce && isPredecessor(this.owner, journal);
      const own = this.volume.get(this.name)!;
      this.volume.set(this.name, { ...own, ...afterRelease(own, journal, isMerged) });
      if (isMerged) this.#delete(journal);
      this.held = this.held.filter((each) => each !== journal);
    }
  }

  #delete({ journal }: File): void {
    for (const [name, file] of this.volume) if (file.journal === journal) this.volume.delete(name);
  }
}

const ORDINARY = ['withdraw', 'back up', 'restart', 'restore', 'forget'] as const;
const COPIES = ['rehearse here', 'rehearse on the standby', 'settle'] as const;
const DISASTERS = ['migrate', 'empty', 'fail over', 'lose the journal'] as const;
type Kind = (typeof ORDINARY | typeof COPIES | typeof DISASTERS)[number];

interface Step {
  readonly kind: Kind;
  readonly pick: number;
  readonly rename: 'host' | 'address' | undefined;
  readonly crashes: boolean;
}

/** One real node, and the rehearsals that are made from its backups. */
class Site {
  readonly node: ModelNode;
  /** What the node must have in force, or report. */
  owed: readonly string[] = [];
  forgotten: readonly string[] = [];
  readonly #backups: Database[] = [];
  #standby: Volume = new Map();

  /** Then it is also never idle, because an idle node cannot tell its successor from a rehearsal. */
  readonly #reusesNames: boolean;

  constructor(role: StartingNode['role'], reusesNames: boolean) {
    this.#reusesNames = reusesNames;
    this.node = new ModelNode(new Map(), OWNER, role);
    this.node.start();
    this.#backups.push(this.node.database);
  }

  run(step: Step): void {
    const { node } = this;
    const backup = this.#backups[step.pick % this.#backups.length]!;
    if (step.kind === 'withdraw') node.commit([unique('real')]);
    else if (step.kind === 'back up') this.#backups.push(node.database);
    else if (step.kind === 'settle') node.settle(true);
    else if (step.kind === 'rehearse here') {
      const owner = { ...node.owner, config: 'copy.toml', address: ':copy', database: 'copy' };
      this.#rehearse(new ModelNode(node.volume, owner, 'single'), backup);
    } else if (step.kind === 'rehearse on the standby') {
      this.#rehearse(new ModelNode(this.#standby, node.owner, node.role), backup);
    } else this.#restart(step, backup);
    node.settle(false);
    this.owed = union(this.owed, node.database.entries);
  }

  #rehearse(copy: ModelNode, backup: Database): void {
    copy.database = backup;
    copy.start();
    copy.commit([unique('rehearsed')]);
  }

  #restart({ kind, pick, rename, crashes }: Step, backup: Database): void {
    const { node } = this;
    if (this.#reusesNames) node.commit();
    node.commit([], !crashes);
    const next = (name: string): string => (this.#reusesNames ? name + (pick % 3) : unique(name));
    if (rename) node.owner = { ...node.owner, [rename]: next(rename) };
    if (kind === 'migrate') node.owner = { ...node.owner, database: next('db') };
    for (const [name, { owner }] of kind === 'lose the journal' ? node.volume : []) {
      if (owner!.database !== 'copy') node.volume.delete(name);
    }
    if (kind === 'fail over') [node.volume, this.#standby] = [this.#standby, new Map()];
    const joins = node.role === 'member' && kind === 'fail over' && crashes;
    if (kind !== 'restart') node.database = kind === 'empty' || joins ? EMPTY : backup;
    this.forgotten = this.forgotten.filter((entry) => !node.database.entries.includes(entry));
    this.forgotten = union(this.forgotten, node.start(kind === 'forget'));
    const isLost = kind === 'lose the journal' || kind === 'fail over';
    if (isLost) assert.is(node.isMissing, !joins);
    this.owed = isLost ? [] : this.owed.filter((entry) => !this.forgotten.includes(entry));
  }
}

async function forHistories(kinds: readonly Kind[], check: (site: Site) => void): Promise<void> {
  const step = fc.record({
    kind: fc.constantFrom(...kinds),
    pick: fc.nat(11),
    rename: fc.constantFrom(undefined, 'host' as const, 'address' as const),
    crashes: fc.boolean(),
  });
  const role = fc.constantFrom<StartingNode['role']>('single', 'founder', 'member');
  const steps = fc.array(step, { maxLength: 20, size: 'max' });
  const property = fc.property(role, fc.boolean(), steps, (role, reusesNames, steps) => {
    const site = new Site(role, reusesNames);
    for (const each of steps) {
      site.run(each);
      check(site);
    }
  });
  await fc.assert(property, { numRuns: 200 });
}

test('backups, restores and renames keep every withdrawal that was not forgotten, in few files', async () => {
  await forHistories(ORDINARY, ({ node, owed, forgotten }) => {
    assert.equal([...node.database.entries].sort(), [...owed].sort());
    assert.not(node.database.entries.some((entry) => forgotten.includes(entry)));
    assert.equal([node.held, node.isMissing], [[], false]);
    assert.ok(node.volume.size <= 2, 'merged journals must be deleted');
  });
});

test('rehearsals change nothing of that', async () => {
  await forHistories([...ORDINARY, ...COPIES], ({ node, owed }) => {
    assert.equal([...node.database.entries].sort(), [...owed].sort());
    assert.not(node.database.entries.some(isRehearsed) || node.isMissing);
  });
});

test("whatever happens, a rehearsal's withdrawals are never replayed", async () => {
  await forHistories([...ORDINARY, ...COPIES, ...DISASTERS], ({ node }) => {
    assert.equal(node.database.entries.filter(isRehearsed), []);
  });
});

test('whatever happens, a withdrawal is in force or held, unless its journal was lost', async () => {
  await forHistories([...ORDINARY, ...COPIES, ...DISASTERS], ({ node, owed }) => {
    const known = union(node.database.entries, ...node.held.map(({ entries }) => entries));
    assert.equal(
      owed.filter((entry) => !known.includes(entry)),
      [],
    );
  });
});

/** A node that has journaled one withdrawal, and its backup from before that. */
function withWithdrawal(role: StartingNode['role']) {
  const node = new ModelNode(new Map(), OWNER, role);
  node.start();
  const backup = node.database;
  node.commit(['real']);
  return { node, backup };
}

test('a stale copy of the file is deleted, and is not replayed', () => {
  const { node } = withWithdrawal('single');
  const copy = { ...node.volume.get(node.name)!, place: 'other' } as const;
  node.commit();
  const own = { ...node.volume.get(node.name)!, place: 'own' } as const;
  const { replay, obsolete, isBehind } = chooseJournals<Candidate>(node, node.database, [
    copy,
    own,
  ]);
  assert.equal([replay, obsolete, isBehind], [[own], [copy], false]);
});

test('discarding a rehearsal does not discard the journal that it has merged', () => {
  const { node, backup } = withWithdrawal('member');
  const copy = new ModelNode(node.volume, { ...OWNER, config: 'copy', database: 'copy' }, 'single');
  copy.database = backup;
  copy.start();
  copy.commit(['rehearsed']);
  node.database = EMPTY;
  node.start();
  node.settle(true);
  assert.equal(node.database.entries, ['real']);
});

test('a restore into yet another database does not bring back what was forgotten', () => {
  const { node, backup } = withWithdrawal('single');
  for (const database of ['second', 'third']) {
    node.owner = { ...OWNER, database };
    node.database = backup;
    node.start(database === 'second');
  }
  assert.equal([node.database.entries, node.isMissing], [[], false]);
});

test('a moved journal is held again if the header has lost its ID', () => {
  const { node } = withWithdrawal('member');
  node.database = EMPTY;
  node.start();
  node.volume.set(node.name, { ...node.volume.get(node.name)!, held: [] });
  node.start();
  assert.equal(
    node.held.flatMap(({ entries }) => entries),
    ['real'],
  );
});

test('a discarded journal is not held again after a rename and the loss of the database', () => {
  const { node } = withWithdrawal('member');
  node.commit(['rehearsed']);
  for (const host of ['second', 'third']) {
    node.settle(true);
    node.owner = { ...OWNER, host };
    node.database = EMPTY;
    node.start();
  }
  assert.equal(
    node.held.flatMap(({ entries }) => entries),
    [],
  );
});

test.run();
