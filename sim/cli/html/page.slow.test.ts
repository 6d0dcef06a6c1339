// Opens `--html` pages in a real browser.

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { type Chromium, suiteInChromium } from '../../../server/console/testing/chromium.ts';
import { on } from '../../check/checker.ts';
import { SECOND } from '../../lib/clock.ts';
import { RunningHash } from '../../lib/hash.ts';
import { MUTANTS } from '../../mutants/all.ts';
import { quiet } from '../../options/table.ts';
import { clientEndpoint } from '../../plan/plan.ts';
import { History } from '../../testing/history.ts';
import type { Diagram } from '../../trace/diagram.ts';
import { runAndReport, runOne } from '../run/single-run.ts';
import type { Execute } from '../run/watch.ts';
import { printedBy, reportOf } from '../testing/session.ts';

/** Messages to n1 and their deliveries, made up because a real run of a million events is slow. */
const madeUpRun =
  (count: number, failing: number, from: number): Execute =>
  ({ traceSink, maxEvents = count }) => {
    const hash = new RunningHash();
    const { world } = new History({ name: 'none', ...on({}) });
    const events = Math.min(count, maxEvents);
    for (let index = 0; index < events; index++) {
      const message = {
        id: index >> 1,
        from,
        to: 1,
        content: { kind: 'hangup', call: 1 },
      } as const;
      traceSink!(
        { kind: index % 2 === 0 ? 'sent' : 'delivered', atUs: index * SECOND, message },
        index,
        hash,
        world,
      );
    }
    const found = {
      invariant: 'nothing acknowledged is lost' as const,
      checker: 'test',
      nodes: [1],
      record: 'order/a1',
    };
    const violations = [
      { ...found, explanation: [], atUs: (failing - 1) * SECOND, event: failing },
    ];
    const empty = {
      counts: {},
      marks: {},
      judged: {},
      excused: {},
      figures: {},
      traceHash: hash.hex(),
    };
    return {
      result: { verdict: 'safety', violations, events, virtualUs: events * SECOND, ...empty },
    };
  };

