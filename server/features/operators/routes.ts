// Admin routes for operators and their sessions. Invariant: a token is generated here, returned once, and
// never stored. Never here: operator records and authentication rules (core/features/operators).

import { ROLES } from '../../../core/lib/role.ts';
import { done, type Result } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import { BadRequest, type Member, optionalText } from '../../api/shape.ts';
import {
  CALLER,
  DISABLED_OPERATOR,
  LOGIN,
  LOGOUT,
  OPERATOR,
  OPERATOR_WITH_TOKEN,
  OPERATORS,
} from './schemas.ts';
import { newToken, TOKEN_DAYS } from './token.ts';

declare module '../../api/route.ts' {
  interface ServerSide {
    /** The CAs that an operator can be restricted to. */
    readonly caIds: () => readonly string[];
  }
  interface RouteLists {
    operator: typeof OPERATOR_ROUTES;
  }
}

const ROLE = {
  type: 'text',
  choices: ROLES,
  example: 'auditor',
  doc: 'Role. Each role includes the permissions of those listed before it.',
} as const satisfies Member;
const CAS = {
  type: 'texts',
  max: 64,
  optional: true,
  example: ['internal'],
  doc:
    'Restrict the operator to these CAs. An `auditor` can view their certificates, and a `ca_ra` ' +
    'can also issue and revoke them. `["*"]` means no restriction.',
} as const satisfies Member;
const DAYS = {
  type: 'integer',
  ...TOKEN_DAYS,
  optional: true,
  example: 90,
  doc: 'Days until the token expires, or 0 for never (default: as many as the previous token had, or 0).',
} as const satisfies Member;
const CERTIFICATE = optionalText(
  'SHA-256 in hex',
  'SHA-256 fingerprint of a client certificate for mTLS, in hex. An empty string means none.',
);

