// Checks that an order never has two certificates. The issue request for an order and CSR is the
// same on every node and at every time, each serial identifies one certificate, and clients see one
// serial per order.
// Detects: issuance that depends on the node or the time; two serials shown for one order.
// No simulated client finalizes an order with two valid CSRs, which can yield two in a partition.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { Record, RecordKey } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { IssueRequest } from '../../../../core/features/ca/issuance.ts';
import type { Json } from '../../../../core/lib/json.ts';
import type { Checker, Finding } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import type { WorldView } from '../../../world/world.ts';
import { idOf } from '../client/exchange-metadata.ts';

const INVARIANT = 'one order, one certificate';

interface Seen {
  /** By order and CSR: the issue request, and the node that made it. */
  readonly requests: Map<string, { readonly request: IssueRequest; readonly node: number }>;
  /** Certificates by serial. */
  readonly certificates: Map<string, { readonly record: Record; readonly node: number }>;
  /** By order: the serial that clients were shown. */
  readonly shownSerials: Map<string, { readonly serial: string; readonly node: number }>;
}

export function oneCertificate(): Checker {
  const seen: Seen = {
    requests: new Map(),
    certificates: new Map(),
    shownSerials: new Map(),
  };
  return {
    name: 'one-certificate',
    watches: ['step', 'durable', 'reply'],
    observe: (observation, world) => {
      switch (observation.kind) {
        case 'step':
          for (const effect of observation.effects) {
            if (effect.kind !== 'issue') continue;
            const finding = onIssueRequest(seen, world, observation.node, effect.request);
            if (finding !== undefined) return finding;
          }
          return undefined;
        case 'durable':
          for (const { records } of observation.changes) {
            for (const record of records) {
              // The note that a certificate was replaced can arrive before the certificate.
              if (record.kind !== 'certificate' || record.fields['made'] === undefined) continue;
              const finding = makes(seen, world, observation.node, record);
              if (finding !== undefined) return finding;
            }
          }
          return undefined;
        case 'reply': {
          const { reply, node } = observation;
          if (reply.kind !== 'response' || reply.response.status >= 300) return undefined;
          const { route } = reply.response;
          if (route !== 'order' && route !== 'finalize') return undefined;
          return onResponse(seen, world, node, bodyOf(reply.response));
        }
        default:
          return undefined;
      }
    },
  };
}

function onIssueRequest(
  { requests }: Seen,
  world: WorldView,
  node: number,
  request: IssueRequest,
): Finding | undefined {
  const { order, csr } = request;
  world.judged();
  const key = `${order} ${csr}`;
  const before = requests.get(key);
  if (before === undefined) requests.set(key, { request, node });
  if (before === undefined || sameJson(plain(before.request), plain(request))) return undefined;
  if (mayRedo(world, node, { kind: 'order', id: order }, 'csr')) return undefined;
  const end =
    `n${before.node} issued it for ${periodOf(before.request)}, ` +
    `n${node} for ${periodOf(request)}`;
  return {
    invariant: INVARIANT,
    nodes: [before.node, node],
    ...explainRecord(world, { kind: 'order', id: order }, end),
  };
}

function makes(
  { certificates }: Seen,
  world: WorldView,
  node: number,
  record: Record,
): Finding | undefined {
  const before = certificates.get(record.id);
  if (before === undefined) certificates.set(record.id, { record, node });
  if (before === undefined || before.record.fields['made'] === record.fields['made']) {
    return undefined;
  }
  const [a, b] = [certificateSpec(before.record), certificateSpec(record)];
  const isSame =
    a.order === b.order &&
    a.spkiHash === b.spkiHash &&
    a.notBeforeMs === b.notBeforeMs &&
    a.notAfterMs === b.notAfterMs &&
    sameJson(a.identifiers as unknown as Json, b.identifiers as unknown as Json);
  if (isSame || mayRedo(world, node, record, 'made')) return undefined;
  const end = `serial ${record.id} names one certificate on n${before.node}, another on n${node}`;
  return {
    invariant: INVARIANT,
    nodes: [before.node, node],
    ...explainRecord(world, record, end),
  };
}

function onResponse(
  { shownSerials }: Seen,
  world: WorldView,
  node: number,
  body: ReturnType<typeof bodyOf>,
): Finding | undefined {
  if (typeof body['certificate'] !== 'string') return undefined;
  const serial = idOf(body['certificate']);
  const order = idOf(body['finalize']);
  const before = shownSerials.get(order);
  if (before === undefined) shownSerials.set(order, { serial, node });
  if (before === undefined || before.serial === serial) return undefined;
  if (mayRedo(world, node, { kind: 'order', id: order }, 'certificate')) return undefined;
  const end = `n${before.node} showed certificate ${before.serial}, n${node} shows ${serial}`;
  return {
    invariant: INVARIANT,
    nodes: [before.node, node],
    ...explainRecord(world, { kind: 'order', id: order }, end),
  };
}

/** Whether the write that first set a field may be gone, so that the node could decide it again. */
function mayRedo({ ledger }: WorldView, node: number, key: RecordKey, field: string): boolean {
  const first = ledger.writesOf(key).find(({ record }) => field in record.fields);
  return first?.isLost === true && ledger.mayLack(node, first.record);
}

/** Omits the proof: nodes may prove the same entry against different subtrees of the log. */
function plain({ proof: _, ...request }: IssueRequest): Json {
  return request as unknown as Json;
}

function periodOf({ notBeforeMs, notAfterMs, ca }: IssueRequest): string {
  return `CA ${ca}, from ${notBeforeMs} to ${notAfterMs ?? 'the end of the profile'}`;
}
