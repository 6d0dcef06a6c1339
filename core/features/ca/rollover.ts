// Decides which key of a CA issues at a given time. A re-keyed CA has successors, each a CA of its
// own. Earlier keys remain, to finish their orders and to sign their CRLs.
// Invariant: the choice depends only on the successors and the time, so all nodes agree on it.

interface Key {
  readonly expiresMs?: number;
  /** Set if its parent has revoked it. */
  readonly revocation?: object | undefined;
}

interface Successor extends Key {
  /** When it takes over new orders. */
  readonly sinceMs: number;
}

interface Rekeyed extends Key {
  /** The successors, oldest first. */
  readonly successors: readonly Successor[];
}

interface HasSuccessors {
  readonly successors: readonly unknown[];
}

type Generation<Ca extends HasSuccessors> = Ca | Ca['successors'][number];

/** Time for gossip to bring the new key to every node, since any node may finalize an order. */
export const PROPAGATION_MS = 120_000;

/** Every key of a CA, oldest first. */
export function withSuccessors<Ca extends HasSuccessors>(ca: Ca): readonly Generation<Ca>[] {
  return [ca, ...ca.successors];
}

/**
 * The CA for new orders: the latest active successor, or else the original. If that one can no
 * longer issue, the newest later key that can takes over without delay.
 */
export function activeIssuer<Ca extends Rekeyed>(ca: Ca, nowMs: number): Generation<Ca> {
  const keys = withSuccessors(ca);
  const [due, ...later] = keys.slice(
    1 + ca.successors.findLastIndex(({ sinceMs }) => sinceMs <= nowMs),
  );
  return [due!, ...later.reverse()].find((key) => canIssue(key, nowMs)) ?? keys.at(-1)!;
}

export function canIssue({ revocation, expiresMs }: Key, nowMs: number): boolean {
  return revocation === undefined && (expiresMs === undefined || nowMs < expiresMs);
}

/** A CA and all its successors in the order of `Policy.cas`, where the issuing one comes first. */
export function issuingFirst<Ca extends Rekeyed>(ca: Ca, nowMs: number): readonly Generation<Ca>[] {
  const issuing = activeIssuer(ca, nowMs);
  return [issuing, ...withSuccessors(ca).filter((each) => each !== issuing)];
}