export const OPERATOR_ROUTES = [
  route({
    method: 'POST',
    path: '/admin/session',
    minRole: 'nobody',
    description: 'Log in and set a session cookie.',
    returns: LOGIN,
    body: {
      token: optionalText('akamu_…', 'An operator token.'),
      first: optionalText(
        '…',
        'Instead of a token: the secret from the one-time login link that a new node prints.',
      ),
    },
    run: async ({ authenticator, message, body: { token, first } }) => {
      if (token !== undefined) return authenticator.begin(message, token);
      if (first !== undefined) return authenticator.beginFirst(message, first);
      throw new BadRequest('missing field "token"', 'send {"token": "akamu_…"}');
    },
  }),
  route({
    method: 'GET',
    path: '/admin/session',
    syncsFirst: false,
    minRole: 'auditor',
    isByCa: true,
    description: "Get the caller's name, role and CA restriction.",
    returns: CALLER,
    run: async ({ caller: { id = null, name, role, cas = null } }) => {
      return done({ id, name, role, cas });
    },
  }),
  route({
    method: 'DELETE',
    path: '/admin/session',
    minRole: 'auditor',
    isByCa: true,
    description: "Log out. Ends all of the operator's sessions on every node.",
    returns: LOGOUT,
    run: ({ authenticator, message, caller }) => authenticator.end(message, caller),
  }),
  route({
    method: 'GET',
    path: '/admin/operators',
    minRole: 'administrator',
    description: 'List operators, including disabled ones.',
    returns: OPERATORS,
    run: ({ node, authenticator }) => {
      return node.command({ kind: 'operators', mapping: authenticator.roleMapping() });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/operators',
    minRole: 'administrator',
    description: 'Create an operator. The token is returned only once.',
    returns: OPERATOR_WITH_TOKEN,
    body: {
      name: {
        type: 'text',
        maxLength: 64,
        example: 'jane',
        doc: 'Name, as it will appear in the audit log.',
      },
      role: ROLE,
      cas: CAS,
      certificate: CERTIFICATE,
      days: DAYS,
    },
    run: async ({ node, server, body: { name, role, cas, certificate, days } }) => {
      const { text, operator, credential } = newToken();
      const more = {
        ...(certificate && { certificate: fingerprintOf(certificate) }),
        ...(cas !== undefined && { cas: knownCas(cas, server.caIds()) }),
      };
      const command = { kind: 'create-operator', operator, name, role, credential, days } as const;
      return withToken(await node.command({ ...command, ...more }), text);
    },
  }),
  route({
    method: 'PUT',
    path: '/admin/operators/{operator}',
    minRole: 'administrator',
    description: "Change an operator's role, CA restriction or client certificate.",
    returns: OPERATOR,
    body: { role: { ...ROLE, optional: true }, cas: CAS, certificate: CERTIFICATE },
    run: ({ node, server, params, body: { role, cas, certificate } }) => {
      return node.command({
        kind: 'change-operator',
        operator: params.operator,
        ...(role !== undefined && { role }),
        ...(cas !== undefined && { cas: knownCas(cas, server.caIds()) }),
        ...(certificate !== undefined && { certificate: fingerprintOf(certificate) }),
      });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/operators/{operator}/token',
    minRole: 'administrator',
    description:
      "Replace an operator's token and end their sessions. The new token is returned only once.",
    returns: OPERATOR_WITH_TOKEN,
    body: { days: DAYS },
    run: async ({ node, params, body: { days } }) => {
      // The token embeds the operator's ID, but the path may give a name instead.
      const answer = await node.command({ kind: 'operators' });
      if (!answer?.ok) return answer;
      const { operators } = answer.value;
      const named = operators.filter(({ id, name }) => [id, name].includes(params.operator));
      const [only = { id: params.operator }] = named.length === 1 ? named : [];
      const { text, credential } = newToken(only.id);
      const command = { kind: 'change-operator', operator: only.id, credential, days } as const;
      return withToken(await node.command(command), text);
    },
  }),
  route({
    method: 'POST',
    path: '/admin/operators/{operator}/disable',
    minRole: 'administrator',
    description: 'Disable an operator permanently. Their credentials stop working on every node.',
    returns: DISABLED_OPERATOR,
    run: ({ node, params }) => node.command({ kind: 'disable-operator', ...params }),
  }),
  route({
    method: 'DELETE',
    path: '/admin/operators/{operator}',
    minRole: 'administrator',
    description: 'Delete an operator. The name can then be reused.',
    returns: OPERATOR,
    run: ({ node, params }) => node.command({ kind: 'delete-operator', ...params }),
  }),
];

function withToken(answer: Result | undefined, token: string): Result | undefined {
  return answer?.ok ? done({ ...answer.value, token }) : answer;
}

/** Validates a CA restriction. `*` yields an empty list, which means unrestricted. */
function knownCas(cas: readonly string[], known: readonly string[]): readonly string[] {
  // A script whose lookup found no CAs must not grant access to all of them.
  if (cas.length === 0)
    throw new BadRequest(
      '"cas" must not be empty',
      'list at least one CA, or send ["*"] for all CAs',
    );
  if (cas.includes('*')) return [];
  const unknown = cas.find((id) => !known.includes(id));
  if (unknown === undefined) return cas;
  throw new BadRequest(`unknown CA "${unknown}"`, `use one of: ${known.join(', ')}`);
}

/** Converts a hex fingerprint, as tools print it, to the base64url that records use. */
function fingerprintOf(text: string): string {
  if (text === '') return '';
  const digits = text.replace(/^sha256 fingerprint=/i, '').replaceAll(':', '');
  if (/^[0-9a-f]{64}$/i.test(digits)) return Buffer.from(digits, 'hex').toString('base64url');
  const fix = 'get it with: openssl x509 -in FILE -noout -fingerprint -sha256';
  throw new BadRequest('invalid SHA-256 certificate fingerprint', fix);
}
