// `akamu operator …`: manages the CA's operators and their roles.
// Invariant: a token is printed once, alone on standard output, and is never stored.
// Never here: what each role may do (server/api/router.ts).

import { ROLES } from '../../../core/lib/role.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { readX509Certificates } from '../../../io/pki/credentials.ts';
import { formatDate } from '../../../io/printable.ts';
import type { Api } from '../../api/route.ts';
import { callRoute } from '../../cli/admin-client.ts';
import { requireChoice } from '../../cli/choice.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../cli/command.ts';
import { daysOption, table } from '../../cli/search-results.ts';
import { findServer, report, show } from '../../cli/server-command.ts';
import { loginMethods, loginStatus } from './login-methods.ts';
import type { Operator } from './schemas.ts';
import { TOKEN_DAYS } from './token.ts';

export async function createOperator(values: OptionValues, context: Context): Promise<void> {
  const name = textOption(values, 'NAME')!;
  const role = requireChoice('role', textOption(values, 'role') ?? 'auditor', ROLES);
  const config = await findServer(values, context);
  const file = textOption(values, 'certificate');
  const input = {
    name,
    role,
    days: daysOption(values, 'days', TOKEN_DAYS),
    cas: casIn(values),
    certificate: file && fingerprintOf(file),
  };
  showToken(values, context, await callRoute(config, 'POST /admin/operators', input, 'token'));
}

/** Replaces an operator's token, or else replaces or removes their client certificate. */
export async function replaceCredential(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'certificate');
  const isRemoval = values.has('remove-certificate');
  const days = daysOption(values, 'days', TOKEN_DAYS);
  if (days !== undefined && (file !== undefined || isRemoval)) {
    throw new UsageError('--days applies only to a new token, not to a client certificate');
  }
  if (file !== undefined && isRemoval) {
    throw new UsageError('use either --certificate or --remove-certificate');
  }
  const config = await findServer(values, context);
  const operator = textOption(values, 'NAME')!;
  if (file === undefined && !isRemoval) {
    const route = 'POST /admin/operators/{operator}/token';
    showToken(values, context, await callRoute(config, route, { operator, days }, 'token'));
    return;
  }
  const input = { operator, certificate: file === undefined ? '' : fingerprintOf(file) };
  const response = await callRoute(config, 'PUT /admin/operators/{operator}', input, 'role');
  report(values, context, response, ({ name }) => {
    const done = isRemoval ? 'Removed' : 'Replaced';
    return `${done} the client certificate of ${name}. The token is unchanged.\n`;
  });
}

export async function listOperators(values: OptionValues, context: Context): Promise<void> {
  const config = await findServer(values, context);
  const { operators } = await callRoute(config, 'GET /admin/operators', {}, 'operators');
  show(values, context, operators, listOf);
}

export async function changeRole(values: OptionValues, context: Context): Promise<void> {
  const given = textOption(values, 'role');
  const cas = casIn(values);
  if (given === undefined && cas === undefined)
    throw new UsageError({
      problem: 'nothing to change',
      fix: 'pass --role ROLE, --ca IDS or both',
    });
  const role = given === undefined ? undefined : requireChoice('role', given, ROLES);
  return act(values, context, 'PUT /admin/operators/{operator}', { role, cas });
}

export function disableOperator(values: OptionValues, context: Context): Promise<void> {
  return act(values, context, 'POST /admin/operators/{operator}/disable');
}

export function deleteOperator(values: OptionValues, context: Context): Promise<void> {
  return act(values, context, 'DELETE /admin/operators/{operator}');
}

/** Applies an action to an operator and prints the resulting state. */
async function act(
  values: OptionValues,
  context: Context,
  route: Extract<keyof Api, `${string}{operator}${string}`>,
  changes: Omit<Api['PUT /admin/operators/{operator}']['input'], 'operator'> = {},
): Promise<void> {
  const server = await findServer(values, context);
  const input = { operator: textOption(values, 'NAME')!, ...changes };
  report(values, context, await callRoute(server, route, input, 'role'), (operator) => {
    const { name, status } = operator;
    return `${name} is now ${status === 'active' ? roleOf(operator) : status}\n`;
  });
}

function roleOf({ role, cas }: Operator): string {
  return cas ? `${role} for ${cas.join(', ')}` : role;
}

function casIn(values: OptionValues): readonly string[] | undefined {
  const cas = textOption(values, 'ca');
  return cas?.split(',').map((id) => id.trim());
}

function showToken(values: OptionValues, context: Context, response: Operator & { token: string }) {
  report(values, context, response, (operator) => {
    const { tokenExpiresMs, hasCertificate } = operator;
    const expiry = tokenExpiresMs ? `It expires on ${formatDate(tokenExpiresMs)}.\n` : '';
    const other = hasCertificate ? 'They can also log in with their client certificate.\n' : '';
    return `Token for ${operator.name} (${roleOf(operator)}). Save it now: it will not be shown again.\n${expiry}${other}`;
  });
  if (!values.has('json')) context.print(`${response.token}\n`);
}

function listOf(operators: readonly Operator[]): string {
  if (operators.length === 0) {
    return 'no operators yet; create one with:\n  akamu operator create NAME --role administrator\n';
  }
  const rows = operators.map((operator) => {
    const { name, createdMs, createdBy } = operator;
    const created = createdMs === null ? '-' : formatDate(createdMs);
    return [name, roleOf(operator), loginStatus(operator, Date.now()), created, createdBy ?? '-'];
  });
  const [header, ...lines] = table([['NAME', 'ROLE', 'STATUS', 'CREATED', 'CREATED BY'], ...rows]);
  const entries = operators.map((operator, index) => {
    return [lines[index], ...loginMethods(operator, Date.now())].join('\n  ');
  });
  return `${[header, ...entries].join('\n')}\n`;
}

/** The file may contain a whole chain, in any order. Throws FileError. */
function fingerprintOf(file: string): string {
  const all = readX509Certificates(file);
  const { fingerprint256, validTo } = all.find(({ ca }) => !ca) ?? all[0]!;
  if (Date.now() < Date.parse(validTo)) return fingerprint256;
  const problem = `has a certificate that expired on ${formatDate(Date.parse(validTo))}`;
  throw new FileError(file, problem, 'use the renewed certificate');
}
