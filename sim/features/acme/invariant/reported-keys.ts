// Checks that a node never certifies a key once it knows that the key was reported compromised,
// even if issuance was requested before the report.

import type { Record } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { originOf, recordFinding, recordText } from '../../../check/explanation.ts';
import { isExempt } from '../../../world/release.ts';
import type { WorldView } from '../../../world/world.ts';

/** The ids that one process knows. */
interface AtNode {
  readonly reported: Set<string>;
  readonly certificates: Set<string>;
}

export function reportedKeys(): Checker {
  return {
    name: 'reported-keys',
    ...perProcess(({ disk }) => {
      const known: AtNode = { reported: new Set(), certificates: new Set() };
      for (const record of disk.records()) note(known, record);
      return known;
    }, judge),
  };
}

function judge(
  known: AtNode,
  { node, effects }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const own = originOf(world.nodes[node]!.disk);
  let finding: Finding | undefined;
  for (const record of effects.flatMap((effect) =>
    effect.kind === 'persist' ? effect.records : [],
  )) {
    const isNew =
      isIssuedCertificate(record) &&
      !known.certificates.has(record.id) &&
      record.dot.origin === own;
    if (isNew && known.reported.size > 0) world.judged();
    const isReported = isNew && known.reported.has(certificateSpec(record).spkiHash);
    if (
      isReported &&
      !world.excused('earlier-release', isExempt(world.nodes[node]!, 'reported-keys'))
    ) {
      const what = `makes ${recordText(record)} for a key that was reported`;
      finding ??= recordFinding(
        world,
        'a reported key is certified never again',
        node,
        record,
        what,
      );
    }
    note(known, record);
  }
  return finding;
}

function note({ reported, certificates }: AtNode, record: Record): void {
  if (record.kind === 'compromised-key') reported.add(record.id);
  if (isIssuedCertificate(record)) certificates.add(record.id);
}

/** The note that a certificate was replaced can arrive before the certificate. */
function isIssuedCertificate({ kind, fields }: Record): boolean {
  return kind === 'certificate' && fields['made'] !== undefined;
}
