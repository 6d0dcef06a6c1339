// Ending a recall and the recall job, when the certificates fill several pages.

import timers from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done, refusal } from '../../../core/runtime/result.ts';
import { readSqliteInProcess } from '../../../io/store/testing/in-process-reader.ts';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import type { RouteRequest } from '../../api/route.ts';
import type { OperatorSide } from '../../node/engine.ts';
import {
  certificateOf,
  createSqlite,
  NOW,
  open,
} from '../certificates/queries/testing/databases.ts';
import { recallTask } from './recall-job.ts';
import { RECALL_ROUTES } from './routes.ts';

const END = RECALL_ROUTES.find(({ path }) => path.endsWith('/end'))!;
const REFUSED = refusal('unavailable', 'down', 'retry');
let database: Awaited<ReturnType<typeof open>>;

test.before(async () => {
  database = await open(await createSqlite(), readSqliteInProcess);
  const sample = { names: ['a.test'], from: -9, to: 9, recall: ['r', -1] } as const;
  await database.write(...Array.from({ length: 401 }, (_, at) => certificateOf(at + 1, sample)));
});
test.after(() => database.close());

/** Returns the size of each command and the length of each pause. A command takes `commandMs`. */
async function stepsOf(
  commandMs: number,
  response: unknown,
  work: (node: OperatorSide) => Promise<unknown>,
): Promise<string> {
  const steps: string[] = [];
  let monoMs = 0;
  const command = async ({ serials, isWhole }: { serials: string[]; isWhole?: true }) => {
    assert.ok(steps.push(`${serials.length}${isWhole ? ' first' : ''}`) < 9, 'the work must end');
    monoMs += commandMs;
    return response ?? done({ changed: serials.length, remaining: serials.slice(150) });
  };
  const pause = async (ms: number) => void steps.push(`${ms} ms`);
  const run = async () => {
    await work({ command } as unknown as OperatorSide);
    // Work in the background waits for no I/O, because the reader is in this process.
    for (let turn = 0; turn < 50; turn++) await timers.setImmediate();
  };
  const withClocks = () => withStub(performance, 'now', () => monoMs, withPauses);
  const withPauses = () => withStub(timers, 'setTimeout', pause as typeof timers.setTimeout, run);
  await withStub(Date, 'now', () => NOW, withClocks);
  return steps.join(', ');
}

for (const [title, commandMs, response, expected, steps] of [
  ['in one request', 1, undefined, done({ recall: 'r', changed: 401 }), '200 first, 200, 1'],
  [
    'in the background after two seconds',
    2_000,
    undefined,
    done({ recall: 'r', changed: 200, isEnding: true }),
    '200 first, 200, 2000 ms, 1',
  ],
  ['only if the core agrees', 1, REFUSED, REFUSED, '200 first'],
] as const) {
  test(`a recall is ended ${title}`, async () => {
    const end = async (node: OperatorSide) => {
      const request = { node, params: { recall: 'r' }, server: { reader: database.reader } };
      assert.equal(await END.run(request as unknown as RouteRequest), expected);
    };
    assert.is(await stepsOf(commandMs, response, end), steps);
  });
}

test('the job finishes each page and then pauses, but skips a page that fails', async () => {
  const run = async (node: OperatorSide) => recallTask(database.reader).run(node);
  assert.is(await stepsOf(10, undefined, run), '200, 50, 180 ms, 200, 50, 180 ms, 1');
  assert.is(await stepsOf(0, REFUSED, run), '200, 50 ms, 200, 50 ms, 1');
});

test.run();
