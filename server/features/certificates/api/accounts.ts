// Admin routes for ACME accounts and EAB keys. Invariant: the core validates each command, and an
// EAB key's secret is returned only when the key is created.

import { randomBytes } from 'node:crypto';
import { toId } from '../../../../core/lib/id.ts';
import { done } from '../../../../core/runtime/result.ts';
import { PAGE_ITEMS } from '../../../api/find.ts';
import { route } from '../../../api/route.ts';
import { found, optionalDetail, PAGING, parsePaging } from '../../../api/search.ts';
import { optionalText } from '../../../api/shape.ts';
import { certbotLines } from '../../acme/welcome/client-commands.ts';
import { NAME } from '../../acme/welcome/clients.ts';
import { findAccounts, showAccount } from '../queries/accounts.ts';
import { addressFilter } from '../queries/clients.ts';
import { findEnrolled, hasDevices } from '../queries/devices.ts';
import { findBindings } from '../queries/eab-keys.ts';
import { refuseEabPolicy } from './eab-access.ts';
import { ACCOUNT_QUERY, EAB_KEY_BODY } from './parameters.ts';
import {
  ACCOUNT_DETAILS,
  ACCOUNT_PAGE,
  DEACTIVATED_ACCOUNT,
  EAB_KEY_PAGE,
  NEW_EAB_KEY,
  REVOKED_EAB_KEY,
} from './schemas/accounts.ts';

const SECRET_BYTES = 32;

export const ACCOUNT_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/accounts',
    minRole: 'auditor',
    description: 'Search ACME accounts, newest first.',
    returns: ACCOUNT_PAGE,
    query: { ...ACCOUNT_QUERY, ...PAGING },
    run: async ({ query, server }) => {
      const search = { ...query, ...addressFilter(query), ...parsePaging(query) };
      return found(findAccounts(server.reader, search, Date.now()));
    },
  }),
  route({
    method: 'GET',
    path: '/admin/accounts/{account}',
    minRole: 'auditor',
    description: 'Get an ACME account.',
    returns: ACCOUNT_DETAILS,
    run: async ({ params: { account }, server: { reader, config } }) => {
      const lookup = showAccount(reader, account, Date.now()).then(async (shown) => {
        return shown && { ...shown, ...(await findEnrolled(reader, config(), account)) };
      });
      return found(lookup, 'account not found');
    },
  }),
  route({
    method: 'POST',
    path: '/admin/accounts/{account}/deactivate',
    minRole: 'administrator',
    description: 'Deactivate an account permanently. Its certificates stay valid.',
    returns: DEACTIVATED_ACCOUNT,
    run: async ({ node, params: { account }, server }) => {
      const result = await node.command({ kind: 'deactivate', account });
      if (!result?.ok) return result;
      const enrolled = await optionalDetail(findEnrolled(server.reader, server.config(), account));
      return done({ ...result.value, ...enrolled });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/eab',
    minRole: 'auditor',
    description: 'List EAB keys by key ID. HMAC keys are not included.',
    returns: EAB_KEY_PAGE,
    query: {
      kid: optionalText(
        'client-1',
        'Filter by key ID. Matches a substring, or the whole value if it contains the wildcard `*`.',
      ),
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
    body: EAB_KEY_BODY,
    run: async ({ node, body, caller, server }) => {
      const refused = refuseEabPolicy(caller, body, server.config());
      if (refused !== undefined) return refused;
      const { kid = toId(randomBytes(9)), shared: isShared = false, grants, profile } = body;
      const secret = toId(randomBytes(SECRET_BYTES));
      const key = { kid, secret, isShared, grants, profile };
      const answer = await node.command({ kind: 'create-eab', ...key });
      if (!answer?.ok) return answer;
      const lines = certbotLines(server.config(), { name: NAME, isRoot: false, eabKey: key });
      return done({ ...answer.value, secret, certbotCommand: lines.join('\n') });
    },
  }),
  route({
    method: 'POST',
    path: '/admin/eab/{kid}/revoke',
    minRole: 'ca_operations',
    description:
      'Revoke an EAB key permanently. Its accounts keep working, but lose its grants, so EST devices cannot renew.',
    returns: REVOKED_EAB_KEY,
    run: async ({ node, params: { kid }, server }) => {
      const result = await node.command({ kind: 'revoke-eab', kid });
      if (!result?.ok || !(await optionalDetail(hasDevices(server.reader, kid)))) return result;
      return done({ ...result.value, hasDevices: true });
    },
  }),
];
