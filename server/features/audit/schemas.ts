// Response schemas for the audit log.

import type { AuditPosition } from '../../../core/features/audit/contract.ts';
import type { AuditPage } from '../../../core/features/audit/page.ts';
import * as s from '../../api/schema.ts';
import type { AuditLine } from './queries.ts';

const CHAIN = s.text('Chain name: a node ID, followed by `-clients` for ACME client events.');

const EVENT: s.Schema = {
  ...s.object('AuditEvent', 'An audit event. Its other fields depend on the event name.', {
    at: s.text('Time of the event (RFC 3339).'),
    event: s.text('Event name.'),
  }),
  additionalProperties: true,
};

export const AUDIT_ENTRY_PAGE = s.page(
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

export const AUDIT_CHAINS = s.object('AuditChains', 'All hash chains of the audit log.', {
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

export const AUDIT_CHAIN = s.object('AuditChain', 'Part of a hash chain.', {
  pages: s.list(STORED_PAGE, 'Pages, oldest first.'),
  oldest: s.integer('Pages before this one may have been overwritten. Later ones must exist.'),
  next: s.nullable(s.integer('Send as `page` to continue. Null at the end of the chain.')),
});
