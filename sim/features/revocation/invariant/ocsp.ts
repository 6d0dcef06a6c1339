// Checks the certificate status that an OCSP response would sign: it is at least what the node had
// stored when the request arrived, and at most what some node has written.
// Detects: `good` for a revoked or unissued certificate, or for one of a compromised issuer;
// `revoked` or `unknown` for a valid one.
// Misses: the time and reason of a revocation, and one that has not reached the node yet.

import { storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { perWrite } from '../../../check/writes.ts';
import { configuredId } from '../../acme/configured-id.ts';

const INVARIANT = 'OCSP reports the status that a certificate has';
const TARGET = /^\/ca\/([^/]+)\/status\/(\w+)$/;
/** In the order in which a certificate passes through them. */
const STATUSES = ['unknown', 'good', 'revoked'];

interface Lookup {
  readonly ca: string;
  readonly serial: string;
  /** The rank that the node had stored when the request arrived. */
  readonly stored: number;
}

export function ocsp(): Checker {
  /** By serial number, or by CA and serial number, the highest rank that any node has written. */
  const written = new Map<string, number>();
  const lookups = new WeakMap<object, Lookup>();
  const hooks = perWrite((node, world) => {
    let { disk, policy } = world.nodes[node]!;
    const isCompromised = (ca: string) => {
      return policy.issuers?.some(({ id, compromise }) => id === ca && compromise !== undefined);
    };
    return {
      step: ({ input }) => {
        if (input.kind === 'configure') policy = input.policy;
        if (input.kind !== 'request') return;
        const [, ca, digits] = TARGET.exec(input.web.target) ?? [];
        const serial = digits?.toLowerCase();
        if (serial === undefined || !policy.cas.some(({ id }) => id === ca)) return;
        const imported = disk.get('revoked-serial', serial);
        const isListed = imported && revokingCas(imported).includes(configuredId(ca!));
        const stored = rank(isListed ? imported : disk.get('certificate', serial));
        lookups.set(input, { ca: ca!, serial, stored });
      },
      write: ({ records }) => {
        for (const record of records) {
          const { kind, id } = record;
          if (kind === 'certificate') written.set(id, Math.max(rank(record), written.get(id) ?? 0));
          for (const ca of kind === 'revoked-serial' ? revokingCas(record) : [])
            written.set(`${ca} ${id}`, rank(record));
        }
      },
      reply: ({ input, response }) => {
        if (!lookups.has(input) || response.status === 503) return undefined;
        const { ca, serial, stored } = lookups.get(input)!;
        world.judged();
        const status = response.status === 404 ? 'unknown' : String(bodyOf(response)['status']);
        const highest = written.get(`${configuredId(ca)} ${serial}`) ?? written.get(serial) ?? 0;
        const own = STATUSES.slice(stored, Math.max(stored, highest) + 1);
        const right = own.map((each) => (each === 'good' && isCompromised(ca) ? 'revoked' : each));
        if (right.includes(status)) return undefined;
        const [issued] = world.ledger.writesOf({ kind: 'certificate', id: serial });
        const mayBePruned = stored === 1 && world.ledger.wasPruned(issued!.record);
        if (world.excused('pruned', mayBePruned && status === 'unknown')) return undefined;
        const what = `reports ${serial} as ${status}, but it is ${right.join(' or ')}`;
        return recordFinding(world, INVARIANT, node, serial, what);
      },
    };
  });
  return { name: 'ocsp', assumesHonestPeers: true, ...hooks };
}

/** A revocation by serial number does not concern the certificates of another CA. */
function revokingCas({ fields }: StoredRecord): readonly string[] {
  const entries = (fields['entries'] ?? []) as readonly string[];
  return entries.map((entry) => configuredId(entry.split(' ')[0]!));
}

/** The index of a certificate's status in STATUSES. */
function rank(certificate: StoredRecord | undefined): number {
  if (certificate?.kind === 'revoked-serial') return 2;
  if (certificate?.fields['made'] === undefined) return 0;
  return storedStatus(certificate, 'status') === 'revoked' ? 2 : 1;
}
