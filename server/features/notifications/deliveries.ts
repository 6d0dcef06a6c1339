// Remembers the channels whose last delivery from a node failed. The job, the check and the test of
// the channels share this.
// Invariant: a failure lasts until a delivery over that channel succeeds, or [notices] changes.

import type { Config } from '../../config/config.ts';
import type { TlsFor } from '../acme/own-certificates/outbound-tls.ts';
import type { Channel } from './channels.ts';

interface FailedDelivery {
  readonly reason: string;
  /** Absent if there is nothing to retry, because some recipients got the message. */
  readonly backOff?: { readonly failures: number; readonly untilMs: number };
}

export type FailedDeliveries = Map<Channel['name'], FailedDelivery>;

const byNode = new WeakMap<
  TlsFor,
  { readonly settings: string; readonly failed: FailedDeliveries }
>();

/** Takes what channels are created from. Each node has its own `tlsFor`, which identifies it here. */
export function failedDeliveries({ notices }: Config, tlsFor: TlsFor): FailedDeliveries {
  const settings = JSON.stringify(notices);
  const known = byNode.get(tlsFor);
  if (known?.settings === settings) return known.failed;
  const failed: FailedDeliveries = new Map();
  byNode.set(tlsFor, { settings, failed });
  return failed;
}
