// Commands about a CA's files and keys that every node must refuse, or that are just within a limit.

import { CHAIN_LABEL, MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { type EdgeCase, invalid } from '../operator.ts';

export const CA_EDGE_CASES: readonly EdgeCase[] = [
  invalid(
    { kind: 'add-ca-file', ca: 'default', pem: 'x'.repeat(MAX_CA_FILE_LENGTH + 1) },
    'too_large',
  ),
  invalid({ kind: 'hold-ca-key', ca: 'default', key: 'unknown' }, 'not_found'),
  (operator, node) =>
    operator.inTurn(node, [
      { kind: 'add-ca-file', ca: 'other', pem: 'x'.repeat(MAX_CA_FILE_LENGTH) },
      { kind: 'ca-files', ca: 'other' },
      { kind: 'ca-files', ca: 'default' },
      { kind: 'withdraw-from-ca', type: 'key', id: 'other/unknown' },
    ]),
  invalid(
    {
      kind: 'add-subordinate-ca',
      ca: 'default',
      subordinate: {
        parent: 'root',
        serial: 'large',
        key: 'large',
        subject: 'CN=large',
        notAfterMs: 0,
        pem: 'x'.repeat(MAX_CA_FILE_LENGTH + 1),
      },
    },
    'too_large',
  ),
  (operator, node, pick) => {
    const pem = `${CHAIN_LABEL} ${pick}`;
    const id = `other/${toBase64Url(operator.world.crypto.primitives.sha256(pem))}`;
    const withdrawal = { kind: 'withdraw-from-ca', type: 'file', id } as const;
    operator.inTurn(node, [
      { kind: 'add-ca-file', ca: 'other', pem },
      withdrawal,
      withdrawal,
      { kind: 'ca-files', ca: 'other' },
    ]);
  },
];
