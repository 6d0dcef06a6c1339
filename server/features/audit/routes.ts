// Admin routes for the audit log. Invariant: they are read-only. Never here: writing to the audit
// log (server/features/audit/audit-log.ts).

import { done } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import { found, PAGING, parsePaging, parseTimeParameter } from '../../api/search.ts';
import { AUDIT_FILTERS } from './parameters.ts';
import { auditChain, findAudit, findHeadless, loadHeads } from './queries.ts';
import { AUDIT_CHAIN, AUDIT_CHAINS, AUDIT_ENTRY_PAGE } from './schemas.ts';

declare module '../../api/route.ts' {
  interface RouteLists {
    audit: typeof AUDIT_ROUTES;
  }
}

export const AUDIT_ROUTES = [
  route({
    method: 'GET',
    path: '/admin/audit',
    minRole: 'auditor',
    description: 'Search the audit logs of all nodes, newest first.',
    returns: AUDIT_ENTRY_PAGE,
    query: {
      text: {
        type: 'texts',
        max: 10,
        optional: true,
        example: ['jane', 'revoked'],
        doc: 'Search terms, such as a name, serial number or event. An entry must contain all of them.',
      },
      ...AUDIT_FILTERS,
      ...PAGING,
    },
    run: async ({ query: { text = [], since, until, ...rest }, server }) => {
      const sinceMs = parseTimeParameter('since', since);
      const untilMs = parseTimeParameter('until', until);
      const search = { ...rest, words: text, sinceMs, untilMs, ...parsePaging(rest) };
      return found(findAudit(server.reader, search, server.certificateNames));
    },
  }),
  route({
    method: 'GET',
    path: '/admin/audit/chains',
    minRole: 'auditor',
    description: 'List the hash chains of the audit log, with the last line number of each.',
    returns: AUDIT_CHAINS,
    run: async ({ server }) => {
      const heads = await loadHeads(server.reader);
      return done({
        chains: heads.map(({ node, page: { first, lines } }) => {
          return { node, last: first + lines.length - 1 };
        }),
        headless: await findHeadless(server.reader, heads),
      });
    },
  }),
  route({
    method: 'GET',
    path: '/admin/audit/chains/{node}',
    minRole: 'auditor',
    description: 'Get the stored pages of an audit log chain, to verify its hashes.',
    returns: AUDIT_CHAIN,
    query: {
      page: {
        type: 'integer',
        min: 0,
        optional: true,
        example: 0,
        doc: 'First page to return: the `next` value of the previous response (default: 0).',
      },
    },
    run: ({ server, params, query: { page = 0 } }) => {
      return found(
        auditChain(server.reader, params.node, page),
        'no audit log found for this node',
      );
    },
  }),
];
