// Admin routes for ACME accounts and EAB keys. Invariant: the core validates each command, and an
// EAB key's secret is returned only when the key is created.

import { randomBytes } from 'node:crypto';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import { toId } from '../../../../core/lib/id.ts';
import { done } from '../../../../core/runtime/result.ts';
import { PAGE_ITEMS } from '../../../api/find.ts';
import { type Route, route } from '../../../api/route.ts';
import { found, PAGING, pagingIn } from '../../../api/search.ts';
import { findAccounts, showAccount } from '../queries/accounts.ts';
import { findBindings } from '../queries/eab-keys.ts';
import { ACCOUNT_STATES } from '../queries/states.ts';
import { refuseEabPolicy } from './eab-access.ts';
import {
  ACCOUNT_DETAILS,
  ACCOUNT_PAGE,
  DEACTIVATED_ACCOUNT,
  EAB_KEY_PAGE,
  NEW_EAB_KEY,
  REVOKED_EAB_KEY,
} from './schemas/accounts.ts';

const SECRET_BYTES = 32;

export const ACCOUNT_ROUTES: readonly Route[] = [
  route({
    method: 'GET',
    path: '/admin/accounts',
    minRole: 'auditor',
    description: 'Search ACME accounts, newest first.',
    returns: ACCOUNT_PAGE,
    query: {
      contact: {
        type: 'text',
        optional: true,
        example: 'ops@example.com',
        doc: 'Filter by contact. Matches a substring, or the whole value if it contains the wildcard `*`.',
      },
      key: {
        type: 'text',
        optional: true,
        example: 'thumbprint',
        doc: 'Filter by account key thumbprint (RFC 7638, base64url).',
      },
      state: {
        type: 'text',
        optional: true,
        choices: ACCOUNT_STATES,
        example: 'valid',
        doc: 'Filter by state.',
      },
      ...PAGING,
    },
    run: async ({ query, server }) => {
      const search = { ...query, ...pagingIn(query) };
      return found(findAccounts(server.reader, search, Date.now()));
    },
  }),
  route({
    method: 'GET',
    path: '/admin/accounts/{account}',
    minRole: 'auditor',
    description: 'Get an ACME account.',
    returns: ACCOUNT_DETAILS,
    run: async ({ params, server }) => {
      const look = showAccount(server.reader, params.account, Date.now());
      return found(look, 'account not found');
    },
  }),
  route({
    method: 'POST',
    path: '/admin/accounts/{account}/deactivate',
    minRole: 'administrator',
    description: 'Deactivate an account permanently. Its certificates stay valid.',
    returns: DEACTIVATED_ACCOUNT,
    run: ({ node, params }) => node.command({ kind: 'deactivate', account: params.account }),
  }),
  route({
    method: 'GET',
    path: '/admin/eab',
    minRole: 'auditor',
    description: 'List EAB keys by key ID. HMAC keys are not included.',
    returns: EAB_KEY_PAGE,
    query: {
      kid: {
        type: 'text',
        optional: true,
        example: 'client-1',
        doc: 'Filter by key ID. Matches a substring, or the whole value if it contains the wildcard `*`.',
      },
      ...PAGING,
    },
    run: async ({ query, server }) => {
      return found(findBindings(server.reader, { limit: PAGE_ITEMS, ...query }, server.config()));
    },
  }),
  route({
    method: 'POST',
    path: '/admin/eab',
    minRole: 'ca_ra',
    description: 'Create an EAB key that works on every node. The HMAC key is returned only once.',
    returns: NEW_EAB_KEY,
    body: {
      kid: {
        type: 'text',
        optional: true,
        example: 'client-1',
        doc: 'Key ID (default: random).',
      },
      shared: {
        type: 'flag',
        optional: true,
        example: false,
        doc: 'Allow any number of accounts to register with this key (default: one account).',
      },
      grants: {
        type: 'texts',
        max: ACME_LIMITS.grants,
        optional: true,
        example: ['*.lab.example.com'],
        doc: 'Names that its accounts get without a challenge until the key is revoked: exact names, `*.domain` for everything below a domain, IP addresses and networks.',
      },
      profile: {
        type: 'text',
        optional: true,
        example: 'shortlived',
        doc: 'Profile to impose on all orders of its accounts. Only an administrator can override the one in `[policy]`.',
      },
    },
    run: async ({ node, body, who, server }) => {
      const refused = refuseEabPolicy(who, body, server.config().policy.profile);
      if (refused !== undefined) return refused;
      const { kid = toId(randomBytes(9)), shared: isShared = false, grants, profile } = body;
      const secret = toId(randomBytes(SECRET_BYTES));
      const key = { kid, secret, isShared, grants, profile };
      const answer = await node.command({ kind: 'create-eab', ...key });
      return answer?.ok ? done({ ...answer.value, secret }) : answer;
    },
  }),
  route({
    method: 'POST',
    path: '/admin/eab/{kid}/revoke',
    minRole: 'ca_operations',
    description:
      'Revoke an EAB key permanently. Accounts already created with it keep working, but lose its grants.',
    returns: REVOKED_EAB_KEY,
    run: ({ node, params }) => node.command({ kind: 'revoke-eab', kid: params.kid }),
  }),
];