suiteInChromium('the diagram', (test, start) => {
  let browser: Chromium;
  let directory: string;
  test.before(async () => {
    directory = tempDir();
    browser = await start();
    const screen = { width: 1280, height: 600, deviceScaleFactor: 1, mobile: false };
    await browser.call('Emulation.setDeviceMetricsOverride', screen);
  });
  test.after(() => browser.close());

  /** The text of the panel that describes the selected item. */
  async function selectedIn(file: string): Promise<string> {
    await browser.goTo(pathToFileURL(file).href);
    await browser.until(`location.href.endsWith(${JSON.stringify(file.split('/').at(-1))})`);
    assert.equal(browser.troubles, []);
    return browser.run<string>(`document.getElementById('selected').innerText`);
  }

  /** The texts that the canvas shows when it is redrawn. */
  function drawnTexts(id = 'picture'): Promise<string[]> {
    return browser.run<string[]>(`new Promise((resolve) => {
      const [canvas, texts] = [document.getElementById('${id}'), []];
      canvas.getContext('2d').fillText = (text, x, y) => y < canvas.clientHeight && texts.push(text);
      document.getElementById('theme').click();
      requestAnimationFrame(() => resolve(texts));
    })`);
  }

  test('the page opens at the last progress of a stuck client, and gives that event one time', async () => {
    const file = join(directory, 'stuck.html');
    const flags = '--seed 42 --nodes 2 --clients 1 --safety-secs 10 --log-secs 0 --liveness-secs 1';
    const { text } = printedBy(
      [...flags.split(' '), '--delay-us', '500000', '--html', file],
      runOne,
    );
    const event = /^Event +(\d+) /m.exec(text)![1];
    const selected = await selectedIn(file);
    assert.match(selected, new RegExp(`\\bevent\\s+${event}\\s`));
    const card = await browser.run<string>(`document.querySelector('.violation').innerText`);
    assert.match(selected, new RegExp(`at event ${event}, (\\S+)`).exec(card)![1]!);
  });

  test('the chart has the peak and the last count of the summary', async () => {
    const file = join(directory, 'chart.html');
    const options = quiet({ nodes: 2, clients: 0, safetySecs: 2 });
    const { text } = printedBy(['--html', file], (session) =>
      runAndReport(session, { seed: 1, options, decisions: [] }),
    );
    const peak = /^Diverged .*\|0\n.*\(peak: (\d+)\)/m.exec(text)![1]!;
    await selectedIn(file);
    assert.ok((await drawnTexts('chart')).includes(peak));
    const caption = await browser.run<string>(`document.getElementById('caption').innerText`);
    assert.match(caption, `${peak} at the peak, 0 at the end`);
  });

  test('the two sides of a partition have different labels, and the legend has both', async () => {
    const file = join(directory, 'partition.html');
    const options = quiet({ nodes: 3, clients: 0, safetySecs: 4 });
    const sides = { from: [1], to: [0, 2], bothWays: true };
    const decisions = [{ kind: 'partition', atUs: SECOND, forUs: 2 * SECOND, ...sides }] as const;
    printedBy(['--html', file], (session) =>
      runAndReport(session, { seed: 1, options, decisions }),
    );
    await selectedIn(file);
    assert.equal(
      (await drawnTexts()).filter((text) => text.includes('partition')),
      ['A', 'B', 'B'].map((side) => `side ${side} of partition n1 | n0 n2 for 2s`),
    );
    const legend = await browser.run<string>(`document.getElementById('legend').innerText`);
    assert.match(legend, /partition: side A\s+side B/);
    const strokesAfter = await browser.run<number>(`new Promise((resolve) => {
      const pen = picture.getContext('2d');
      let strokes = -Infinity;
      pen.fillText = (text) => { if (text.startsWith('side')) strokes = Math.max(strokes, 0); };
      pen.stroke = () => strokes++;
      theme.click();
      requestAnimationFrame(() => resolve(strokes));
    })`);
    assert.is(strokesAfter, 0, "no message may be drawn over a fault's label");
  });

  test('the page of seed 42 has the crashes of its summary, follows its URL, and follows an order', async () => {
    const file = join(directory, 'seed.html');
    const { text } = printedBy(['--seed', '42', '--nodes', '5', '--html', file], runOne);
    await selectedIn(file);
    const { events, kinds, texts, orders } = await browser.run<Diagram>(
      'JSON.parse(diagram.textContent)',
    );
    const crashes = events.kind.filter((kind) => kinds[kind] === 'crash');
    assert.match(text, `X ${crashes.length} crashes`);

    const row = events.what.findIndex((what) => /^#\d+ POST \/acme\/cert\//.test(texts[what]!));
    await browser.run(`location.hash = 'event=${events.number[row]}'`);
    await browser.until(`selected.innerText.includes('POST /acme/cert/')`);
    await browser.run(`selected.querySelector('button').focus()`);
    await browser.press('Enter');
    const lines = await browser.run<string[]>(
      `[...nearby.querySelectorAll('li')].map((line) => line.title)`,
    );
    assert.match(lines[0]!, /^call · #\d+ POST \/acme\/new-order/);
    const stages = [
      'validated',
      'finalize',
      'issued',
      'persist.* certificate/',
      'POST /acme/cert/',
    ];
    assert.match(lines.join('\n'), new RegExp(stages.join('.*'), 's'));
    const calls = lines.filter((line) => line.startsWith('call'));
    assert.is(calls.filter((line) => line.includes('new-order')).length, 1);
    assert.is(lines.filter((line) => line.startsWith('reply')).length, calls.length);
    assert.ok(lines.some((line) => line.includes('sync-request')));

    await browser.press('ArrowDown');
    assert.match(await browser.run('document.activeElement.title'), /request #\d+/);
    await browser.run(`selected.lastChild.focus()`);
    await browser.press('Enter');
    assert.match(await browser.run('nearby.textContent'), /^Before and after/);
    const { id } = orders.find((order) => order.events.includes(events.number[row]!))!;
    await browser.run(`location.hash = 'q=${id}'`);
    await browser.until(`hits.innerText === '1 of ${lines.length}'`);
    assert.equal(browser.troubles, []);
  });

  test('the page opens with the event of the failure report selected', async () => {
    const file = join(directory, 'mutant.html');
    const mutant = MUTANTS.find(({ name }) => name === 'responds before its commit is durable')!;
    const event = /^Event +(\d+) /m.exec(reportOf(mutant, '--html', file).text)![1];
    assert.match(await selectedIn(file), new RegExp(`\\bevent\\s+${event}\\s`));
  });

  test('the request behind a failure is in view, on a scale of milliseconds', async () => {
    const file = join(directory, 'request.html');
    const mutant = MUTANTS.find(
      ({ name }) => name === 'acknowledges writes before a peer has them',
    )!;
    const { text } = reportOf(mutant, '--html', file);
    assert.match(text, /^Failure +Losing n\d .*\nViolated .*\nRequest +POST \/acme\/new-account /m);
    await selectedIn(file);
    const drawn = await drawnTexts();
    assert.ok(drawn.includes('POST /acme/new-account'), drawn.join());
    assert.match(drawn.join(), /0:00:\d\d\.\d{3}/);
  });

  test('the legend, the failing node and its client are in view, however many lanes there are', async () => {
    const file = join(directory, 'crowded.html');
    const plan = { seed: 1, options: quiet({ nodes: 5, clients: 80 }), decisions: [] };
    printedBy(['--html', file], (session) =>
      runAndReport(session, plan, madeUpRun(4, 4, clientEndpoint(70))),
    );
    await selectedIn(file);
    const drawn = await drawnTexts();
    assert.ok(drawn.includes('n1') && drawn.includes('c70'), drawn.join());
    assert.ok(
      await browser.run(
        `document.querySelector('#legend li').getBoundingClientRect().bottom < innerHeight`,
      ),
    );
  });

  test('it opens at the failure deep in a run of a million events', async () => {
    const file = join(directory, 'long.html');
    const plan = { seed: 1, options: quiet({ nodes: 2, clients: 0 }), decisions: [] };
    const { text } = printedBy(['--html', file], (session) =>
      runAndReport(session, plan, madeUpRun(1_000_000, 700_002, 0)),
    );
    assert.match(
      text,
      /^Event +700002 194:26:41.000000 n1 delivered m350000 .*\nNode +n1\nRecord +order\/a1$/m,
    );
    assert.match(await selectedIn(file), /event 700002\s.*m350000 /s);
  });
}).run();
