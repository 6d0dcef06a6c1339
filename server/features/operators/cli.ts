// `akamu operator …`: manages the CA's operators and their roles.
// Invariant: a token is printed once, alone on standard output, and is never stored.
// Never here: what each role may do (server/api/router.ts).

import { isRole, ROLES } from '../../../core/features/operators/role.ts';
import { FileError } from '../../../io/files/operator-file.ts';
import { readX509Certificates } from '../../../io/pki/credentials.ts';
import { dayOf } from '../../../io/printable.ts';
import type { Method } from '../../api/route.ts';
import { requestAdmin } from '../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../cli/command.ts';
import { table } from '../../cli/search-results.ts';
import { findServer, read, show } from '../../cli/server-command.ts';

interface Operator {
  readonly id: string;
  readonly name: string;
  readonly role: string;
  /** Older servers omit it. */
  readonly cas?: readonly string[] | null;
  readonly status: string;
  readonly createdMs: number | null;
  readonly createdBy: string | null;
  readonly hasCertificate: boolean;
}

const INVALID_ROLE = `--role must be one of ${ROLES.join(', ')}`;

export async function createOperator(values: OptionValues, context: Context): Promise<void> {
  const name = textOption(values, 'NAME')!;
  const role = textOption(values, 'role') ?? 'auditor';
  if (!isRole(role)) throw new UsageError(INVALID_ROLE);
  const config = await findServer(values, context);
  const file = textOption(values, 'certificate');
  const certificate = file === undefined ? {} : { certificate: fingerprintOf(file) };
  const answer = await requestAdmin(config, 'POST', '/admin/operators', {
    ...{ name, role, ...casIn(values) },
    ...certificate,
  });
  showToken(values, context, answer);
}

/** Replaces an operator's token, or else replaces or removes their client certificate. */
export async function replaceCredential(values: OptionValues, context: Context): Promise<void> {
  const file = textOption(values, 'certificate');
  const isRemoval = values.has('remove-certificate');
  if (file !== undefined && isRemoval) {
    throw new UsageError('use either --certificate or --remove-certificate');
  }
  const config = await findServer(values, context);
  if (file === undefined && !isRemoval) {
    showToken(values, context, await requestAdmin(config, 'POST', pathOf(values, '/token')));
    return;
  }
  const certificate = file === undefined ? '' : fingerprintOf(file);
  const answer = await requestAdmin(config, 'PUT', pathOf(values, ''), { certificate });
  const text = ({ name }: Operator): string => {
    const done = isRemoval ? 'Removed' : 'Replaced';
    return `${done} the client certificate of ${name}. The token is unchanged.\n`;
  };
  show(values, context, read<Operator>(answer, 'role'), text, context.stderr);
}

export async function listOperators(values: OptionValues, context: Context): Promise<void> {
  const config = await findServer(values, context);
  const answer = await requestAdmin(config, 'GET', '/admin/operators');
  const { operators } = read<{ operators: readonly Operator[] }>(answer, 'operators');
  show(values, context, operators, listOf);
}

export async function changeRole(values: OptionValues, context: Context): Promise<void> {
  const role = textOption(values, 'role');
  const limits = casIn(values);
  if (role === undefined ? limits.cas === undefined : !isRole(role))
    throw new UsageError(INVALID_ROLE);
  return act(values, context, 'PUT', '', { ...(role && { role }), ...limits });
}

export function disableOperator(values: OptionValues, context: Context): Promise<void> {
  return act(values, context, 'POST', '/disable');
}

export function deleteOperator(values: OptionValues, context: Context): Promise<void> {
  return act(values, context, 'DELETE', '');
}

/** Applies an action to an operator and prints the resulting state. */
async function act(
  values: OptionValues,
  context: Context,
  method: Method,
  path: string,
  body: object = {},
): Promise<void> {
  const config = await findServer(values, context);
  const answer = await requestAdmin(config, method, pathOf(values, path), body);
  show(values, context, read<Operator>(answer, 'role'), standing, context.stderr);
}

function standing(operator: Operator): string {
  const { name, status } = operator;
  return `${name} is now ${status === 'active' ? roleOf(operator) : status}\n`;
}

function roleOf({ role, cas }: Operator): string {
  return cas ? `${role} for ${cas.join(', ')}` : role;
}

function casIn(values: OptionValues): { readonly cas?: readonly string[] } {
  const cas = textOption(values, 'ca');
  return cas === undefined ? {} : { cas: cas.split(',').map((id) => id.trim()) };
}

function showToken(values: OptionValues, context: Context, answer: unknown): void {
  const made = read<Operator & { readonly token: string }>(answer, 'token');
  show(
    values,
    context,
    made,
    (operator) => {
      return `Token for ${operator.name} (${roleOf(operator)}). Save it now: it will not be shown again.\n`;
    },
    context.stderr,
  );
  if (!values.has('json')) context.print(`${made.token}\n`);
}

function listOf(operators: readonly Operator[]): string {
  if (operators.length === 0) {
    return 'no operators yet; create one with: akamu operator create NAME --role administrator\n';
  }
  const rows = operators.map((operator) => {
    const { name, status, createdMs, createdBy } = operator;
    const created = createdMs === null ? '-' : dayOf(createdMs);
    return [name, roleOf(operator), status, created, createdBy ?? '-'];
  });
  return `${table([['NAME', 'ROLE', 'STATUS', 'CREATED', 'CREATED BY'], ...rows]).join('\n')}\n`;
}

function pathOf(values: OptionValues, rest: string): string {
  return `/admin/operators/${encodeURIComponent(textOption(values, 'NAME')!)}${rest}`;
}

/** The file may contain a whole chain, in any order. Throws FileError. */
function fingerprintOf(file: string): string {
  const all = readX509Certificates(file);
  const { fingerprint256, validTo } = all.find(({ ca }) => !ca) ?? all[0]!;
  if (Date.now() < Date.parse(validTo)) return fingerprint256;
  const complaint = `has a certificate that expired on ${dayOf(Date.parse(validTo))}`;
  throw new FileError(file, complaint, 'use the renewed certificate');
}
