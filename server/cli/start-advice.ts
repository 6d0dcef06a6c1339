// How to start the node that a command was meant for.
// Invariant: `akamu serve` creates a new CA wherever it finds none, so it is advised only with the node's
// directory, or with a warning.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { NextStep } from '../../core/lib/explanation.ts';
import { parseDatabaseUrl } from '../../io/address.ts';
import { shellWord } from '../../io/printable.ts';
import type { Config } from '../config/config.ts';
import type { LoadedConfig } from '../config/load.ts';
import type { Context } from './command.ts';

export function startAdvice(
  { config, file }: LoadedConfig,
  { isService }: Pick<Context, 'isService'>,
): NextStep {
  if (isService) return { fix: 'start the service', command: 'systemctl start akamu' };
  if (file === undefined) {
    const fix = "pass the node's config file with --config FILE";
    if (!hasNode('.', config)) return { fix: `run this in the node's directory, or ${fix}` };
    return { fix: `${fix}, or start the trial node`, command: 'akamu serve' };
  }
  const path = resolve(file);
  const found = [dirname(path), process.cwd()].find((each) => hasNode(each, config));
  const command = `cd ${shellWord(found ?? dirname(path))} && akamu serve --config ${shellWord(path)}`;
  if (found !== undefined) return { fix: 'start the node', command };
  const fix =
    'start the node in the directory with its data. If it has never run, create its CA with';
  return { fix, command };
}

/** Whether the node finds its CAs and its database if it starts in this directory. */
function hasNode(directory: string, { ca, database }: Config): boolean {
  const target = parseDatabaseUrl(database.url);
  const { certFile } = ca.find(({ isDefault }) => isDefault)!;
  const files = [certFile, ...(target?.kind === 'sqlite' ? [target.path] : [])];
  return files.every((file) => existsSync(resolve(directory, file)));
}
