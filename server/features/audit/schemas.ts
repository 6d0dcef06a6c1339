// Response schemas for the audit log.

import type { AuditPlace } from '../../../core/features/audit/contract.ts';
import type { AuditPage } from '../../../core/features/audit/page.ts';
import {
  integer,
  list,
  map,
  nullable,
  object,
  optional,
  page,
  type Schema,
  text,
  texts,
} from '../../api/schema.ts';
import type { AuditLine } from './queries.ts';

const CHAIN = text('Chain name: a node ID, followed by `-clients` for ACME client events.');

const EVENT: Schema = {
  ...object('AuditEvent', 'An audit event. Its other fields depend on the event name.', {
    at: text('Time of the event (RFC 3339).'),
    event: text('Event name.'),
  }),
  additionalProperties: true,
};

export const AUDIT_ENTRY_PAGE: Schema = page(
  object<AuditLine>('AuditEntry', 'One line of the audit log.', {
    node: CHAIN,
    line: integer('Line number in the chain, starting at 1.'),
    event: EVENT,
  }),
);

const HEAD = object('AuditChainHead', 'The end of a hash chain.', {
  node: CHAIN,
  last: integer('Number of the last line.'),
});

export const AUDIT_CHAINS: Schema = object('AuditChains', 'All hash chains of the audit log.', {
  chains: list(HEAD, 'Up to two chains per node.'),
});

const POSITION = object<AuditPlace>('AuditPosition', 'A position in a hash chain.', {
  page: integer('A page at or before the line.'),
  line: integer('Line number.'),
});

const STORED_PAGE = object<AuditPage>('AuditChainPage', 'Consecutive lines, exactly as stored.', {
  page: integer('Page number, starting at 0.'),
  first: integer('Number of the first line on this page.'),
  before: text('Hash of the previous line. Empty at the start of the chain.'),
  end: text('Hash of the last line on this page.'),
  lines: texts('Events, each a JSON string.'),
  told: optional(map(POSITION, 'The last line delivered to each output, such as a file.')),
});

export const AUDIT_CHAIN: Schema = object('AuditChain', 'Part of a hash chain.', {
  pages: list(STORED_PAGE, 'Pages, oldest first.'),
  next: nullable(integer('Send as `page` to continue. Null at the end of the chain.')),
});
