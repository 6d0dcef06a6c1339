// What the node holds besides records, for handlers of all kinds.

import type { Policy } from '../contract/policy.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { LogReplica } from '../issuance-log/work.ts';
import type { Leases } from '../lease/leases.ts';
import type { Rates } from '../object/rates.ts';
import type { ReusableAuthorizations } from '../object/reuse.ts';
import type { NonceBook } from '../web/nonce.ts';
import type { CrlCache } from './crl-cache.ts';

/** What the node holds besides records, for handlers. */
export interface Held {
  /** This node's id. */
  readonly node: string;
  readonly policy: Policy;
  readonly nonces: NonceBook;
  readonly reusable: ReusableAuthorizations;
  readonly lists: CrlCache;
  readonly rates: Rates;
  /** Undefined when this node works alone: then nobody else could do its work. */
  readonly leases: Leases | undefined;
  /** Under which secrets in records are sealed. */
  readonly sealingKey: Uint8Array;
  /** Undefined when this node works alone. */
  readonly cluster: Gossip | undefined;
  /** The issuance log, if this node keeps one. */
  readonly keeper: LogReplica | undefined;
}
