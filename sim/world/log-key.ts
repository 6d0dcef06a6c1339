// The key of the issuance log on a simulated machine: what it signs, and the file beside it.
// Invariant: the same log has the same note on every machine.

import type { Input } from '../../core/contract/input.ts';
import type { LogOrder } from '../../core/contract/log.ts';
import type { Policy } from '../../core/contract/policy.ts';
import { toBase64 } from '../../core/lib/bytes.ts';
import type { Changes } from './observation.ts';

export function signedLog(order: LogOrder): Input {
  const { log, size, hash, subtrees } = order;
  const signatures = subtrees.map((subtree) => toBase64(subtree.hash));
  const signed = { note: `${log} ${size} ${toBase64(hash)}`, signatures };
  return { kind: 'log-signed', order, signed };
}

/** The file beside the key, which stays where it is when the database is another. */
export class VoteFile {
  #text: string | undefined;

  /** After a commit, and before anybody knows of it. */
  write(changes: readonly Changes[]): void {
    const last = changes.findLast(({ sidecar }) => sidecar !== undefined);
    this.#text = last?.sidecar ?? this.#text;
  }

  /** The policy as the host has it when a process starts. */
  read(policy: Policy): Policy {
    const { log } = policy;
    if (log === undefined || this.#text === undefined) return policy;
    return { ...policy, log: { ...log, voteFile: this.#text } };
  }
}
