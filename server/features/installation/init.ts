// `akamu init`: writes a configuration file, either a short one from a few answers or a full one.
// Invariant: it asks no questions unless the session is interactive.

import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessage } from '../../../core/lib/errors.ts';
import { settle, writePending } from '../../../io/files/durable-files.ts';
import { readPassphrase, requireLength } from '../../../io/files/passphrase.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import { wrap } from '../../../io/printable.ts';
import { type Context, type OptionValues, UsageError } from '../../cli/command.ts';
import { ConfigFile } from '../../cli/config-file.ts';
import { WIDTH } from '../../cli/layout.ts';
import type { Prompt } from '../../cli/terminal.ts';
import type { Schema } from '../../config/config.ts';
import { exampleConfig } from '../../config/example.ts';
import { readConfig } from '../../config/read.ts';
import { type Answers, defaultPort, HTTPS_PORT, starterConfig } from '../../config/starter.ts';
import { machineName, thisMachine } from '../../host/machine.ts';
import { readSubject } from '../ca/settings/checks.ts';
import {
  addressQuestion,
  CLUSTER_QUESTION,
  constraintsQuestion,
  hostQuestion,
  KEY_REPLICATION_QUESTION,
  nameQuestion,
  networksQuestion,
  organizationDomain,
  PASSWORD_QUESTION,
  portQuestion,
  type Question,
  requireAnswer,
} from '../cluster/cli/questions.ts';
import { RETENTION_QUESTION } from '../retention/question.ts';
import { isCredential, makeDirectory } from './systemd/system.ts';

type CaName = Pick<Answers, 'caName' | 'organization'>;

const FIRST_UNPRIVILEGED_PORT = 1024;
/** The options that answer a question. */
const ANSWERS = [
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
  const write = (text: string, next: string): void => {
    file.write(text);
    context.stderr(`wrote ${file.path}\nnext: ${next}\n`);
  };
  const schema = await context.schema();
  // Scripts that pass no further options rely on getting the full file.
  if (values.has('full') || !(values.has('yes') || given || context.prompt)) {
    return write(exampleConfig(schema), `edit it, then run: akamu config check${file.option}`);
  }
  const existing = dirname(resolve(file.path)) === process.cwd() ? earlierCa(schema) : undefined;
  const prompt = values.has('yes') ? undefined : context.prompt;
  const answers = await interview(values, prompt, existing, context);
  if (answers.keyPasswordFile) providePassword(answers.keyPasswordFile, context);
  if (answers.nodeAddress && !values.has('address')) {
    context.stderr(
      `other nodes will connect to ${answers.nodeAddress}; --address chooses another address\n`,
    );
  }
  const { program } = thisMachine();
  const needsRoot = !answers.nodeAddress && answers.port < FIRST_UNPRIVILEGED_PORT;
  const next = [
    'review it; the CA name cannot be changed after the first start',
    `then${needsRoot ? ', as root' : ''}: ${program} serve${file.option}`,
    `or, as root: ${program} service install${file.option}`,
    ...(answers.nodeAddress ? [`to add nodes once it runs: ${program} cluster invite`] : []),
  ];
  write(starterConfig(answers), next.join('\n'));
}

