// `--play FILE`: writes the playground, a self-contained page that runs the core and the simulator
// in a browser.

import { readFileSync, writeFileSync } from 'node:fs';
import { USAGE_CODE } from '../../check/verdict.ts';
import { renderPage } from '../../play/page.ts';
import { playgroundPlan } from '../../play/plan.ts';
import type { Command } from '../command/session.ts';

const SCRIPT = new URL('../../../dist/sim/play-browser-main.js', import.meta.url);

export const writePlayground: Command = ({ called, print, arguments: given }) => {
  const { play: file = '', seed = '1', ...others } = given.values;
  const fail = (message: string): number => {
    print(`--play: ${message}`);
    return USAGE_CODE;
  };
  // Otherwise `--play --quiet` would write a file named `--quiet`.
  if (!/\.html?$/i.test(file))
    return fail('the file name must end in .html, as in --play play.html');
  if (given.workload === 'kv') return fail('only the acme workload is supported; omit --workload');
  const other = [...Object.keys(others), ...given.flags].find((name) => name !== 'workload');
  if (other !== undefined) return fail(`cannot be combined with --${other}`);
  const plan = playgroundPlan(Number(seed), given.overrides);
  if (typeof plan === 'string') return fail(plan);
  const page = renderPage({ plan, called }, readFileSync(SCRIPT, 'utf8'));
  try {
    writeFileSync(file, page);
  } catch (error) {
    return fail(`cannot write ${file}: ${(error as Error).message}`);
  }
  print(`Wrote ${file}. Open it in a browser; it needs no server or network.`);
  return 0;
};
