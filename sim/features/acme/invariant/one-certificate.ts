// Checks that an order never has two certificates. The issue request for an order and CSR is the
// same on every node and at every time, each serial identifies one certificate, and clients see one
// serial per order.
// Detects: issuance that depends on the node or the time; two serials shown for one order.
// Two nodes may each accept a CSR in a partition. answers.ts checks that neither knew of the other.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { registerMember } from '../../../../core/crdt/fields.ts';
import type { RecordKey } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Json } from '../../../../core/lib/json.ts';
import { type Checker, type Finding, on } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { storedBy } from '../../../check/writes.ts';
import type { WorldView } from '../../../world/world.ts';
import { idOf } from '../client/exchange-metadata.ts';

const INVARIANT = 'one order, one certificate';

export function oneCertificate(): Checker {
  const requests = decidedOnce('csr');
  const certificates = decidedOnce('made');
  const serials = decidedOnce('certificate');
  const shown = new Map<string, Set<string>>();
  const hooks = on({
    step: ({ node, effects }, world) => {
      let finding: Finding | undefined;
      for (const effect of effects) {
        if (effect.kind !== 'issue') continue;
        world.judged();
        // Nodes may prove the same entry against different subtrees of the log.
        const { proof: _, order: id, csr, ...request } = effect.request;
        // A STAR renewal, whose ID has dots, uses the latest CA key that its node knows.
        const inputs = id.includes('.') ? csr + request.ca : csr;
        finding ??= requests(world, node, { kind: 'order', id }, request, inputs);
      }
      return finding;
    },
    durable: (seen, world) => {
      let finding: Finding | undefined;
      for (const record of storedBy(seen)) {
        // The note that a certificate was replaced can arrive before the certificate.
        if (record.kind !== 'certificate' || record.fields['made'] === undefined) continue;
        const { order, spkiHash, notBeforeMs, notAfterMs, identifiers } = certificateSpec(record);
        // An imported copy has lost its order.
        if (order === IMPORTED) continue;
        const content = { order, spkiHash, notBeforeMs, notAfterMs, identifiers };
        finding ??= certificates(world, seen.node, record, content);
      }
      return finding;
    },
    reply: ({ reply, node }, world) => {
      if (reply.kind !== 'response' || !['order', 'finalize'].includes(reply.response.route))
        return undefined;
      const { certificate, finalize } = bodyOf(reply.response);
      if (typeof certificate !== 'string') return undefined;
      const key = { kind: 'order', id: idOf(finalize) };
      const all = shown.getOrInsert(key.id, new Set()).add(idOf(certificate));
      const finding = serials(world, node, key, idOf(certificate));
      if (finding === undefined) return undefined;
      return world.excused('two-csrs', all.size <= countFinalizers(world, key))
        ? undefined
        : finding;
    },
  });
  return { name: 'one-certificate', skipsIdleSteps: true, ...hooks };
}

/** How many machines were the first to store one of this order's CSRs. */
function countFinalizers({ ledger }: WorldView, order: RecordKey): number {
  const firsts = new Map<unknown, number>();
  for (const { record, copies } of ledger.writesOf(order)) {
    const csr = registerMember(record, 'csr', 'csr');
    const [disk] = copies.keys();
    if (csr !== undefined && disk !== undefined && !firsts.has(csr)) firsts.set(csr, disk.node);
  }
  return new Set(firsts.values()).size;
}

/** Returns a check that all nodes derive the same value from this field of a record. */
function decidedOnce(field: string) {
  const firsts = new Map<string, { readonly value: unknown; readonly node: number }>();
  return (
    world: WorldView,
    node: number,
    key: RecordKey,
    value: unknown,
    inputs = '',
  ): Finding | undefined => {
    const first = firsts.get(key.id + inputs) ?? { value, node };
    firsts.set(key.id + inputs, first);
    if (sameJson(first.value as Json, value as Json) || mayRedo(world, node, key, field))
      return undefined;
    const end = `n${first.node} issued ${JSON.stringify(first.value)}, but n${node} ${JSON.stringify(value)}`;
    return { invariant: INVARIANT, nodes: [first.node, node], ...explainRecord(world, key, end) };
  };
}

/** Whether the write that first set a field may be gone, so that the node could decide it again. */
function mayRedo({ ledger }: WorldView, node: number, key: RecordKey, field: string): boolean {
  const first = ledger.writesOf(key).find(({ record }) => field in record.fields);
  return first?.isLost === true && ledger.mayLack(node, first.record);
}
