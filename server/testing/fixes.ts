// Follows the advice of a finding as an operator would, on a node that runs from a config file.
// Invariant: a command runs exactly as the finding prints it. For a placeholder such as FILE, the
// test creates a file of that name.

import { execFileSync } from 'node:child_process';
import { suite, type Test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, CLOCK_MOVES } from '../../io/testing/warnings.ts';
import { until } from '../../tools/rig/until.ts';
import { runCommand } from '../cli/testing/command.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import type { OpenFinding } from '../health/monitor.ts';

interface Steps {
  /** What the advice says to do before the command. */
  readonly first?: () => unknown;
  /** What the command's output says to do next. */
  readonly next?: (output: string) => unknown;
  /** Options that the advice says to add. */
  readonly add?: string;
  /** Where the advice says to run the command. Default: on the node that reports it. */
  readonly on?: FileNode;
  /** Chooses among the findings with this code. */
  readonly subject?: string;
}

const POLL_MS = 200;
const HOME = process.cwd();
const CLOCKS = { wall: Date.now, monotonic: performance.now };

/** After each test, the nodes stop, and the clocks and the working directory are reset. */
export function fixSuite(): Test {
  const test = suite('fixes');
  test.after.each(async () => {
    await FileNode.stopAll();
    Date.now = CLOCKS.wall;
    performance.now = CLOCKS.monotonic;
    process.chdir(HOME);
  });
  return test;
}

/** Enters the directory of a node that has yet to start. `settings` continues `[[ca]]`. */
export async function singleNode(settings = ''): Promise<FileNode> {
  const node = await FileNode.create();
  node.edit((text) => text.replace(/\[gossip\].*/s, `${settings}\n`));
  process.chdir(node.directory);
  return node;
}

export function jumpClock(ms: number): void {
  allowWarnings(CLOCK_MOVES);
  const { now } = Date;
  Date.now = () => now() + ms;
}

/** Timers that are already set still take their real time. */
export function skipTime(ms: number): void {
  const now = performance.now.bind(performance);
  performance.now = () => now() + ms;
  jumpClock(ms);
}

/** Runs a shell command in the node's directory, and confirms when asked. Returns its output. */
export async function shell(node: FileNode, line: string): Promise<string> {
  process.chdir(node.directory);
  const sh = (script: string) => execFileSync('sh', ['-c', script], { encoding: 'utf8' });
  // The test is this node's service manager.
  if (line === 'systemctl restart akamu') return node.restart().then(() => '');
  if (line === 'systemctl start akamu-backup') return shell(node, 'akamu backup nightly');
  if (!line.startsWith('akamu ')) return sh(line);
  const words = sh(`printf '%s\\0' ${line}`).split('\0').slice(1, -1);
  const { code, out, err } = await runCommand(words, { prompt: async () => 'yes' });
  assert.is(code, 0, `${line}\n${out}${err}`);
  return out + err;
}

/**
 * Waits for the finding, and runs its command that begins with `start`. The finding must end, and
 * stay away after a restart. No other error or warning may take its place.
 */
export async function followFix(
  node: FileNode,
  code: string,
  start: string,
  { first, next, add = '', on = node, subject }: Steps = {},
): Promise<void> {
  const isTarget = (each: OpenFinding) =>
    each.code === code && (subject === undefined || each.subject === subject);
  const before = await awaitFindings(node, `report ${code}`, (all) => all.some(isTarget));
  const finding = before.find(isTarget)!;
  assert.match(finding.fix, add);
  const command = `${printedCommand(finding, start)} ${add}`.trim();
  await first?.();
  const output = await shell(on, command);
  await next?.(output);

  // Free disk space depends on the machine.
  const known = ['disk-low', ...before.map((each) => each.code)];
  const isNew = (each: OpenFinding) => each.severity !== 'advice' && !known.includes(each.code);
  const isFixed = (all: readonly OpenFinding[]) =>
    node.server.health.checkedMs(code) !== undefined && !all.some(isTarget) && !all.some(isNew);
  await awaitFindings(node, `be rid of ${code} after: ${command}`, isFixed);
  await node.restart();
  await awaitFindings(node, `be rid of ${code} after a restart`, isFixed);
}

/** Inside a sentence, a command ends at punctuation. */
function printedCommand({ command, fix, details }: OpenFinding, start: string): string {
  const line = [fix, ...(details ?? [])].find((each) => each.includes(start));
  if (line !== undefined) return line.slice(line.indexOf(start)).split(/[,;.] /)[0]!;
  assert.ok(command?.startsWith(start), `the finding must advise ${start}, not ${fix}: ${command}`);
  return command!;
}

async function awaitFindings(
  node: FileNode,
  goal: string,
  isReached: (findings: readonly OpenFinding[]) => boolean,
): Promise<readonly OpenFinding[]> {
  let findings: readonly OpenFinding[] = [];
  const poll = async (): Promise<boolean> => {
    await node.server.caWatch.refresh();
    await node.server.health.refresh();
    findings = node.server.health.findings;
    return isReached(findings);
  };
  const lines = () => findings.map((each) => `${each.code}: ${each.message} ${each.details}`);
  await until(poll, () => [`the node must ${goal}`, ...lines()].join('\n'), undefined, POLL_MS);
  return findings;
}
