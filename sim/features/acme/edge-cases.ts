// ACME's commands that every node must refuse or that are just within a limit.

import { ACME_LIMITS } from '../../../core/features/acme/limits.ts';
import { NOTICES_PAGE } from '../../../core/features/acme/notices.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { type EdgeCase, invalid } from '../operator.ts';
import { manualCommandOf } from './manual.ts';

const KEY = {
  kind: 'create-eab',
  kid: 'unused',
  secret: toBase64Url(new Uint8Array(32)),
  isShared: false,
} as const;
const NOTICES = { kind: 'note-notices', what: 'told', atMs: 1 } as const;
const NAME = { type: 'dns', value: 'appliance.example' } as const;

export const ACME_EDGE_CASES: readonly EdgeCase[] = [
  ...['a b', '..'].map((kid) => invalid({ ...KEY, kid }, 'invalid_request', 'key ID')),
  invalid({ ...KEY, secret: toBase64Url(new Uint8Array(31)) }, 'invalid_request', 'too short'),
  ...['10.0.0.5/8', '::ffff:10.0.0.0/120', 'a b'].map((grant) =>
    invalid({ ...KEY, grants: [grant] }, 'invalid_request', 'invalid grant'),
  ),
  invalid({ ...KEY, grants: hosts(ACME_LIMITS.grants + 1) }, 'invalid_request', 'at most'),
  invalid({ ...KEY, profile: 'unknown' }, 'invalid_request', 'unknown profile'),
  invalid({ ...KEY, profile: 'closed' }, 'invalid_request', 'does not allow'),
  invalid({ kind: 'deactivate', account: 'a/b' }, 'invalid_request'),
  invalid({ kind: 'revoke-eab', kid: 'a b' }, 'invalid_request'),
  invalid({ ...NOTICES, ids: hosts(NOTICES_PAGE + 1) }, 'invalid_request'),
  invalid({ ...NOTICES, ids: ['a b'] }, 'invalid_request'),
  (operator, node, pick) => {
    const kid = `spare-${pick}`;
    const key = { ...KEY, kid, grants: hosts(ACME_LIMITS.grants), profile: 'short' };
    const revocation = { kind: 'revoke-eab', kid } as const;
    operator.inTurn(node, [revocation, key, key, revocation, revocation]);
  },
  (operator, node) =>
    operator.inTurn(node, [
      { ...NOTICES, ids: Array(NOTICES_PAGE).fill('drill') },
      { kind: 'deactivate', account: 'nobody' },
    ]),
  preview({ identifiers: [] }, 'no identifiers'),
  preview({ identifiers: [{ ...NAME, value: 'Appliance.example' }] }, 'must be written as'),
  preview({ identifiers: [{ type: 'permanent-identifier', value: 'device' }] }, 'attestation'),
  preview({ identifiers: hosts(101).map((value) => ({ ...NAME, value })) }, 'at most 100'),
  preview({ ca: 'unknown' }, 'does not exist'),
  preview({ ca: 'default', cas: ['lab'] }, 'does not exist'),
  preview({ ca: 'retired' }, 'is retired'),
  preview({ cas: ['retired', 'lab'] }, 'appliance.example'),
  preview({ days: 0 }, 'maximum validity'),
];

function preview(changes: object, phrase: string): EdgeCase {
  return (operator, node, pick) => {
    const command = { ...manualCommandOf(operator.world, 0), ...changes };
    invalid({ ...command, kind: 'preview-manually' }, 'issuance_denied', phrase)(
      operator,
      node,
      pick,
    );
  };
}

function hosts(count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `h${at}.example`);
}
