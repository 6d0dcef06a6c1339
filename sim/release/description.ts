// Describes an earlier release as far as its peers can tell.
// Invariant: a description takes no kind, field or message from the current code, so a change to
// one meets the old rules in the simulator. release.test.ts compares it with the compiled release.

import type { Kind } from '../../core/crdt/kind.ts';
import type { Fields } from '../../core/crdt/record.ts';
import type { ChallengeType } from '../../core/features/acme/contract/validation.ts';
import type { Policy } from '../../core/features/acme/policy.ts';

/** The members of a JSON object. `true` stands for a value that is not looked into. */
export interface Members {
  readonly [name: string]: Members | true;
}

export interface Release {
  readonly commit: string;
  /** Its lattices and validators. It merges other kinds and fields by their form. */
  readonly kinds: readonly Kind[];
  /** How it stores what the current code writes as `fields`, where the two differ. */
  readonly spell?: (fields: Fields) => Fields;
  /** The calls that it makes and answers, besides syncs, handshakes and nonce checks. */
  readonly calls: readonly ('relay' | 'poll')[];
  /** It rejects a sync request or a delta that has any other member. */
  readonly request: Members;
  readonly delta: Members;
  /** The admin commands that it has, by their current names. */
  readonly commands: readonly string[];
  readonly challengeTypes: readonly ChallengeType[];
  /** The optional settings that it has. */
  readonly settings: readonly (keyof Policy)[];
  /** Whether it retries a failed validation, and can switch to a new CA key. */
  readonly retriesValidation: boolean;
  readonly rekeys: boolean;
  /** Checkers of guarantees that it did not give, each with the reason. */
  readonly exempt: { readonly [checker: string]: string };
}
