// Runs the compiled tests: `node test.js [PATTERN]`, a regular expression for their names below dist/.
// They share several processes, since most of them wait for something most of the time.
// Invariant: every file runs once, and what it says stays together.

import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { stripVTControlCharacters } from 'node:util';
import { parse } from 'uvu/parse';
import { run } from 'uvu/run';

const TESTS = /\.test\.js$/;
/** What uvu says first of each file; it may be coloured. */
const NEXT_FILE = /\n(?=\S+\.test\.js\S*\n)/;
const COUNTS = ['Total', 'Passed', 'Skipped'];

const [pattern = '', part, parts] = process.argv.slice(2);
if (part === undefined) await runAll(availableParallelism() + 1);
else {
  const suites = await find();
  await run(suites.filter((_, at) => at % Number(parts) === Number(part)));
}

async function find() {
  const { suites } = await parse('dist', pattern);
  return suites.filter(({ name }) => TESTS.test(name));
}

async function runAll(processes) {
  const startedMs = performance.now();
  const suites = await find();
  if (suites.length === 0) throw new Error(`no test below dist/ is called ${pattern}`);
  const count = Math.min(processes, suites.length);
  const ended = await Promise.all(Array.from({ length: count }, (_, at) => runPart(at, count)));
  const sums = COUNTS.map((name) => {
    const sum = ended.reduce((total, { text }) => total + countIn(text, name), 0);
    return `  ${`${name}:`.padEnd(10)} ${sum}\n`;
  });
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
  const unfinished = ended.filter(({ isFinished }) => !isFinished);
  for (const { reason, text } of unfinished) {
    process.stdout.write(
      `\n FAIL  tests ended early, with ${reason}, after:\n${text.slice(-2000)}\n`,
    );
  }
  process.stdout.write(`\n${sums.join('')}  Duration:  ${seconds} s\n\n`);
  process.exitCode = ended.every(({ code }) => code === 0) ? 0 : 1;
}

/** Resolves with its last words, in which uvu counts. */
function runPart(at, count) {
  const color = process.stdout.isTTY ? { FORCE_COLOR: '1' } : {};
  const child = spawn(process.execPath, [import.meta.filename, pattern, String(at), String(count)], {
    env: { ...process.env, ...color },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let text = '';
  const take = (chunk) => {
    text += chunk;
    const files = text.split(NEXT_FILE);
    text = files.pop();
    for (const file of files) process.stdout.write(`${file}\n`);
  };
  child.stdout.setEncoding('utf8').on('data', take);
  child.stderr.setEncoding('utf8').on('data', take);
  return new Promise((resolve, reject) => {
    child.once('error', reject).once('close', (code, signal) => {
      const end = text.search(/\n\s*Total: /);
      const isFinished = end >= 0;
      if (isFinished) process.stdout.write(`${text.slice(0, end)}\n`);
      const reason = signal ?? `code ${code}`;
      resolve({ code, reason, isFinished, text: stripVTControlCharacters(text) });
    });
  });
}

function countIn(text, name) {
  return Number(new RegExp(`^ *${name}: +(\\d+)`, 'm').exec(text)?.[1] ?? 0);
}
