// Checks the certificate status that an OCSP response would sign: it is at least what the node had
// stored when the request arrived, and at most what some node has written.
// Detects: `good` for a revoked or unissued certificate; `revoked` or `unknown` for a valid one.
// Misses: the time and reason of a revocation, and one that has not reached the node yet.

import { storedStatus } from '../../../../core/crdt/fields.ts';
import type { Record } from '../../../../core/crdt/record.ts';
import { type Checker, perProcess } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';

const INVARIANT = 'OCSP reports the status that a certificate has';
const TARGET = /^\/ca\/([^/]+)\/status\/(\w+)$/;
/** In the order in which a certificate passes through them. */
const STATUSES = ['unknown', 'good', 'revoked'];

export function ocsp(): Checker {
  /** By serial number, the highest rank that any node has written. */
  const written = new Map<string, number>();
  return {
    name: 'ocsp',
    assumesHonestPeers: true,
    ...perProcess(
      () => new Map<number, { readonly serial: string; readonly stored: number }>(),
      (open, { node, input, effects }, world) => {
        if (input.kind === 'request') {
          const { disk, policy } = world.nodes[node]!;
          const [, ca, serial] = TARGET.exec(input.web.target) ?? [];
          if (serial !== undefined && policy.cas.some(({ id }) => id === ca))
            open.set(input.request, { serial, stored: rank(disk.get('certificate', serial)) });
        }
        for (const effect of effects) {
          for (const record of effect.kind === 'persist' ? effect.records : []) {
            if (record.kind !== 'certificate') continue;
            written.set(record.id, Math.max(rank(record), written.get(record.id) ?? 0));
          }
          if (effect.kind !== 'respond' || !open.has(effect.request)) continue;
          const { serial, stored } = open.get(effect.request)!;
          open.delete(effect.request);
          const { response } = effect;
          if (response.status === 503) continue;
          world.judged();
          const status = response.status === 404 ? 'unknown' : String(bodyOf(response)['status']);
          const right = STATUSES.slice(stored, Math.max(stored, written.get(serial) ?? 0) + 1);
          if (right.includes(status)) continue;
          const end = `n${node} reports ${serial} as ${status}, but it is ${right.join(' or ')}`;
          return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, serial, end) };
        }
        return undefined;
      },
    ),
  };
}

/** The index of a certificate's status in STATUSES. */
function rank(certificate: Record | undefined): number {
  if (certificate?.fields['made'] === undefined) return 0;
  return storedStatus(certificate, 'status') === 'revoked' ? 2 : 1;
}
