// Lists this build's commands, flags, admin routes and metrics, and checks that it still has those
// of the previous release.
// Invariant: a flag that the help no longer shows is tried, so an alias counts.

import { join } from 'node:path';
import { runCommand } from '../../server/cli/testing/command.ts';
import { COMMANDS } from '../../server/commands.ts';
import { runAkamu } from '../rig/akamu-command.ts';
import { AkamuProcess } from '../rig/akamu-process.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import { requireNone } from './compare.ts';
import type { Check, Fixture } from './fixture.ts';

/** What this build removes on purpose. Each has a step on the upgrade page. */
const REMOVED: readonly string[] = [
  'akamu sim --older',
  'akamu sim --older-release',
  'akamu sim --upgrade-secs',
  'metric akamu_gossip_redemptions_total',
  'metric akamu_gossip_redemption_seconds',
];

/** Lines such as `command revoke: --reason`, `route GET /admin/certs` and `metric akamu_ready`. */
export async function listInterface(testbed: Testbed): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const command of COMMANDS.map(({ words }) => words.join(' '))) {
    lines.push(`command ${command}: ${(await documentedFlags(command, testbed)).join(' ')}`);
  }
  return [...lines, ...(await routesAndMetrics(testbed))];
}

export async function checkInterface(fixture: Fixture, check: Check): Promise<void> {
  const testbed = await openTestbed();
  try {
    await checkNames(fixture.readLines('interface.txt'), testbed, check);
  } finally {
    testbed.close();
  }
}

async function checkNames(lines: readonly string[], testbed: Testbed, check: Check): Promise<void> {
  const commands = lines.filter((line) => line.startsWith('command '));
  await check(`${commands.length} commands keep their flags`, async () => {
    const missing: string[] = [];
    for (const line of commands) missing.push(...(await missingOfCommand(line, testbed)));
    requireKept(missing);
  });
  const others = lines.filter((line) => !commands.includes(line));
  await check(`${others.length} routes and metrics exist`, async () => {
    const current = await routesAndMetrics(testbed);
    requireKept(others.filter((line) => !current.includes(line)));
  });
}

function requireKept(missing: readonly string[]): void {
  requireNone(
    'missing',
    missing.filter((name) => !REMOVED.includes(name)),
  );
}

async function missingOfCommand(line: string, testbed: Testbed): Promise<readonly string[]> {
  const [command = '', flags = ''] = line.slice('command '.length).split(':');
  const documented = await documentedFlags(command, testbed).catch(() => undefined);
  if (documented === undefined) return [`akamu ${command}`];
  const missing: string[] = [];
  for (const flag of flags.match(/\S+/g) ?? []) {
    const isKnown = documented.includes(flag) || (await accepts(command, flag, testbed));
    if (!isKnown) missing.push(`akamu ${command} ${flag}`);
  }
  return missing;
}

async function documentedFlags(command: string, testbed: Testbed): Promise<readonly string[]> {
  const help = await runHelp(command, testbed);
  return [...help.matchAll(/^ +(?:-\w, )?(--[a-z][a-z\d-]*)/gm)].map((match) => match[1]!);
}

/** Tries the flag without a value and with one. `--help` keeps the command from running. */
function accepts(command: string, flag: string, testbed: Testbed): Promise<boolean> {
  return runHelp(`${command} ${flag}`, testbed)
    .catch(() => runHelp(`${command} ${flag}=1`, testbed))
    .then(
      () => true,
      () => false,
    );
}

/** Runs in this process, except for the simulator, which writes directly to standard output. */
async function runHelp(line: string, { directory }: Testbed): Promise<string> {
  const args = line.split(' ');
  if (args[0] === 'sim') return runAkamu([...args, '--help-all'], directory);
  const { code, out, err } = await runCommand([...args, '--help']);
  if (code !== 0) throw new Error(err);
  return out;
}

async function routesAndMetrics({ directory, validation }: Testbed): Promise<readonly string[]> {
  const node = await AkamuProcess.create({ directory: join(directory, 'node'), validation });
  await node.start();
  try {
    const create = 'operator create probe --role administrator --json'.split(' ');
    const { token } = JSON.parse(await runAkamu(create, node.directory));
    const get = async (path: string): Promise<string> => {
      const response = await fetch(node.adminUrl + path, {
        headers: { authorization: `Bearer ${token}` },
      });
      if (!response.ok) throw new Error(`GET ${path}: HTTP ${response.status}`);
      return response.text();
    };
    const paths: Record<string, object> = JSON.parse(await get('/admin/openapi.json')).paths;
    const routes = Object.entries(paths).flatMap(([path, methods]) => {
      return Object.keys(methods).map((method) => `route ${method.toUpperCase()} ${path}`);
    });
    const metrics = [...(await get('/metrics')).matchAll(/^# TYPE (\S+)/gm)];
    return [...routes, ...metrics.map(([, name]) => `metric ${name}`)];
  } finally {
    await node.kill();
  }
}
