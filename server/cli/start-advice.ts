// How to start the node that a command was meant for.

import { existsSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import type { NextStep } from '../../core/lib/explanation.ts';
import { parseDatabaseUrl } from '../../io/address.ts';
import { shellWord } from '../../io/printable.ts';
import type { Config } from '../config/config.ts';
import type { ConfigSource } from '../config/load.ts';

export function startAdvice({ config, file }: ConfigSource, isService = false): NextStep {
  if (isService) {
    const fix = file === undefined ? 'use sudo, or start the service' : 'start the service';
    return { fix, command: 'systemctl start akamu' };
  }
  if (file === undefined) {
    const fix = "pass the node's config file with --config FILE";
    if (!hasData('.', config)) return { fix: `run this in the node's directory, or ${fix}` };
    return { fix: `${fix}, or start the trial node`, command: 'akamu serve' };
  }
  const path = resolve(file);
  const found = [dirname(path), process.cwd()].find((each) => hasData(each, config));
  const command = `cd ${shellWord(found ?? 'DIR')} && akamu serve --config ${shellWord(path)}`;
  const whereElse = ' in its own directory, DIR (a new CA first needs akamu ca create)';
  return { fix: `start the node${found === undefined ? whereElse : ''}`, command };
}

/** Whether the config's relative paths lead from this directory to its CA or, failing that, its database. */
function hasData(directory: string, { ca, database }: Config): boolean {
  const target = parseDatabaseUrl(database.url);
  const { certFile } = ca.find(({ isDefault }) => isDefault)!;
  const files = [certFile, ...(target?.kind === 'sqlite' ? [target.path] : [])];
  const relative = files.find((file) => !isAbsolute(file));
  return relative === undefined || existsSync(resolve(directory, relative));
}
