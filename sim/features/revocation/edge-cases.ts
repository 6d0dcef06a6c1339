// Revocations, recalls and imports that every node must refuse, and sequences of them that random
// operators rarely send. results.ts judges those.

import { IMPORT_PAGE } from '../../../core/features/revocation/import.ts';
import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import type { Command } from '../../../core/modules.ts';
import { type EdgeCase, invalid } from '../operator.ts';

const UNKNOWN = 'ab'.repeat(16);
const RECALL = { kind: 'recall', recall: 'drill', serials: [], reason: 4 } as const;
const FOREIGN = { ca: 'foreign', serial: UNKNOWN, revocation: { atMs: 0, reason: 0 } };
const LONGEST_URL = 'https://ca.sim/'.padEnd(1000, 'x');

export const REVOCATION_EDGE_CASES: readonly EdgeCase[] = [
  invalid({ kind: 'revoke', serial: 'AB:CD' }, 'invalid_request', 'serial number'),
  invalid({ kind: 'revoke', serial: UNKNOWN, reason: 7 }, 'invalid_request', 'reason'),
  invalid({ ...RECALL, serials: Array(RECALL_PAGE + 1).fill(UNKNOWN) }, 'too_large'),
  invalid({ ...RECALL, recall: 'a drill' }, 'invalid_request', 'recall name'),
  invalid({ ...RECALL, reason: 8 }, 'invalid_request', 'reason'),
  ...['see the wiki', `${LONGEST_URL}x`].map((explanationUrl) =>
    invalid({ ...RECALL, explanationUrl }, 'invalid_request', 'URL'),
  ),
  invalid({ kind: 'import', items: Array(IMPORT_PAGE + 1).fill(FOREIGN) }, 'too_large'),
  (operator, node) =>
    operator.inTurn(node, [
      { ...RECALL, serials: Array(RECALL_PAGE).fill(UNKNOWN) },
      { kind: 'import', items: Array(IMPORT_PAGE).fill(FOREIGN) },
    ]),
  withCertificate((serial) => {
    const serials = [serial];
    const recall = { ...RECALL, serials, explanationUrl: LONGEST_URL };
    const end = { kind: 'end-recall', recall: RECALL.recall, serials } as const;
    const replaced = { kind: 'note-replaced', serials } as const;
    return [recall, recall, replaced, replaced, { ...end, isWhole: true }, recall, end];
  }),
  withCertificate((serial) => [
    { kind: 'revoke', serial, cas: ['foreign'] },
    { kind: 'revoke', serial, cas: ['default'], reason: 4 },
    { kind: 'revoke', serial, reason: 5 },
    { kind: 'revoke', serial, reason: 1 },
    { kind: 'revoke', serial, reason: 1 },
  ]),
];

/** Sends commands about one of the node's valid certificates, if it has any. */
function withCertificate(commandsOf: (serial: string) => readonly Command[]): EdgeCase {
  return (operator, node, pick) => {
    const { disk } = operator.world.nodes[node]!;
    const valid = disk.select({ kind: 'certificate', state: 'valid', limit: 100 });
    if (valid.length > 0) operator.inTurn(node, commandsOf(valid[pick % valid.length]!.id));
  };
}
