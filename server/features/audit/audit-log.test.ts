// Delivery of the server's events to a real core, and of all lines to a file or syslog.

import { execFileSync } from 'node:child_process';
import { appendFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { notReady } from '../../../core/admin/errors.ts';
import { type AuditPage, readAuditPage } from '../../../core/features/audit/page.ts';
import { operatorEvent } from '../../../core/features/operators/events.ts';
import type { Command } from '../../../core/modules.ts';
import { done, type Result } from '../../../core/runtime/result.ts';
import { Client } from '../../../core/testing/client.ts';
import { Rig } from '../../../core/testing/rig.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { assertSameList, countsAround, numberedIds } from '../../../io/testing/parts.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { nodeEvent } from '../../node/events.ts';
import { AuditLog, LINES_AT_ONCE } from './audit-log.ts';
import type { AuditSink, PositionedLine, ReadPages } from './feed.ts';
import { AuditFile } from './file-sink.ts';

const directory = tempDir();
const file = join(directory, 'audit.jsonl');

/** A core that reports its stored lines to one audit log at a time. */
class Core {
  readonly rig = new Rig();
  isRunning = true;
  audit: AuditLog | undefined;

  readonly command = (async (command: Command): Promise<Result | undefined> => {
    const response = this.isRunning ? this.act((rig) => rig.administer(command)) : undefined;
    if (response === undefined) return undefined;
    return response.status === 200 ? done({}) : notReady(String(response.body));
  }) as OperatorSide['command'];

  act<T>(action: (rig: Rig) => T): T {
    const result = action(this.rig);
    for (const effect of this.rig.effects.splice(0)) {
      if (effect.kind === 'audited') this.audit?.audited(effect);
    }
    return result;
  }

  pages(chain: string): readonly AuditPage[] {
    const records = [...this.rig.database.values()].filter(({ kind, id }) => {
      return kind === 'audit' && id.split('/')[1] === chain;
    });
    return records.map(readAuditPage).sort((a, b) => a.page - b.page);
  }

  events(chain = 'node-a'): readonly { readonly event: string; readonly lines?: number }[] {
    return this.pages(chain).flatMap(({ lines }) => lines.map((line) => JSON.parse(line)));
  }

  readonly read: ReadPages = async (chain) => ({ pages: this.pages(chain), next: null });
}

function open(core: Core, ...sinks: readonly AuditSink[]): AuditLog {
  const audit = new AuditLog({ sinks, log: SILENT_LOG, now: () => 0, retrySinkMs: 3_600_000 });
  audit.view = () => core;
  audit.read = core.read;
  core.audit = audit;
  return audit;
}

const stopping = (signal: string) => nodeEvent({ kind: 'node-stopping', signal });
const FAILURE = { operator: undefined, from: '::1', reason: 'wrong', suppressed: undefined };

test('failed logins cannot crowd out operators, and one line counts those that were dropped', async () => {
  allowWarnings('dropped audit events', 'login failed');
  const core = new Core();
  core.isRunning = false;
  const audit = open(core);
  for (let i = 0; i < 5_000; i++) audit.report(operatorEvent({ kind: 'login-failed', ...FAILURE }));
  for (let i = 0; i < 3; i++) {
    audit.report(operatorEvent({ kind: 'login-failed', ...FAILURE }));
    await audit.settled();
  }
  audit.report(stopping('SIGTERM'));
  core.isRunning = true;
  await audit.close();
  assert.equal(
    core.events().map(({ event, lines }) => [event, lines]),
    [
      ['node: stopping', undefined],
      ['audit: lines were left out', 3],
    ],
  );
  assert.is(core.events('node-a-clients').length, 5_000);
});

test('lines are queued while the node does not accept them, and arrive in order', async () => {
  const core = new Core();
  const audit = open(core, new AuditFile(file, SILENT_LOG));
  core.isRunning = false;
  audit.report(stopping('one'));
  await audit.settled();
  assert.equal(core.events(), []);
  core.isRunning = true;
  audit.report(stopping('two'));
  await audit.settled();
  assert.is(core.events().length, 2);
  renameSync(file, `${file}.1`);
  audit.report(stopping('three'));
  await audit.close();
  const rows = [`${file}.1`, file].flatMap((name) => readFileSync(name, 'utf8').trim().split('\n'));
  assert.equal(
    rows.map((row) => JSON.parse(row)).map(({ line, event }) => `${line} ${event.signal}`),
    ['1 one', '2 two', '3 three'],
  );
});

test('whichever batch of a backlog the node refuses, each line is stored once, in order', async () => {
  for (const count of countsAround(LINES_AT_ONCE)) {
    for (let refused = 0; refused * LINES_AT_ONCE < count; refused++) {
      const core = new Core();
      const audit = open(core);
      let batch = 0;
      audit.view = () => (batch++ === refused ? 'stopped' : core);
      const signals = numberedIds(count);
      for (const signal of signals) audit.report(stopping(signal));
      await audit.settled();
      await audit.close();
      const stored = core.events().map((event) => 'signal' in event && event.signal);
      assertSameList(stored, signals, `${count} lines, of which batch ${refused} was refused`);
    }
  }
});

test('a line truncated by a crash or a full disk does not corrupt later lines', async () => {
  const cut = join(directory, 'cut.jsonl');
  const [core, rows] = [new Core(), () => readFileSync(cut, 'utf8').split('\n')];
  appendFileSync(cut, '{"node":"n","li');
  for (const event of ['one', 'two']) {
    const audit = open(core, new AuditFile(cut, SILENT_LOG));
    audit.report(stopping(event));
    await audit.close();
  }
  const [torn, one = '', two = '', end] = rows();
  assert.equal([torn, end], ['{"node":"n","li', '']);
  assert.equal(
    [one, two].map((row) => JSON.parse(row).event.signal),
    ['one', 'two'],
  );
});

test('a file that hangs holds up no operator, and later gets each line once', async () => {
  allowWarnings('cannot write the audit log file');
  const hung = join(directory, 'hung.jsonl');
  const audit = open(new Core(), new AuditFile(hung, SILENT_LOG, 10));
  // Opening a pipe blocks until it has a reader.
  rmSync(hung);
  execFileSync('mkfifo', [hung]);
  for (const event of ['one', 'two']) {
    audit.report(stopping(event));
    await audit.settled();
  }
  let text = await readFile(hung, 'utf8');
  rmSync(hung);
  writeFileSync(hung, '');
  const hasSecond = async (): Promise<boolean> => {
    await audit.settled();
    return readFileSync(hung, 'utf8').includes('two');
  };
  await until(hasSecond, () => 'the file never caught up');
  text += readFileSync(hung, 'utf8');
  assert.equal(text.match(/"(one|two)"/g), ['"one"', '"two"']);
});

/** A sink that can be full, and loses its unflushed lines when the process dies. */
class FakeSink implements AuditSink {
  readonly failures = [];
  readonly name = 'place';
  capacity = 1_000;
  isOpen = true;
  readonly got: string[] = [];
  inFlight: readonly PositionedLine[] = [];

  readonly take = async (lines: readonly PositionedLine[]): Promise<boolean> => {
    if (this.isOpen)
      this.got.push(...lines.map(({ chain, line }) => `${chain.replace('node-a', 'n')} ${line}`));
    return this.isOpen;
  };
  readonly pending = (): readonly PositionedLine[] => this.inFlight;
  readonly close = async (): Promise<void> => {};
}

test('lines that a crash kept from a file or syslog are sent after the restart', async () => {
  const core = new Core();
  const register = (): unknown => core.act((rig) => new Client(rig).register());
  const first = open(core, new FakeSink());
  first.report(stopping('one'));
  register();
  await first.settled();
  // The process dies when the second account is in the database, and nowhere else.
  core.audit = undefined;
  register();
  const sink = new FakeSink();
  const second = open(core, sink);
  await second.settled();
  assert.equal(sink.got, ['n-clients 2']);
  second.report(stopping('two'));
  register();
  await second.close();
  assert.equal(sink.got.slice(1), ['n 2', 'n-clients 3']);
  const last = new FakeSink();
  await open(core, last).settled();
  assert.equal(last.got, [], 'nothing is repeated after a clean stop');
});

test('lines that do not fit in memory reach the sink from the database', async () => {
  const core = new Core();
  const sink = new FakeSink();
  sink.capacity = Number.POSITIVE_INFINITY;
  const audit = open(core, sink);
  const lines = Array<string>(2_500).fill('{"at":"2027-01-31T00:00Z"}');
  for (let i = 0; i < 5; i++)
    core.act((rig) => rig.administer({ kind: 'audit', chain: 'operators', lines }));
  await audit.close();
  assert.equal(
    sink.got,
    Array.from({ length: 12_500 }, (_, i) => `n ${i + 1}`),
  );
});

test('lines blocked by a full disk or a syslog outage are delivered later, in order', async () => {
  const core = new Core();
  const sink = new FakeSink();
  const audit = open(core, sink);
  const append = async (...events: readonly string[]): Promise<void> => {
    for (const event of events) audit.report(stopping(event));
    await audit.settled();
  };
  await append('one');
  sink.isOpen = false;
  await append('two', 'three');
  sink.isOpen = true;
  sink.capacity = 2;
  await append('four');
  assert.equal(sink.got, ['n 1', 'n 2', 'n 3']);
  sink.capacity = 0;
  await append('five');
  assert.is(sink.got.length, 3);
  sink.capacity = 9;
  await append();
  assert.equal(sink.got.slice(3), ['n 4', 'n 5']);
});

test('a line is stored promptly, however long a file or syslog is unavailable', async () => {
  const core = new Core();
  const sink = new FakeSink();
  const audit = open(core, sink);
  sink.isOpen = false;
  audit.report(stopping('one'));
  await audit.settled();
  audit.report(stopping('two'));
  await until(() => core.events().length === 2, String);
  await audit.close();
});

test('lines that were in flight when the process died are resent', async () => {
  const core = new Core();
  const sink = new FakeSink();
  sink.inFlight = [{ chain: 'node-a', page: 0, line: 1, atMs: 0, text: '' }];
  const audit = open(core, sink);
  for (const event of ['one', 'two', 'three']) {
    audit.report(stopping(event));
    await audit.settled();
  }
  const next = new FakeSink();
  await open(core, next).settled();
  assert.equal(next.got, ['n 1', 'n 2', 'n 3']);
});

test('an unwritable file fails startup', () => {
  appendFileSync(join(directory, 'plain'), '');
  const inFile = join(directory, 'plain', 'audit.jsonl');
  assert.throws(() => new AuditFile(inFile, SILENT_LOG), /cannot write .* audit_log_file = ".*"/);
});

test.run();
