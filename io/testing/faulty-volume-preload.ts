// Applies the faults of a FaultyVolume to the calls of node:fs that name a path in it.
// Invariant: a call that hangs blocks its thread in the kernel, as on a real volume. It opens a pipe.

import { syncBuiltinESMExports } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

type Call = (...args: unknown[]) => unknown;

const READS = ['access', 'exists', 'lstat', 'open', 'readdir', 'readFile', 'realpath', 'stat'];
const WRITES = ['appendFile', 'copyFile', 'link', 'mkdir', 'rename', 'rm', 'writeFile'];

const fs = process.getBuiltinModule('node:fs');
const directory = new URL(import.meta.url).searchParams.get('directory');

function has(fault: string): boolean {
  return fs.existsSync(`${directory}.${fault}`);
}

async function applyFaults(name: string, [, flags = 'r']: readonly unknown[]): Promise<void> {
  if (has('hung')) await fs.promises.readFile(`${directory}.hung`).catch(() => {});
  if (has('slow')) await sleep(1000);
  const isWrite = WRITES.includes(name) || (name === 'open' && flags !== 'r');
  if (isWrite && has('read-only'))
    throw Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' });
}

function intercept(
  module: object,
  name: string,
  around: (run: Call, args: unknown[]) => unknown,
): void {
  const original: Call | undefined = Reflect.get(module, name);
  if (original === undefined) return;
  const apply = (call: Call, _: unknown, args: unknown[]): unknown =>
    `${args[0]}/`.startsWith(`${directory}/`) ? around(() => call(...args), args) : call(...args);
  Reflect.set(module, name, new Proxy(original, { apply }));
}

for (const name of [...READS, ...WRITES]) {
  intercept(fs, name, (run, args) => void applyFaults(name, args).then(run, args.at(-1) as Call));
  intercept(fs.promises, name, (run, args) => applyFaults(name, args).then(run));
  intercept(fs, `${name}Sync`, (run) => {
    if (has('hung')) fs.readFileSync(`${directory}.hung`);
    return run();
  });
}
syncBuiltinESMExports();
