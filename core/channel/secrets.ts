// Which cluster secret a peer must prove. A node's signing key is in its old backups too, so after a
// rekey that key alone is not enough.
// Invariant: a member is excused from a secret only while its share is known to be unconfirmed. So a
// node that has joined later, or has a database from before the rekey, refuses an old copy at once.

/** One rotation of the cluster secret. */
export interface Secret {
  readonly fingerprint: string;
  /** Sealed messages prove it. That holds for those from a rekey since release 0.8. */
  readonly isEnforced: boolean;
}

/** Names the copy of a secret that a rekey gives to one member (core/features/cluster/rekey.ts). */
export function shareId(node: string, fingerprint: string): string {
  return `${node}/${fingerprint}`;
}

/** How long a refusal is reported, unless the member proves the secret. */
const OUTDATED_MS = 600_000;

export class Secrets {
  readonly #own: () => readonly Secret[];
  #members: ReadonlyMap<string, unknown> = new Map();
  #pendingShares: ReadonlySet<string> = new Set();
  readonly #monoMs: () => number;
  /** When each member was last refused. */
  readonly #outdated = new Map<string, number>();

  /** `own`: this node's secrets, newest first. */
  constructor(own: () => readonly Secret[], monoMs: () => number) {
    this.#own = own;
    this.#monoMs = monoMs;
  }

  setMembers(members: ReadonlyMap<string, unknown>, pendingShares: readonly string[]): void {
    this.#members = members;
    this.#pendingShares = new Set(pendingShares);
  }

  /** Whether a member was refused for its secret lately, and no sealed message was accepted since. */
  isOutdated(node: string): boolean {
    return this.#monoMs() < (this.#outdated.get(node) ?? Number.NEGATIVE_INFINITY) + OUTDATED_MS;
  }

  /** The fingerprint of the secret that a member's sealed messages must prove, if any. */
  requiredOf(node: string): string | undefined {
    return this.#own().find((each) => each.isEnforced && !this.#awaits(node, each))?.fingerprint;
  }

  admitSealed(node: string, proves: (fingerprint: string) => boolean): boolean {
    const required = this.requiredOf(node);
    const isAccepted = required === undefined || proves(required);
    if (isAccepted) this.#outdated.delete(node);
    else this.#outdated.set(node, this.#monoMs());
    return isAccepted;
  }

  /** For a request under the secret with this fingerprint. */
  admitHandshake(node: string, fingerprint: string): boolean {
    for (const secret of this.#own()) {
      if (secret.fingerprint === fingerprint) return true;
      if (!this.#awaits(node, secret)) break;
    }
    if (this.#members.has(node)) this.#outdated.set(node, this.#monoMs());
    return false;
  }

  /** A member must be able to fetch its share. It may lose the secret again until it has confirmed. */
  #awaits(node: string, { fingerprint }: Secret): boolean {
    return this.#members.has(node) && this.#pendingShares.has(shareId(node, fingerprint));
  }
}
