// `akamu init`: writes a configuration file, either a short one from a few answers or a full one.
// Invariant: it asks no questions unless the session is interactive.

import { dirname, resolve } from 'node:path';
import { subjectOf } from '../../io/config/ca-names.ts';
import { exampleConfig, readConfig } from '../../io/config/index.ts';
import { type Answers, starterConfig } from '../../io/config/starter.ts';
import { wrap } from '../../io/printable.ts';
import { machineName, thisMachine } from '../host/machine.ts';
import { type Context, EXIT, type ExitCode, type OptionValues } from './command.ts';
import { ConfigFile } from './config-file.ts';
import { WIDTH } from './layout.ts';
import {
  hostQuestion,
  houseOf,
  nameQuestion,
  networksQuestion,
  type Question,
} from './questions.ts';
import type { Ask } from './terminal.ts';

type CaName = Pick<Answers, 'caName' | 'organization'>;

export async function initialize(values: OptionValues, context: Context): Promise<ExitCode> {
  const file = new ConfigFile(values);
  const obstacle = file.obstacle();
  if (obstacle) return refuse(obstacle, context);
  // Scripts that pass no further options rely on getting the full file.
  if (values.has('full') || !(values.has('yes') || context.ask)) {
    return write(
      file,
      exampleConfig(),
      context,
      `edit it, then run: akamu config check${file.option}`,
    );
  }
  const made = dirname(resolve(file.path)) === process.cwd() ? earlierCa() : undefined;
  const answers = await interview(values.has('yes') ? undefined : context.ask, made, context);
  if (answers === undefined) {
    context.tell('\nakamu init: cancelled; no file was written\n');
    return EXIT.failure;
  }
  const { program } = thisMachine();
  const next =
    `review it; the CA name cannot be changed after the first start\nthen: ${program} ` +
    `serve${file.option}`;
  return write(file, starterConfig(answers), context, next);
}

/** Uses the defaults if not interactive; undefined if the input ends early. */
async function interview(
  ask: Ask | undefined,
  made: CaName | undefined,
  context: Context,
): Promise<Answers | undefined> {
  const machine = thisMachine();
  if (ask) context.tell('Press Enter to accept the default in brackets.\n');
  const host = await answerTo(hostQuestion(machineName()), ask, context);
  if (host === undefined) return undefined;
  if (made) tellOfCa(made.caName, context);
  const caName = made?.caName ?? (await answerTo(nameQuestion(host), ask, context));
  if (caName === undefined) return undefined;
  const networks = await answerTo(networksQuestion(host, machine), ask, context);
  if (networks === undefined) return undefined;
  const organization = made?.organization ?? houseOf(host);
  const hasIpv6 = machine.addresses.some((address) => address.includes(':'));
  return { host, caName, organization, networks, everywhere: hasIpv6 ? '::' : '0.0.0.0' };
}

/** Asks until the answer is valid. */
async function answerTo<T>(
  { text, proposal, read }: Question<T>,
  ask: Ask | undefined,
  context: Context,
): Promise<T | undefined> {
  for (;;) {
    const answer = ask === undefined ? '' : await ask(`\n${text}\n[${proposal}] `);
    if (answer === undefined) return undefined;
    const result = read(answer.trim() || proposal);
    if ('value' in result) return result.value;
    const lines = [result.message, `fix: ${result.fix}`].flatMap((text) => wrap(text, WIDTH));
    context.tell(`${lines.join('\n')}\n`);
    // Without a user to correct it, an invalid default would be rejected forever.
    if (ask === undefined) return undefined;
  }
}

/** The name of an existing CA that a server started in this folder would load. */
function earlierCa(): CaName | undefined {
  const defaults = readConfig('', 'defaults');
  const subject = defaults.ok ? subjectOf(defaults.config.ca[0]!.certFile) : undefined;
  const [caName, organization] = [subject?.['CN'], subject?.['O']];
  const isOurs = typeof caName === 'string' && typeof organization === 'string';
  return isOurs ? { caName, organization } : undefined;
}

function tellOfCa(name: string, context: Context): void {
  context.tell(
    `\nThis directory already contains a CA: "${name}".\nIt will be kept, with its name. ` +
      'To create a new CA, use another directory.\n',
  );
}

function write(file: ConfigFile, text: string, context: Context, next: string): ExitCode {
  const obstacle = file.write(text);
  if (obstacle) return refuse(obstacle, context);
  context.tell(`wrote ${file.path}\nnext: ${next}\n`);
  return EXIT.ok;
}

function refuse(obstacle: string, context: Context): ExitCode {
  context.tell(`akamu init: ${obstacle}\n`);
  return EXIT.failure;
}
