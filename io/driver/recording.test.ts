import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type RecordingLine, readRecordingLine, recordingText } from './recording.ts';

test('a recording in another format is rejected with its format number', () => {
  const line = { line: 'node', format: 99, making: {} } as unknown as RecordingLine;
  assert.throws(
    () => readRecordingLine(recordingText(line)),
    /format 99, but this version reads format 2/,
  );
});

test('an unknown value encoding is rejected', () => {
  assert.throws(() => readRecordingLine('{"line":{"$secret":1}}'), /unknown type \$secret/);
});

test('the contents of a line round-trip', async () => {
  const leaf = fc.oneof(
    fc.string(),
    fc.double(),
    fc.bigInt(),
    fc.boolean(),
    fc.constant(null),
    fc.uint8Array(),
  );
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof({ maxDepth: 4 }, leaf, tie('array'), tie('map'), tie('set'), tie('object')),
    set: fc.array(fc.string(), { maxLength: 4 }).map((all) => new Set(all)),
    array: fc.array(fc.oneof(tie('value'), fc.constant(undefined)), { maxLength: 4 }),
    map: fc.array(fc.tuple(fc.string(), tie('value')), { maxLength: 4 }).map((all) => new Map(all)),
    object: fc.dictionary(
      fc.oneof(
        fc.string().filter((name) => name !== '__proto__'),
        fc.constantFrom('$map', '$bytes', '$x'),
      ),
      tie('value'),
      { maxKeys: 4, noNullPrototype: true },
    ),
  }));
  await fc.assert(
    fc.property(value, (effects) => {
      const line = { line: 'done', keyed: [], effects, digest: '' } as unknown as RecordingLine;
      const back = readRecordingLine(recordingText(line));
      assert.equal(normal(back), normal(line));
    }),
  );
});

/** Minus zero is zero in JSON. */
function normal(value: unknown): unknown {
  if (value === 0) return 0;
  if (Array.isArray(value)) return value.map(normal);
  if (value instanceof Map) return { map: [...value].map(normal) };
  if (value instanceof Set) return { set: [...value] };
  if (value instanceof Uint8Array || typeof value !== 'object' || value === null) return value;
  return Object.entries(value).map(([name, member]) => [name, normal(member)]);
}

test.run();
