// A simulated machine's copy of the cluster secret: the names of its rotations, newest first. The
// file lies beside the CA key, so a restored or emptied database leaves it alone.

/** Ends the name of a secret that sealed messages must prove. */
export const ENFORCED = '-enforced';

export function isEnforced(name: string): boolean {
  return name.endsWith(ENFORCED);
}

export class ClusterSecret {
  /** What the next process will find. */
  saved: readonly string[] = ['000'];
  inUse: readonly string[] = this.saved;

  get current(): string {
    return this.inUse[0]!;
  }

  merge(other: readonly string[]): void {
    this.inUse = [...new Set([...this.inUse, ...other])].sort().reverse();
  }

  save(): void {
    this.saved = this.inUse;
  }
}