/** Options answer questions, and so do defaults if there is no `prompt`. */
async function interview(
  values: OptionValues,
  prompt: Prompt | undefined,
  existing: CaName | undefined,
  context: Context,
): Promise<Answers> {
  const machine = thisMachine();
  let hasPrompted = false;
  const answer = async <T>(question: Question<T>, option: string): Promise<T> => {
    if (prompt === undefined || values.has(option)) return requireAnswer(question, option, values);
    hasPrompted = true;
    return answerTo(question, prompt, context);
  };
  if (prompt) context.stderr('Press Enter to accept the default in brackets.\n');
  const isCluster =
    values.has('cluster') || values.has('address') || (await answer(CLUSTER_QUESTION, 'cluster'));
  const host = await answer(hostQuestion(machineName(), isCluster), 'host');
  // A load balancer already gets 443, and a trial should not need root.
  const port =
    prompt && !isCluster && !isLoopbackHost(host)
      ? await answer(portQuestion(HTTPS_PORT), 'port')
      : requireAnswer(portQuestion(defaultPort(host, isCluster)), 'port', values);
  if (existing) reportExistingCa(existing.caName, context);
  const caName = existing?.caName ?? (await answer(nameQuestion(host), 'ca-name'));
  if (existing && values.has('name-constraints')) {
    throw new OperatorError('--name-constraints only applies to a new CA; use another directory');
  }
  const nameConstraints = existing
    ? []
    : await answer(constraintsQuestion(host), 'name-constraints');
  const networks = await answer(networksQuestion(host, machine), 'networks');
  if (existing && values.has('key-password-file')) {
    throw new OperatorError('--key-password-file only applies to a new CA; use akamu ca encrypt');
  }
  const keyPasswordFile = existing ? '' : await answer(PASSWORD_QUESTION, 'key-password-file');
  // A flag cannot answer no, so a command that answers the last question skips this one.
  const offersBan = isCluster && !values.has('address');
  const forbidKeyReplication =
    values.has('forbid-key-replication') ||
    (offersBan && (await answer(KEY_REPLICATION_QUESTION, 'forbid-key-replication')));
  // A command line that answers every other question must not stop for this one.
  const retentionDays = hasPrompted
    ? await answer(RETENTION_QUESTION, 'retention')
    : requireAnswer(RETENTION_QUESTION, 'retention', values);
  const organization = existing?.organization ?? organizationDomain(host);
  const everywhere = machine.addresses.some((each) => each.includes(':')) ? '::' : '0.0.0.0';
  const answers = {
    host,
    port,
    caName,
    organization,
    nameConstraints,
    networks,
    keyPasswordFile,
    forbidKeyReplication,
    retentionDays,
    everywhere,
  };
  if (!isCluster) return answers;
  // In a trial, 127.0.0.1 stays free for the load balancer.
  const own = isLoopbackHost(host) ? ['127.0.0.11'] : machine.addresses;
  const nodeAddress = await answer(addressQuestion(own), 'address');
  if (isLoopbackHost(host) === isLoopbackHost(nodeAddress)) return { ...answers, nodeAddress };
  throw new OperatorError(
    `${host} and ${nodeAddress} do not go together: for a trial on one machine, both must be ` +
      'loopback, and otherwise neither',
  );
}

/** Checks the password in a file, or generates one. systemd provides its credentials itself. */
function providePassword(file: string, context: Context): void {
  if (existsSync(file)) {
    requireLength(readPassphrase(file));
    return;
  }
  if (isCredential(file)) return;
  try {
    // The service must be able to enter it, whatever the umask.
    makeDirectory(dirname(resolve(file)));
    writePending({
      path: file,
      content: `${randomBytes(24).toString('base64url')}\n`,
      mode: 0o600,
    });
    settle(file);
  } catch (error) {
    throw new OperatorError(`cannot create ${file} (${errorMessage(error)}); choose another path`);
  }
  context.stderr(`wrote a new password to ${file}\nkeep a copy: the CA keys are lost without it\n`);
}

/** Asks until the answer is valid. */
async function answerTo<T>(
  { text, proposal, read }: Question<T>,
  prompt: Prompt,
  context: Context,
): Promise<T> {
  for (;;) {
    const answer = await prompt(`\n${text}\n${proposal === '' ? '>' : `[${proposal}]`} `);
    if (answer === undefined) throw new OperatorError('cancelled; no file was written');
    const result = read(answer.trim() || proposal);
    if ('value' in result) return result.value;
    const lines = [result.message, `fix: ${result.fix}`].flatMap((text) => wrap(text, WIDTH));
    context.stderr(`${lines.join('\n')}\n`);
  }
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

function reportExistingCa(name: string, context: Context): void {
  context.stderr(
    `\nThis directory already contains a CA: "${name}".\nIt will be kept, with its name. ` +
      'To create a new CA, use another directory.\n',
  );
}
