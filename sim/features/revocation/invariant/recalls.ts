// Checks that the recall job revokes exactly the certificates that are due, finishes ended recalls,
// and counts a certificate as replaced only if it has a successor of its own.
// After one node's clock has jumped far ahead, true time decides what is due.
// Misses: a replacement that is overlooked, unless the client named the old certificate.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE, NOTICE } from '../../../../core/features/acme/records/kinds.ts';
import { replacedMsOf } from '../../../../core/features/acme/records/recall.ts';
import { certificateSpec, issuedMsOf } from '../../../../core/features/acme/records/records.ts';
import type { Checker } from '../../../check/checker.ts';
import { readField } from '../../../check/read-field.ts';
import { recallOf } from '../../acme/model/status.ts';
import { type Call, commandChecker, type Wrong } from '../../operators/command-checker.ts';
import { isUnrevoked } from '../model.ts';

type Advance = Call<'advance-recalls'>;

const GRACE_MS = 3_600_000;
const INVARIANT = 'a recall revokes a certificate when it is due, and not before';

export function recalls(): Checker {
  /** Every version of a certificate on any node: the job may have read an older one. */
  const versions = new Set<StoredRecord>();
  return commandChecker(
    { name: 'recalls', invariant: INVARIANT, kinds: ['advance-recalls'] },
    (call) => {
      if (call.status === 409 && !call.world.excused('clock-doubt', !call.clocks.areAllCorrect))
        return [`certificate/${call.command.serials[0]}`, 'it waits, but all clocks are correct'];
      if (call.status !== 200) return undefined;
      for (const serial of call.command.serials) {
        const what = wrongOutcome(call, serial);
        if (what !== undefined) return [`certificate/${serial}`, what];
      }
      return wrongReplacement(call, versions);
    },
    (record) => {
      if (record.kind === 'certificate' && CERTIFICATE.read(record, 'made')) versions.add(record);
    },
  );
}

function wrongOutcome(call: Advance, serial: string): string | undefined {
  const was = call.before('certificate', serial);
  const is = call.after('certificate', serial);
  if (!was || !is || !isUnrevoked(was)) return undefined;
  const isRevoked = CERTIFICATE.read(is, 'status') === 'revoked';
  const recall = certificateSpec(was).notAfterMs > call.wallMs ? recallOf(was) : undefined;
  if (recall === undefined) return isRevoked ? `${serial} is revoked without a recall` : undefined;
  if (
    recall.atMs <= (readField(NOTICE, call.before('notice', `recall/${recall.id}`), 'over') ?? -1)
  ) {
    return isRevoked || recallOf(is) ? `the ended recall still applies to ${serial}` : undefined;
  }
  if (CERTIFICATE.read(was, 'replaced') !== undefined && replacedMsOf(is) === undefined) {
    return `the named successor of ${serial} is overlooked`;
  }
  const replacedMs = (recall.revokesReplaced ? replacedMsOf(was) : undefined) ?? Infinity;
  const dueMs = Math.min(recall.revokeMs ?? Infinity, replacedMs + GRACE_MS) - call.command.aheadMs;
  if (isRevoked && call.clocks.isLoneJump && call.clocks.trueMs < dueMs)
    return `${serial} is revoked early, because the clock has jumped`;
  const isDue = call.wallMs >= dueMs;
  if (isRevoked === isDue || (isDue && call.value.remaining.includes(serial))) return undefined;
  return isDue ? `${serial} is due and stays valid` : `${serial} is revoked early`;
}

function wrongReplacement(call: Advance, versions: ReadonlySet<StoredRecord>): Wrong | undefined {
  const renewedByHand = new Set(
    [...versions].flatMap((one) => registerMember(one, 'made', 'renews')),
  );
  const noted = call.command.serials.flatMap((serial) => {
    if (renewedByHand.has(serial)) return [];
    const was = call.before('certificate', serial);
    const is = call.after('certificate', serial);
    const isNoted = was && is && replacedMsOf(was) === undefined && replacedMsOf(is) !== undefined;
    return isNoted && CERTIFICATE.read(is, 'replaced') === undefined ? [is] : [];
  });
  for (const fleet of new Set(noted.map(fleetOf))) {
    const old = new Set(noted.filter((one) => fleetOf(one) === fleet).map(({ id }) => id));
    const all = [...versions].filter((one) => fleetOf(one) === fleet);
    const recalls: { atMs: number; startedMs?: number }[] = all.flatMap(
      (one) => recallOf(one) ?? [],
    );
    const sinceMs = Math.min(...recalls.map(({ atMs, startedMs = atMs }) => startedMs));
    const later = all.filter((one) => !old.has(one.id) && issuedMsOf(one) >= sinceMs);
    const { size } = new Set(later.map(({ id }) => id));
    if (size >= old.size) continue;
    const what = `${[...old].join(', ')} count as replaced by ${size} certificates`;
    return [`certificate/${[...old][0]}`, what];
  }
  return undefined;
}

function fleetOf(record: StoredRecord): string {
  const { account, identifiers } = certificateSpec(record);
  return JSON.stringify([account, identifiers.map(({ value }) => value).sort()]);
}
