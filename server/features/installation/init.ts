// `akamu init`: writes a configuration file, either a short one from a few answers or a full one.
// Invariant: it asks no questions unless the session is interactive.

import { dirname, resolve } from 'node:path';
import { type Context, type OptionValues, textOption, UsageError } from '../../cli/command.ts';
import { ConfigFile } from '../../cli/config-file.ts';
import type { Schema } from '../../config/config.ts';
import { exampleConfig } from '../../config/example.ts';
import { readConfig } from '../../config/read.ts';
import { needsRoot, starterConfig } from '../../config/starter.ts';
import { thisMachine } from '../../host/machine.ts';
import { readSubject } from '../ca/settings/checks.ts';
import { type CaName, interview, type Origin, providePassword } from './interview.ts';

/** The options that answer a question. */
const ANSWERS = [
  'from',
  'cluster',
  'host',
  'port',
  'ca-name',
  'name-constraints',
  'networks',
  'key-password-file',
  'forbid-key-replication',
  'retention',
  'address',
];

export async function initialize(values: OptionValues, context: Context): Promise<void> {
  const file = new ConfigFile(values);
  const given = ANSWERS.find((name) => values.has(name));
  if (given && values.has('full')) {
    throw new UsageError(`--full writes the defaults, so it cannot be used with --${given}`);
  }
  const from = textOption(values, 'from');
  if (from !== undefined) {
    // Imported lazily: a plain `init` has no use for the certificate code.
    return (await import('./takeover/takeover.ts')).takeOver(from, file, values, context);
  }
  const stray = ['from-key', 'from-password-file'].find((name) => values.has(name));
  if (stray) throw new UsageError(`--${stray} needs --from`);
  const write = (text: string, next: string): void => {
    file.write(text);
    context.stderr(`wrote ${file.path}\nnext: ${next}\n`);
  };
  const schema = await context.schema();
  // Scripts that pass no further options rely on getting the full file.
  if (values.has('full') || !(values.has('yes') || given || context.prompt)) {
    return write(
      exampleConfig(schema),
      `edit it, then run: akamu config check${file.option}\nfor a new CA, then run: akamu ca create${file.option}`,
    );
  }
  const existing = dirname(resolve(file.path)) === process.cwd() ? earlierCa(schema) : undefined;
  const origin: Origin = existing ? { kind: 'existing', ...existing } : { kind: 'new' };
  const answers = await interview(values, origin, context);
  if (answers.keyPasswordFile) providePassword(answers.keyPasswordFile, context);
  const { program } = thisMachine();
  const next = [
    existing
      ? 'review it'
      : `review it, because the CA's name is permanent, and run: ${program} ca create${file.option}`,
    `then, as root: ${program} service install --now${file.option}`,
    `or, without systemd${needsRoot(answers) ? ', as root' : ''}: ${program} serve${file.option}`,
    ...(answers.nodeAddress ? [`to add nodes once it runs: ${program} cluster invite`] : []),
  ];
  write(starterConfig(answers), next.join('\n'));
}

/** The name of an existing CA that a server started in this folder would load. */
function earlierCa(schema: Schema): CaName | undefined {
  const defaults = readConfig(schema, '', 'defaults');
  const subject = defaults.ok ? readSubject(defaults.config.ca[0]!.certFile) : undefined;
  const caName = subject?.['CN'];
  const organization = subject?.['O'];
  const isOurs = typeof caName === 'string' && typeof organization === 'string';
  return isOurs ? { caName, organization } : undefined;
}
