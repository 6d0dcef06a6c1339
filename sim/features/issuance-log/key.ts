// The issuance log's key on a simulated machine, and the vote file next to it.
// Invariant: the same log state gives the same signed note on every machine.

import type { Policy } from '../../../core/features/acme/policy.ts';
import type { LogOrder, SignedLog } from '../../../core/features/issuance-log/contract.ts';
import { toBase64 } from '../../../core/lib/bytes.ts';

export function signLog({ log, size, hash, subtrees }: LogOrder): SignedLog {
  const signatures = subtrees.map((subtree) => toBase64(subtree.hash));
  return { note: `${log} ${size} ${toBase64(hash)}`, signatures };
}

/** Adds the vote file's text to a policy, as the server does on start and reload. */
export function withVoteFile(policy: Policy, voteFile: string | undefined): Policy {
  const { log } = policy;
  return log === undefined || voteFile === undefined
    ? policy
    : { ...policy, log: { ...log, voteFile } };
}
