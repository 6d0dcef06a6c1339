// The I/O that a host needs. The server implements it in io/driver and the simulator in sim/world.
// A port that takes a `done` callback calls it at most once; on an error it fails the host instead.

import type { NetworkEffect } from '../../gossip/contract.ts';
import type { LogEffect, MarkEffect } from '../../lib/log.ts';
import type { Failed } from '../commit-log.ts';
import type { App, Load, Loaded, RuntimeEffect } from '../contract.ts';
import type { StartTimer } from '../exchanges.ts';
import type { ExecutorPorts } from '../executor.ts';
import type { CallOutcome } from '../peer-call.ts';
import type { WatchdogPorts } from '../storage-watchdog.ts';
import type { PeerCall } from './peer-calls.ts';

export type Members = Extract<NetworkEffect, { kind: 'members' }>;

export interface HostPorts<A extends App = App>
  extends ExecutorPorts<RuntimeEffect<A>>,
    WatchdogPorts {
  readonly effects: EffectHandlers<A['effect'], A['input']>;
  readonly startTimer: StartTimer;
  /** Submits a `tick` at this monotonic time. Replaces the previous alarm. */
  wake(monoMs: number): void;
  read(load: Load, done: (loaded: Loaded) => void): void;
  /**
   * The sidecar could not be written. Before it returns, this must submit a policy that needs no
   * sidecar. If it throws, the node fails.
   */
  sidecarFailed(error: unknown): void;
  /** Always calls `done`, within the transport's timeout. */
  call(call: PeerCall<A>, done: (outcome: CallOutcome) => void): void;
  members(members: Members): void;
  report(effect: LogEffect<A['event']> | MarkEffect): void;
}

export interface EffectHandler<E, I> {
  /** Absent for peer calls and responses, which the host performs itself. */
  perform?(effect: E, host: { submit(input: I): void; readonly fail: Failed }): void;
  /** True if it reveals nothing that was written here, so it need not wait for the disk. */
  goesAhead?(effect: E): boolean;
  /** It is dropped if the sidecar was not written. For a peer call, so are this node's replies. */
  readonly revealsSidecar?: true;
}

/** The handlers of a feature's effects by kind, and of its peer calls by method. */
export type EffectHandlers<E extends { readonly kind: string }, I> = {
  readonly [Each in E as Each extends { method: infer M extends string }
    ? M
    : Each['kind']]: EffectHandler<Each, I>;
};
