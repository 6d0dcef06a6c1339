// What gets into the audit log, whatever is said, and what happens while no node takes it.

import { hash } from 'node:crypto';
import { appendFileSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { AuditTold } from '../../core/contract/audit-command.ts';
import type { WebResponse } from '../../core/contract/effect.ts';
import type { Command } from '../../core/contract/input.ts';
import { LIMITS } from '../../core/contract/limits.ts';
import { type AuditPage, EMPTY_PAGE, endOf } from '../../core/object/audit-page.ts';
import { done, refusal } from '../../core/step/command-answer.ts';
import { createLog } from '../../io/log.ts';
import { until } from '../testing/member.ts';
import type { Outlet, PlacedLine, ReadPages } from './audit-feed.ts';
import { AuditFile } from './audit-file.ts';
import { AuditLog } from './audit-log.ts';
import type { OperatorSide } from './engine.ts';

const directory = mkdtempSync(join(tmpdir(), 'akamu-audit-log-'));
const file = join(directory, 'audit.jsonl');
test.after(() => rmSync(directory, { recursive: true }));

const LOG = createLog({
  ...{ level: 'error', format: 'text', timestamps: false, now: Date.now },
  write: () => {},
});

/** A core that takes lines, or not, and keeps each chain on one page. */
class Core implements Pick<OperatorSide, 'administer'> {
  lines: string[] = [];
  ofClients: string[] = [];
  isReady = true;
  readonly #told = new Map<string, AuditTold>();
  readonly #chains = new Map<string, string[]>([
    ['n', []],
    ['n-clients', []],
  ]);

  readonly administer = async (command: Command): Promise<WebResponse> => {
    if (command.kind !== 'audit') throw new Error(command.kind);
    if (!this.isReady) return refusal(503, 'starting', 'wait');
    const { lines, isOfClients, told } = command;
    const node = isOfClients ? 'n-clients' : 'n';
    const chain = this.#chains.get(node)!;
    const before = { first: chain.length + 1, before: endOf(HASH, pageOf(chain)) };
    const known = this.#told.get(node) ?? {};
    this.#told.set(node, told ?? known);
    chain.push(...lines);
    this.lines.push(...lines);
    if (isOfClients) this.ofClients.push(...lines);
    return done({ node, ...before, page: 0, told: known });
  };

  readonly read: ReadPages = async (chain) => {
    return { pages: [pageOf(this.#chains.get(chain)!)], next: null };
  };
}

const HASH = {
  sha256: (text: Uint8Array | string) => new Uint8Array(hash('sha256', text, 'buffer')),
};
const pageOf = (lines: readonly string[]): AuditPage => ({ ...EMPTY_PAGE, lines: [...lines] });

function open(core: Core, ...outlets: readonly Outlet[]): AuditLog {
  const audit = new AuditLog({ outlets, log: LOG, now: () => 0 });
  audit.view = () => core;
  audit.read = core.read;
  return audit;
}

test('operators, and what says by whom it was done, are in it; the rest is not', async () => {
  const core = new Core();
  const audit = open(core);
  const log = audit.listening();
  log.info('acme', 'validation failed', { account: 'a' });
  log.debug('operator', 'nothing');
  log.info('operator', 'logged in', { operator: 'jane' });
  log.info('anything', 'that was done', { by: 'jane' });
  log.info('ca', 'certificate issued', { serial: 'ab', names: undefined });
  await audit.close();
  assert.equal(
    core.lines.map((line) => JSON.parse(line).event),
    ['operator: logged in', 'anything: that was done', 'ca: certificate issued'],
  );
});

test('what clients want has a chain of its own, also where it says by whom it was wanted', async () => {
  const core = new Core();
  const audit = open(core);
  const log = audit.listening();
  log.info('ca', 'certificate issued', { serial: 'a' });
  log.info('ca', 'certificate revoked', { serial: 'a', by: 'account x', via: 'acme' });
  log.info('ca', 'certificate revoked', { serial: 'b', by: 'account x' });
  log.info('ca', 'certificate revoked', { serial: 'c', by: 'recall r', via: 'recall' });
  log.info('ca', 'certificates recalled', { recall: 'r', count: 200, by: 'jane' });
  log.info('acme', 'account deactivated', { account: 'x', by: 'itself', via: 'acme' });
  log.warn('operator', 'login failed', { operator: 'jane', from: '192.0.2.1' });
  await audit.close();
  const events = core.ofClients.map((line) => JSON.parse(line));
  assert.equal(
    events.map(({ serial, account, operator }) => serial ?? account ?? operator),
    ['a', 'a', 'c', 'x', 'jane'],
  );
});

test('while lines wait, clients cannot take the room of what operators do', async () => {
  const core = new Core();
  core.isReady = false;
  const audit = open(core);
  const log = audit.listening();
  for (let i = 0; i < 10_000; i++) log.info('acme', 'account created', { account: i });
  log.info('operator', 'operator created', { operator: 'jane' });
  core.isReady = true;
  await audit.close();
  const events = core.lines.map((line) => JSON.parse(line).event);
  assert.ok(events.includes('operator: operator created'));
  assert.is(events.at(-1), 'audit: lines were left out');
});

test('however long lines are left out while others wait, one line tells how many', async () => {
  const core = new Core();
  core.isReady = false;
  const audit = open(core);
  const log = audit.listening();
  for (let i = 0; i < 8_000; i++) log.info('acme', 'account created', { account: i });
  for (let i = 0; i < 3; i++) {
    log.info('acme', 'account created', { account: 'too many' });
    await audit.settled();
  }
  core.isReady = true;
  await audit.close();
  const left = core.lines.slice(8_000).map((line) => JSON.parse(line));
  assert.equal(
    left.map(({ event, lines }) => [event, lines]),
    [['audit: lines were left out', 3]],
  );
});

test('whatever stands in a field, a line is one line, and short enough for every node', async () => {
  const core = new Core();
  const audit = open(core);
  const log = audit.listening();
  const text = fc.string({ unit: 'binary', maxLength: 500 });
  fc.assert(
    fc.property(fc.dictionary(fc.string({ maxLength: 20 }), text, { maxKeys: 12 }), (fields) => {
      log.info('operator', 'did something', fields);
    }),
    { numRuns: 50 },
  );
  log.info('operator', 'did something', { a: '\0'.repeat(9_999), b: '\n'.repeat(9_999) });
  await audit.close();
  assert.is(core.lines.length, 51);
  for (const line of core.lines) {
    assert.ok(line.length <= LIMITS.auditLineLength && !/[\0\r\n]/.test(line));
    JSON.parse(line);
  }
});

test('lines wait while the node does not take them, and come in order', async () => {
  const core = new Core();
  const audit = open(core, new AuditFile(file, LOG));
  const log = audit.listening();
  core.isReady = false;
  log.info('operator', 'one');
  await audit.settled();
  assert.equal(core.lines, []);
  core.isReady = true;
  log.info('operator', 'two');
  await audit.settled();
  assert.equal(core.lines.length, 2);
  renameSync(file, `${file}.1`);
  log.info('operator', 'three');
  await audit.close();
  const events = [`${file}.1`, file].flatMap((name) => {
    return readFileSync(name, 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
  });
  assert.equal(
    events.map(({ line, event }) => [line, event.event]),
    [
      [1, 'operator: one'],
      [2, 'operator: two'],
      [3, 'operator: three'],
    ],
  );
});

test('a line that was cut off, by a crash or a full disk, takes none after it along', async () => {
  const cut = join(directory, 'cut.jsonl');
  const [core, rows] = [new Core(), () => readFileSync(cut, 'utf8').split('\n')];
  appendFileSync(cut, '{"node":"n","li');
  for (const event of ['one', 'two']) {
    const audit = open(core, new AuditFile(cut, LOG));
    audit.listening().info('operator', event);
    await audit.close();
  }
  const [torn, one = '', two = '', end] = rows();
  assert.equal([torn, end], ['{"node":"n","li', '']);
  assert.equal(
    [one, two].map((row) => JSON.parse(row).event.event),
    ['operator: one', 'operator: two'],
  );
});

/** A place that has room or not, and forgets with the process what it has not passed on yet. */
class Place implements Outlet {
  readonly name = 'place';
  room = 1_000;
  isOpen = true;
  readonly got: string[] = [];
  onItsWay: readonly PlacedLine[] = [];

  readonly take = async (lines: readonly PlacedLine[]): Promise<boolean> => {
    if (this.isOpen) this.got.push(...lines.map(({ chain, line }) => `${chain} ${line}`));
    return this.isOpen;
  };
  readonly pending = (): readonly PlacedLine[] => this.onItsWay;
  readonly close = async (): Promise<void> => {};
}

test('what a crash has kept from a file or a syslog goes there after the next start', async () => {
  const core = new Core();
  const say = async (audit: AuditLog, event: string): Promise<void> => {
    audit.listening().info('operator', event);
    audit.listening().info('acme', 'account created');
    await audit.settled();
  };
  const first = open(core, new Place());
  await say(first, 'one');
  await say(first, 'two');
  // The process dies when the third is in the database, and nowhere else.
  await core.administer({ kind: 'audit', lines: ['{"at":"2027-01-31T00:00Z"}'] });
  const place = new Place();
  const second = open(core, place);
  await second.settled();
  // What came last may have arrived without anybody noting it.
  assert.equal(place.got, ['n 2', 'n 3', 'n-clients 2']);
  await say(second, 'four');
  await second.close();
  assert.equal(place.got.slice(3), ['n 4', 'n-clients 3']);
  const last = new Place();
  await open(core, last).settled();
  assert.equal(last.got, [], 'after a stop in peace nothing comes twice');
});

test('what a full disk or a syslog that is away does not take follows later, and in order', async () => {
  const core = new Core();
  const place = new Place();
  const audit = open(core, place);
  const say = async (...events: readonly string[]): Promise<void> => {
    for (const event of events) audit.listening().info('operator', event);
    await audit.settled();
  };
  await say('one');
  place.isOpen = false;
  await say('two', 'three');
  place.isOpen = true;
  place.room = 2;
  await say('four');
  assert.equal(place.got, ['n 1', 'n 2', 'n 3']);
  place.room = 0;
  await say('five');
  assert.is(place.got.length, 3);
  place.room = 9;
  await say();
  assert.equal(place.got.slice(3), ['n 4', 'n 5']);
});

test('a line is written soon, however long a file or a syslog is away', async () => {
  const core = new Core();
  const place = new Place();
  const audit = new AuditLog({ outlets: [place], log: LOG, now: () => 0, againMs: 3_600_000 });
  audit.view = () => core;
  place.isOpen = false;
  audit.listening().info('operator', 'one');
  await audit.settled();
  audit.listening().info('operator', 'two');
  await until(() => core.lines.length === 2, String);
  await audit.close();
});

test('what was on its way when the process died goes out again', async () => {
  const core = new Core();
  const place = new Place();
  const audit = open(core, place);
  for (const event of ['one', 'two', 'three']) {
    audit.listening().info('operator', event);
    await audit.settled();
    if (event === 'one') place.onItsWay = [{ chain: 'n', page: 0, line: 1, atMs: 0, text: '' }];
  }
  const next = new Place();
  await open(core, next).settled();
  assert.equal(next.got, ['n 1', 'n 2', 'n 3']);
});

test('a file that cannot be written is a failure at the start', () => {
  appendFileSync(join(directory, 'plain'), '');
  const inFile = join(directory, 'plain', 'audit.jsonl');
  assert.throws(() => new AuditFile(inFile, LOG), /audit_log_file = ".*" cannot be written/);
});

test.run();
