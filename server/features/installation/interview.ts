// The questions of `akamu init`, in order, and the password file that an answer may name.
// Invariant: it asks no questions unless the session is interactive.

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessage } from '../../../core/lib/errors.ts';
import { requireLength } from '../../../io/files/passphrase.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import { writeNewPassphrase } from '../../../io/pki/crypto/random-passphrase.ts';
import { problemText } from '../../../io/problem-text.ts';
import { type Context, type OptionValues, textOption } from '../../cli/command.ts';
import { WIDTH } from '../../cli/layout.ts';
import { readPassphraseFile, warnIfGiven } from '../../cli/server-command.ts';
import type { Prompt } from '../../cli/terminal.ts';
import { type Answers, defaultPort, HTTPS_PORT } from '../../config/starter.ts';
import { machineName, thisMachine } from '../../host/machine.ts';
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
import { RETENTION_QUESTION } from '../retention/settings.ts';
import { isCredential, makeDirectory } from './systemd/system.ts';

export type CaName = Pick<Answers, 'caName' | 'organization'>;

/** Where the CA comes from. `passwordFile` is proposed for its key. */
export type Origin =
  | { readonly kind: 'new' }
  | ({ readonly kind: 'existing' } & CaName)
  | { readonly kind: 'taken over'; readonly passwordFile: string | undefined };

/** Options answer questions, and so do defaults with `--yes` or without a terminal. */
export async function interview(
  values: OptionValues,
  origin: Origin,
  context: Context,
): Promise<Answers> {
  const machine = thisMachine();
  const prompt = values.has('yes') ? undefined : context.prompt;
  const existing = origin.kind === 'existing' ? origin : undefined;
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
  if (existing && textOption(values, 'ca-name') !== existing.caName)
    warnIfGiven(values, context, ['ca-name'], 'an existing CA cannot be renamed');
  const isNew = origin.kind === 'new';
  const caName = isNew ? await answer(nameQuestion(host), 'ca-name') : (existing?.caName ?? '');
  if (existing && values.has('name-constraints')) {
    throw new OperatorError({
      problem: '--name-constraints only applies to a new CA',
      fix: 'use another directory',
    });
  }
  const nameConstraints = isNew ? await answer(constraintsQuestion(host), 'name-constraints') : [];
  const networks = await answer(networksQuestion(host, machine), 'networks');
  if (existing && values.has('key-password-file')) {
    throw new OperatorError({
      problem: '--key-password-file only applies to a new CA',
      fix: 'use akamu ca encrypt',
    });
  }
  const proposal =
    (origin.kind === 'taken over' && origin.passwordFile) || PASSWORD_QUESTION.proposal;
  const keyPasswordFile = existing
    ? ''
    : await answer({ ...PASSWORD_QUESTION, proposal }, 'key-password-file');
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
  if (isLoopbackHost(host) !== isLoopbackHost(nodeAddress)) {
    throw new OperatorError(
      `${host} and ${nodeAddress} do not go together: for a trial on one machine, both must be ` +
        'loopback, and otherwise neither',
    );
  }
  if (!values.has('address')) {
    context.stderr(
      `other nodes will connect to ${nodeAddress}; --address chooses another address\n`,
    );
  }
  return { ...answers, nodeAddress };
}

/** Checks the password in a file, or generates one. systemd provides its credentials itself. */
export function providePassword(file: string, context: Context): void {
  if (existsSync(file)) {
    requireLength(readPassphraseFile(file, context), file);
    return;
  }
  if (isCredential(file)) return;
  try {
    // The service must be able to enter it, whatever the umask.
    makeDirectory(dirname(resolve(file)));
    writeNewPassphrase(file);
  } catch (error) {
    throw new OperatorError({
      problem: `cannot create ${file} (${errorMessage(error)})`,
      fix: 'choose another path',
    });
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
    context.stderr(
      problemText(
        { severity: 'error', problem: result.message, fix: result.fix },
        context.widths?.stderr ?? WIDTH,
      ),
    );
  }
}

function reportExistingCa(name: string, context: Context): void {
  context.stderr(
    `\nThis directory already contains a CA: "${name}".\nIt will be kept, with its name. ` +
      'To create a new CA, use another directory.\n',
  );
}
