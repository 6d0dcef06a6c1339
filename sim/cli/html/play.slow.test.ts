// `--play` from the command line to a real browser and back. The browser test is skipped where there
// is no Chromium.

import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { type Chromium, suiteInChromium } from '../../../server/console/testing/chromium.ts';
import { until } from '../../../tools/rig/until.ts';
import { type Arguments, readArguments } from '../command/arguments.ts';
import { writePlayground } from './play.ts';

const PROGRAM = fileURLToPath(new URL('../main.ts', import.meta.url));

function simulate(...args: string[]): string {
  const { status, stdout, stderr } = spawnSync(process.execPath, [PROGRAM, ...args], {
    encoding: 'utf8',
  });
  assert.is(status, 0, stdout + stderr);
  return stdout;
}

test('arguments that the playground cannot use are rejected with the fix', async () => {
  const folder = tempDir();
  const file = join(folder, 'play.html');
  const cases: readonly (readonly [string[], RegExp])[] = [
    [['--quiet'], /must end in \.html/],
    [[join(folder, 'missing/play.html')], /cannot write .*ENOENT/],
    [[file, '--nodes', '11'], /room for 10 nodes, not 11; lower --nodes/],
    [[file, '--clients', '0'], /raise --clients/],
    [[file, '--safety-secs', '3601'], /3600 at most/],
    [[file, '--buggify-ppm', '1'], /set them by name/],
    [[file, '--real-crypto'], /omit --real-crypto/],
    [[file, '--workload', 'kv'], /omit --workload/],
    [[file, '--seeds', '5'], /cannot be combined with --seeds/],
  ];
  for (const [args, message] of cases) {
    const lines: string[] = [];
    const given = readArguments(['--play', ...args]) as Arguments;
    const print = (line: string): void => void lines.push(line);
    assert.is(
      await writePlayground({ called: 'sim', arguments: given, print, progress: print }),
      1,
    );
    assert.match(lines.join('\n'), message);
  }
  assert.equal(readdirSync(folder), []);
});

test.run();

/** Uses the controls by keyboard, and returns the trace hash that the page shows. */
async function playThrough(browser: Chromium): Promise<string> {
  const find = (selector: string): string => `document.querySelector(${JSON.stringify(selector)})`;
  const text = (id: string): Promise<string> => browser.run(`${find(`#${id}`)}.innerText`);
  const shows = (id: string, words: string): Promise<void> => {
    return browser.until(`${find(`#${id}`)}?.innerText.includes(${JSON.stringify(words)})`);
  };
  const press = async (name: string, argument?: number): Promise<void> => {
    const which = argument === undefined ? '' : `[data-with="${argument}"]`;
    const button = find(`[data-do="${name}"]${which}:not([aria-disabled="true"])`);
    await browser.until(button);
    await browser.run(`${button}.focus()`);
    await browser.press('Enter');
  };

  await browser.until(find('.flight'));
  await browser.run(`${find('#speed')}.value = '20'`);
  await press('order');
  await shows('log', 'n0 issued certificate 1');
  await browser.until(`document.querySelectorAll('.node .chip').length === 3`);
  await press('partition');
  await press('select', 2);
  await press('revoke');
  await shows('certificates', 'revoked');
  await shows('leases', 'order app1.example');
  assert.is(await browser.run(`document.querySelectorAll('.node .revoked').length`), 1);
  await press('heal');
  await browser.until(`document.querySelectorAll('.node .revoked').length === 3`);
  assert.is(await browser.run('document.activeElement.dataset.do'), 'partition', 'focus stays');
  await press('skew', 1);
  await shows('nodes', 'clock +1h');
  await press('crash');
  await press('restart');
  await shows('log', 'n2 restarted');
  await press('add');
  await shows('vector', 'n3.');
  await press('isolate');

  await browser.press('p');
  assert.is(await text('pause'), 'Play');
  const wires = (): Promise<string> => browser.run(`${find('#wires')}.innerHTML`);
  const before = await wires();
  for (let steps = 0; steps < 20; steps++) await press('step');
  assert.is.not(await wires(), before);
  assert.is.not(await text('latest'), '');

  await browser.resize(360);
  assert.ok(await browser.run('document.documentElement.scrollWidth <= 360'), 'it fits a phone');
  await press('finish');
  await shows('outcome-title', 'The run passed');
  await press('download');
  return text('hash');
}

suiteInChromium('the playground', (test, start) => {
  test("the user's actions download as a scenario that replays to the same trace hash", async () => {
    const folder = tempDir();
    const [page, scenario] = [join(folder, 'play.html'), join(folder, 'playground.toml')];
    simulate('--play', page, '--seed', '7', '--nodes', '3', '--safety-secs', '3600');
    const browser = await start();
    try {
      await browser.call('Page.setDownloadBehavior', { behavior: 'allow', downloadPath: folder });
      await browser.goTo(pathToFileURL(page).href);
      const hash = await playThrough(browser);
      await until(
        () => existsSync(scenario),
        () => 'nothing was downloaded',
      );
      assert.equal(browser.troubles, []);
      assert.match(hash, /^[0-9a-f]{16}$/);
      assert.match(simulate('--replay', scenario), `trace hash ${hash}\n`);
    } finally {
      await browser.close();
    }
  });

  test('a double click partitions the network once, and an old browser gets an explanation', async () => {
    const page = join(tempDir(), 'play.html');
    simulate('--play', page, '--nodes', '3');
    const browser = await start();
    try {
      await browser.goTo(pathToFileURL(page).href);
      const click = (detail: number): Promise<string> =>
        browser.run(`
          actions.children[1].dispatchEvent(new MouseEvent('click', { bubbles: true, detail: ${detail} }));
          latest.innerText + actions.children[1].dataset.do`);
      assert.equal([await click(1), await click(2), await click(3)], ['heal', 'heal', 'heal']);
      await click(1);
      await browser.until(`log.innerText.includes('healed')`);
      assert.ok(await browser.run('error.hidden'));

      const source = 'delete Map.prototype.getOrInsert; delete Map.prototype.getOrInsertComputed';
      await browser.call('Page.addScriptToEvaluateOnNewDocument', { source });
      await browser.call('Page.reload');
      await browser.until(`!error.hidden && error.innerText.includes('update your browser')`);
    } finally {
      await browser.close();
    }
  });

  test('a planted bug turns the badge red, and so does opening the link to that run', async () => {
    const page = join(tempDir(), 'play.html');
    simulate('--play', page, '--seed', '7', '--nodes', '3', '--safety-secs', '3600');
    const browser = await start();
    try {
      await browser.goTo(pathToFileURL(page).href);
      await browser.run(
        `bug.value = 'lost-revocation'; bug.dispatchEvent(new Event('change')); speed.value = '20'`,
      );
      for (const name of ['order', 'revoke']) {
        const button = `document.querySelector('[data-do="${name}"]')`;
        await browser.until(button);
        await browser.run(`${button}.click()`);
      }
      const isRed = `document.querySelector('#checks .bad')`;
      await browser.until(isRed);
      const log = await browser.run('log.innerText');
      // The run has stopped, so the next link that the page writes is final.
      await browser.run(`history.replaceState(null, '', '#'); window.isOld = true`);
      await browser.until('location.hash');
      await browser.call('Page.reload');
      await browser.until(`!window.isOld && ${isRed}`);
      assert.equal(await browser.run('[bug.value, log.innerText]'), ['lost-revocation', log]);
      assert.equal(browser.troubles, []);
    } finally {
      await browser.close();
    }
  });
}).run();
