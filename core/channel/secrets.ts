// Which cluster secret a peer must prove. A node's signing key is in its old backups too, so after a
// rekey that key alone is not enough.
// Invariant: a member is excused from a secret only while its share is known to be unconfirmed. So a
// node that has restarted, has joined later or has an old database refuses an outdated copy at once.

/** One rotation of the cluster secret. */
export interface Secret {
  readonly fingerprint: string;
  /** Sealed messages prove it, because every member supported that when it was created. */
  readonly isEnforced: boolean;
}

/** Names the copy of a secret that a rekey gives to one member (core/features/cluster/rekey.ts). */
export function shareId(node: string, fingerprint: string): string {
  return `${node}/${fingerprint}`;
}

export class Secrets {
  readonly #own: () => readonly Secret[];
  #members: ReadonlyMap<string, unknown> = new Map();
  #pendingShares: ReadonlySet<string> = new Set();
  readonly #outdated = new Set<string>();

  /** `own`: this node's secrets, newest first. */
  constructor(own: () => readonly Secret[]) {
    this.#own = own;
  }

  setMembers(members: ReadonlyMap<string, unknown>, pendingShares: readonly string[]): void {
    this.#members = members;
    this.#pendingShares = new Set(pendingShares);
  }

  /** Whether a member was refused for its secret, and has sent no acceptable sealed message since. */
  isOutdated(node: string): boolean {
    return this.#outdated.has(node);
  }

  /** The fingerprint of the secret that a member's sealed messages must prove, if any. */
  requiredOf(node: string): string | undefined {
    return this.#own().find((each) => each.isEnforced && !this.#awaits(node, each))?.fingerprint;
  }

  acceptsSealed(node: string, proves: (fingerprint: string) => boolean): boolean {
    const required = this.requiredOf(node);
    const isAccepted = required === undefined || proves(required);
    if (isAccepted) this.#outdated.delete(node);
    else this.#outdated.add(node);
    return isAccepted;
  }

  /** For a request under the secret with this fingerprint. */
  acceptsHandshake(node: string, fingerprint: string): boolean {
    for (const secret of this.#own()) {
      if (secret.fingerprint === fingerprint) return true;
      if (!this.#awaits(node, secret)) break;
    }
    if (this.#members.has(node)) this.#outdated.add(node);
    return false;
  }

  /** A member must be able to fetch its share. It may lose the secret again until it has confirmed. */
  #awaits(node: string, { fingerprint }: Secret): boolean {
    return this.#members.has(node) && this.#pendingShares.has(shareId(node, fingerprint));
  }
}
