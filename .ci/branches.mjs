#!/usr/bin/env node
// Prints which branches of core/ no world takes, but for those of which no-world.mjs says why:
// `npm run branches -- --seeds 300 --jobs 2`. What stands behind `--` is for the swarm. It runs
// three times, the second time with a member that lies, the third on small and slow machines that come
// and go; then come the scenarios, and every state of the small worlds. With fewer seeds more is left.
// Invariant: the exit code is that of the first run that fails, or 1 when branches are left.

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { reasonFor } from './no-world.mjs';

const swarm = process.argv.slice(2);
const jobs = swarm.includes('--jobs') ? ['--jobs', swarm[swarm.indexOf('--jobs') + 1]] : [];
const SMALL = [
  ...[
    '--cache-records',
    '64',
    '--disk-us',
    '8000',
    '--read-us',
    '20000',
    '--ownership-ttl-secs',
    '5',
  ],
  ...['--joins', '1', '--removals', '1', '--reloads-per-hour', '30', '--operators-per-hour', '120'],
  ...['--log-secs', '2'],
];
const RUNS = [
  ['main', ...swarm],
  ['main', ...swarm, '--liars', '1', '--nodes', '4'],
  ['main', ...swarm, ...SMALL],
  ['scenarios'],
  ['main', '--exhaustive', ...jobs],
];

const directory = mkdtempSync(join(tmpdir(), 'akamu-branches.'));
try {
  for (const [program, ...args] of RUNS) run(program, args);
  // The end of a loop that has none is never reached.
  const branches = readBranches().filter(({ text }) => text.trim() !== '}');
  const untaken = branches.filter(({ isTaken }) => !isTaken);
  const left = untaken.filter((branch) => reasonFor(branch) === undefined);
  for (const { file, line, within, text } of left) {
    console.log(`${file}:${line} ${within}: ${text}`);
  }
  const known = untaken.length - left.length;
  console.log(`${untaken.length} of ${branches.length} branches of core/ were never taken:`);
  console.log(`${known} need no world, and of ${left.length} nobody says why`);
  if (left.length > 0) process.exitCode ||= 1;
} finally {
  rmSync(directory, { recursive: true });
}

function run(program, args) {
  const env = { ...process.env, NODE_V8_COVERAGE: directory };
  const { status } = spawnSync(process.execPath, [`dist/sim/cli/${program}.js`, ...args], {
    env,
    stdio: 'inherit',
  });
  process.exitCode ||= status ?? 1;
}

/** Every branch, in the order of files and lines. */
function readBranches() {
  const reports = join(directory, 'report');
  const where = ['--temp-directory', directory, '--reports-dir', reports];
  const what = ['--include', 'core/**/*.ts', '--exclude-after-remap', '--reporter', 'json'];
  execFileSync('npx', ['c8', 'report', ...where, ...what], { stdio: 'inherit' });
  const json = readFileSync(join(reports, 'coverage-final.json'), 'utf8');
  return Object.values(JSON.parse(json)).flatMap(({ path, branchMap, fnMap, b }) => {
    const lines = readFileSync(path, 'utf8').split('\n');
    return Object.entries(branchMap).map(([id, { loc }]) => {
      const { line, column } = loc.start;
      const text = lines[line - 1].slice(column).trim();
      return {
        file: relative('.', path),
        line,
        within: functionAt(Object.values(fnMap), line),
        // A block may begin where its line ends.
        text: /\w/.test(text) ? text : `${text} ${lines[line].trim()}`,
        isTaken: b[id][0] > 0,
      };
    });
  });
}

/** The innermost function with a name that a line is in. */
function functionAt(functions, line) {
  const length = ({ loc }) => loc.end.line - loc.start.line;
  const around = functions.filter(({ name, loc }) => {
    return /^[#\w]+$/.test(name) && loc.start.line <= line && line <= loc.end.line;
  });
  return around.sort((a, b) => length(a) - length(b))[0]?.name ?? '';
}
