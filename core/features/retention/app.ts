// The part of the policy that retention reads.

import type { Context as RuntimeContext } from '../../runtime/context.ts';
import type { Transaction as RuntimeTransaction } from '../../runtime/transaction.ts';
import type { ClusterApp } from '../cluster/app.ts';
import type { WithLog } from '../issuance-log/app.ts';

/** The name under which nodes announce their retention. */
export const RETENTION_SETTING = 'server.certificate_retention_days';

export interface RetentionApp extends ClusterApp {
  readonly options: ClusterApp['options'] &
    WithLog['options'] & { readonly policy: { readonly retentionMs?: number } };
}

/** Any node with this policy, whatever inputs and effects its other features add. */
export type Context = RuntimeContext<WithLog & Pick<RetentionApp, 'options'>>;
export type Transaction = RuntimeTransaction<RetentionApp>;
