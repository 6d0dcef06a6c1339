// Response schemas for findings.

import * as s from '../../api/schema.ts';
import { SEVERITIES } from '../../health/check.ts';

export type ShownFinding = s.Infer<typeof FINDING>;
export type FindingList = s.Infer<typeof FINDINGS>;

const FINDING = s.object('Finding', 'Something that needs attention.', {
  code: s.text('Stable name of the problem. The troubleshooting page lists them.'),
  severity: s.choice(SEVERITIES, 'An error affects clients or a guarantee now; a warning will.'),
  subject: s.nullable(s.text('The CA, node, operator or setting that it concerns.')),
  message: s.text('The problem, in one sentence.'),
  details: s.texts('Further lines. They can contain text that clients chose.'),
  detailsTotal: s.optional(
    s.object('DetailsTotal', 'How many items there are, if `details` lists only the first.', {
      count: s.integer('Number of items.'),
      isCapped: s.flag('True if there may be more.'),
    }),
  ),
  fix: s.text('The next step.'),
  command: s.nullable(s.text('The command for that step.')),
  page: s.nullable(s.text('Path of the web console page that shows more.')),
  asOfMs: s.nullable(s.time('When it was last checked, if not for this request')),
});

export const FINDINGS = s.object('Findings', 'What is wrong, as seen from this node.', {
  findings: s.list(FINDING, 'Those that the caller may see, the most severe first.'),
  asOfMs: s.nullable(s.time('When the slowest check last ran, if it could not for this request')),
  unfinishedChecks: s.integer('Checks that are running, and have no result yet.'),
  lastBackupMs: s.optional(
    s.nullable(s.time('When any node was last backed up, if that is known')),
  ),
});
