// Admin routes for the audit log. Invariant: they are read-only. Never here: writing to the audit
// log (server/features/audit/audit-log.ts).

import type { AuditPosition } from '../../../core/features/audit/contract.ts';
import type { AuditPage } from '../../../core/features/audit/page.ts';
import { done } from '../../../core/runtime/result.ts';
import { route } from '../../api/route.ts';
import * as s from '../../api/schema.ts';
import { found, PAGING, parsePaging, parseTimeParameter } from '../../api/search.ts';
import { AUDIT_FILTERS } from './parameters.ts';
import { type AuditLine, auditChain, findAudit, findHeadless, loadHeads } from './queries.ts';

const CHAIN = s.text('Chain name: a node ID, followed by `-clients` for ACME client events.');

const EVENT: s.Schema = {
  ...s.object('AuditEvent', 'An audit event. Its other fields depend on the event name.', {
    at: s.text('Time of the event (RFC 3339).'),
    event: s.text('Event name.'),
  }),
  additionalProperties: true,
};

const AUDIT_ENTRY_PAGE = s.page(
  s.object<AuditLine>('AuditEntry', 'One line of the audit log.', {
    node: CHAIN,
    line: s.integer('Line number in the chain, starting at 1.'),
    event: EVENT,
  }),
);

const HEAD = s.object('AuditChainHead', 'The end of a hash chain.', {
  node: CHAIN,
  last: s.integer('Number of the last line.'),
});

const AUDIT_CHAINS = s.object('AuditChains', 'All hash chains of the audit log.', {
  chains: s.list(HEAD, 'Up to two chains per node, and their forks.'),
  headless: s.texts('Damaged chains: they have pages, but the last one is missing.'),
});

const POSITION = s.object<AuditPosition>('AuditPosition', 'A position in a hash chain.', {
  page: s.integer('A page at or before the line.'),
  line: s.integer('Line number.'),
});

const STORED_PAGE = s.object<AuditPage>('AuditChainPage', 'Consecutive lines, exactly as stored.', {
  page: s.integer('Page number, starting at 0.'),
  first: s.integer('Number of the first line on this page.'),
  before: s.text('Hash of the previous line. Empty at the start of the chain.'),
  end: s.text('Hash of the last line on this page.'),
  lines: s.texts('Events, each a JSON string.'),
  told: s.optional(s.map(POSITION, 'The last line delivered to each output, such as a file.')),
});

const AUDIT_CHAIN = s.object('AuditChain', 'Part of a hash chain.', {
  pages: s.list(STORED_PAGE, 'Pages, oldest first.'),
  oldest: s.integer('Pages before this one may have been overwritten. Later ones must exist.'),
  next: s.nullable(s.integer('Send as `page` to continue. Null at the end of the chain.')),
});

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
