// Checks that a node never certifies a key once it knows that the key was reported compromised,
// even if issuance was requested before the report.

import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { Checker } from '../../../check/checker.ts';
import { originOf, recordFinding, recordText } from '../../../check/explanation.ts';
import { perWrite } from '../../../check/writes.ts';

const INVARIANT = 'a compromised key is never certified again';

export function reportedKeys(): Checker {
  const hooks = perWrite((node, world) => ({
    write: ({ records }, held) => {
      for (const record of records) {
        // The note that a certificate was replaced can arrive before the certificate.
        if (record.kind !== 'certificate' || !record.fields['made'] || held(record)?.fields['made'])
          continue;
        if (record.dot.origin !== originOf(world.nodes[node]!.disk)) continue;
        if (certificateSpec(record).account === IMPORTED) continue;
        world.judged();
        if (!held({ kind: 'compromised-key', id: certificateSpec(record).spkiHash })) continue;
        const what = `issues ${recordText(record)} for a key that was reported`;
        return recordFinding(world, INVARIANT, node, record, what);
      }
      return undefined;
    },
  }));
  return { name: 'reported-keys', ...hooks };
}
