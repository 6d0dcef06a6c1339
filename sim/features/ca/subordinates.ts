// Checks what each node makes of the subordinate CAs on its disk, from docs/topics/subordinate-cas.md.
// Detects: a state that does not follow from the revocations and the later certificates, and a
// revoked key that could be certified again. Misses: X.509, which the server does.

import type { CaRevocation } from '../../../core/features/ca/records.ts';
import type { Subordinate, SubordinateState } from '../../../core/features/ca/subordinates.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import type { Checker } from '../../check/checker.ts';
import { difference } from '../../check/difference.ts';
import { caChecker } from './knowledge.ts';
import { subordinatesOn } from './watch.ts';

export function subordinates(): Checker {
  return caChecker(
    'subordinates',
    'the state of a subordinate CA follows from its revocation, replacement and expiry',
    ({ node, now }, { isDue }, world) => {
      const view = isDue ? subordinatesOn(world.nodes[node]!) : undefined;
      if (view === undefined) return undefined;
      const { subordinates: decided, revocations } = view;
      world.judged();
      return decided.all
        .map((each) => {
          const actual = {
            state: decided.state(each, now.wallMs),
            isKeyRevoked: decided.isKeyRevoked(each.key),
          };
          const expected = {
            state: expectedState(each, decided.all, revocations, now.wallMs),
            isKeyRevoked: decided.all
              .filter(({ key }) => key === each.key)
              .flatMap((one) => entriesFor(one, revocations))
              .some(({ reason }) => reason !== REVOCATION_REASONS.superseded),
          };
          return difference(`misjudges the subordinate CA ${each.serial}: it`, actual, expected);
        })
        .find(Boolean);
    },
  );
}

function expectedState(
  one: Subordinate,
  all: readonly Subordinate[],
  revocations: readonly CaRevocation[],
  nowMs: number,
): SubordinateState {
  if (entriesFor(one, revocations).length > 0) return 'revoked';
  const line = [one];
  for (const each of line) {
    line.push(...all.filter((other) => !line.includes(other) && succeeds(other, each)));
  }
  if (line.slice(1).some((each) => entriesFor(each, revocations).length === 0)) return 'replaced';
  return nowMs < one.notAfterMs ? 'valid' : 'expired';
}

export function isLater(next: Subordinate, old: Subordinate): boolean {
  return next.atMs === old.atMs ? next.serial > old.serial : next.atMs > old.atMs;
}

function succeeds(next: Subordinate, old: Subordinate): boolean {
  if (!isLater(next, old)) return false;
  if (old.successor === `${next.parent}/${next.serial}`) return true;
  const goesBySubject = !next.keepsNamesakes && old.successor === undefined;
  return next.subject === old.subject && (next.key === old.key || goesBySubject);
}

function entriesFor({ parent, serial }: Subordinate, revocations: readonly CaRevocation[]) {
  return revocations.filter((entry) => entry.parent === parent && entry.serial === serial);
}
