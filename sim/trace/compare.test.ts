import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Observation } from '../world/observation.ts';
import { type CheckResult, checkDeterminism } from './compare.ts';
import { formatLine, TRACE_LEGEND, timeText } from './line.ts';
import { Recorder, type TraceSink } from './recorder.ts';

function note(index: number, text = `note ${index}`): Observation {
  return { kind: 'note', atUs: index * 7, node: index % 3, client: -1, text };
}

/** Feeds events to a sink as a run does. */
function play(sink: TraceSink, events: readonly Observation[]): void {
  const recorder = new Recorder([], sink);
  for (const event of events) recorder.observe(event);
}

function traced(events: readonly Observation[]): CheckResult {
  return checkDeterminism((sink) => play(sink, events), []);
}

function notes(count: number, odd: ReadonlyMap<number, string> = new Map()): Observation[] {
  return Array.from({ length: count }, (_, index) => note(index, odd.get(index)));
}

/** The index of the first event in which two runs are reported to differ. */
function divergenceOf(a: readonly Observation[], b: readonly Observation[]): number | undefined {
  let runs = 0;
  const { divergence } = checkDeterminism((sink) => play(sink, ++runs === 2 ? b : a), []);
  return divergence && Number(/from event (\d+) on/.exec(divergence[0]!)![1]) - 1;
}

test('two different events never give the same trace', () => {
  const variants: Observation[] = [
    note(1),
    { ...note(1), atUs: 8 },
    { ...note(1), atUs: 7 + 0x1_0000_0000 },
    note(1, 'note 2'),
    { kind: 'mark', atUs: 7, node: 1, name: 'note 1' },
    { kind: 'phase', atUs: 7, phase: 'end' },
    {
      kind: 'fault',
      atUs: 7,
      decision: { kind: 'empty', atUs: 7, node: 1, downUs: 1 },
      isOver: false,
    },
    {
      kind: 'fault',
      atUs: 7,
      decision: { kind: 'empty', atUs: 7, node: 1, downUs: 1 },
      isOver: true,
    },
    {
      kind: 'fault',
      atUs: 7,
      decision: { kind: 'empty', atUs: 7, node: 1, downUs: 2 },
      isOver: true,
    },
    { kind: 'crash', atUs: 7, node: 1, point: { at: 'commit' }, lost: [] },
    { kind: 'crash', atUs: 7, node: 1, point: { at: 'durable' }, lost: [] },
  ];
  const hashes = variants.map((variant) => traced([variant]).hash);
  assert.is(new Set(hashes).size, variants.length);
});

test('the order of events matters', () => {
  assert.is.not(traced([note(1), note(2)]).hash, traced([note(2), note(1)]).hash);
});

test("the hash covers a step's effects and which of them became durable", () => {
  const dot = { origin: 'a.1', seq: 1 };
  const web = { method: 'POST', target: '/x', contentType: '', body: '' };
  const step = (seq: number, status: number): string => {
    const record = { kind: 'order', id: 'o', fields: {}, dot: { ...dot, seq } };
    const input = { kind: 'request', request: 1, web, entropy: new Uint8Array(32) } as const;
    const response = { status, headers: [], body: '', route: 'x' };
    const effects = [
      { kind: 'persist', records: [record], forget: [], metadata: new Map() },
      { kind: 'respond', request: 1, response },
    ] as const;
    const now = { wallMs: 1, monoMs: 1 };
    return traced([{ kind: 'step', atUs: 1, node: 0, now, input, effects }]).hash;
  };
  const durable = (fields: { [name: string]: string }): string => {
    const records = [{ kind: 'order', id: 'o', fields, dot }];
    const changes = [{ records, forget: [], metadata: new Map() }];
    return traced([{ kind: 'durable', atUs: 1, node: 0, changes }]).hash;
  };
  const hashes = [
    ...[step(1, 200), step(2, 200), step(1, 201)],
    ...[durable({ a: '1' }), durable({ a: '2' }), durable({ b: '1' })],
  ];
  assert.is(new Set(hashes).size, hashes.length);
  assert.is(step(1, 200), hashes[0]);
});

test('a planted divergence is located exactly, at any position', async () => {
  const count = 2345;
  const plain = notes(count);
  const indexes = fc.integer({ min: 0, max: count - 1 });
  await fc.assert(
    fc.property(indexes, fc.option(indexes), (index, later) => {
      const odd = new Map([[index, 'odd']]);
      if (later !== null && later > index) odd.set(later, 'odd too');
      assert.is(divergenceOf(plain, notes(count, odd)), index);
    }),
    { numRuns: 40 },
  );
});

test('a run that ends sooner diverges where it ends', () => {
  assert.is(divergenceOf(notes(2500), notes(1234)), 1234);
  assert.is(divergenceOf(notes(2000), notes(1000)), 1000);
  assert.is(divergenceOf(notes(0), notes(1)), 0);
  assert.is(divergenceOf(notes(2500), notes(2500)), undefined);
});

test('a run that depends on more than its plan is reported with both events', () => {
  let runs = 0;
  const { divergence } = checkDeterminism((sink) => {
    play(sink, notes(3000, new Map(++runs === 2 ? [[1717, 'odd']] : [])));
  }, []);
  assert.ok(divergence !== undefined);
  assert.match(divergence.join('\n'), /differ from event 1718 on/);
  assert.match(divergence[1]!, /first run: .* note 1717$/);
  assert.match(divergence[2]!, /second run: .* odd$/);
});

test('a run that differs every time is reported as such', () => {
  let runs = 0;
  const { divergence } = checkDeterminism((sink) => play(sink, [note(0, `run ${++runs}`)]), []);
  assert.match(divergence![1]!, /a third run differed/);
});

test('a run that depends on its plan alone passes the check', () => {
  const result = checkDeterminism((sink) => play(sink, notes(3000)), []);
  assert.is(result.divergence, undefined);
  assert.is(result.events, 3000);
  const recorder = new Recorder([], undefined);
  for (const event of notes(3000)) recorder.observe(event);
  assert.is(result.hash, recorder.hash.hex());
});

test('lines have fixed columns, at most 140 wide, without control characters', async () => {
  const texts = fc.string({ maxLength: 300 });
  await fc.assert(
    fc.property(texts, fc.nat(), fc.nat(999_999), (text, atUs, index) => {
      const line = formatLine({ kind: 'note', atUs, node: 2, client: -1, text }, index, []);
      assert.ok(line.length <= 140, line);
      assert.not.match(line, /\p{Cc}/u);
      assert.is(line.slice(26, 31).trim(), 'n2');
      assert.is(line.slice(31, 40).trim(), 'note');
    }),
  );
  assert.ok(TRACE_LEGEND.every((line) => line.length <= 140));
});

test('times are shown as hours, minutes, seconds and microseconds', () => {
  assert.is(timeText(0), '0:00:00.000000');
  assert.is(timeText(3_723_000_042), '1:02:03.000042');
});

test('an event is printed with its number, time, node and kind', () => {
  assert.is(formatLine(note(0), 0, []), '       1  0:00:00.000000  n0   note      note 0');
});

test.run();
