// The issuance log between core and host: what the log is, and what its key has to sign.
// Invariant: every node signs for itself, and only for batches that a majority has on disk; equal
// sizes have equal hashes on all nodes. Never here: entries (core/issuance-log/entry.ts), how the log lies in
// a database (core/issuance-log/rows.ts), signatures.

/** What records call the CA that issues through the log; beside a log no configured CA has this id. */
export const LOG_CA = 'log';

/** Absent from the policy: this node keeps no log. */
export interface LogPolicy {
  /**
   * Names the log: follows from its key, so that another key begins another log. 1 to 64 characters
   * of A-Z, a-z, 0-9, `-` and `_`.
   */
  readonly id: string;
  /**
   * The id of the node that has made the log's key. It alone votes on the first batch, so all nodes
   * must say the same here: it has to be copied with the key.
   */
  readonly founder: string;
  /** How often the log grows, when there is something for it. */
  readonly intervalMs: number;
  /**
   * What the small file beside the log's key says, if there is one: see core/issuance-log/vote-file.ts. It is
   * read when this policy is put in force, and whenever a node starts under it.
   */
  readonly voteFile?: string;
}

/** A subtree of the log: the entries from `start` on, without the one at `end`. */
export interface LogSubtree {
  readonly start: number;
  readonly end: number;
  readonly hash: Uint8Array;
}

/** What the log's key is to sign: the log at one size, and subtrees that cover what is new in it. */
export interface LogOrder {
  /** `LogPolicy.id`. */
  readonly log: string;
  readonly size: number;
  readonly hash: Uint8Array;
  readonly subtrees: readonly LogSubtree[];
}

export interface SignedLog {
  /** The checkpoint as it is served. */
  readonly note: string;
  /** In base64, one for each subtree, in their order. */
  readonly signatures: readonly string[];
}
