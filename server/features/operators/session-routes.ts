// Admin routes for the caller's own session. Invariant: the only token ever returned is the first
// administrator's, once. Never here: verifying tokens (server/features/operators/authentication.ts).

import { done } from '../../../core/runtime/result.ts';
import { type Route, route } from '../../api/route.ts';
import { BadRequest, optionalText } from '../../api/shape.ts';
import { CALLER, LOGIN, LOGOUT } from './schemas.ts';

export const SESSION_ROUTES: readonly Route[] = [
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
];
