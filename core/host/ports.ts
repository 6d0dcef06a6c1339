// The I/O that a host needs. The server implements it in io/driver and the simulator in sim/world.
// A port that takes a `done` callback calls it at most once; on an error it fails the host instead.

import type { ValidationRequest, ValidationResult } from '../features/acme/contract/validation.ts';
import type { IssueAnswer, IssueRequest } from '../features/ca/issuance.ts';
import type { LogOrder, SignedLog } from '../features/issuance-log/contract.ts';
import type { Effect, EffectOf, Input } from '../modules.ts';
import type { Loaded } from '../runtime/contract.ts';
import type { StartTimer } from '../runtime/exchanges.ts';
import type { ExecutorPorts } from '../runtime/executor.ts';
import type { CallOutcome } from '../runtime/peer-call.ts';
import type { WatchdogPorts } from '../runtime/storage-watchdog.ts';
import type { PeerCall } from './peer-calls.ts';

export type CrlOrder = Omit<EffectOf<'build-crl'>, 'kind'>;
export type BuiltList = Pick<Extract<Input, { kind: 'crl-built' }>, 'der' | 'unnoted'>;

/** The CA's key cannot be used right now. */
export type Unavailable = 'unavailable';

export interface HostPorts extends ExecutorPorts<Effect>, WatchdogPorts {
  readonly startTimer: StartTimer;
  /** Submits a `tick` at this monotonic time. Replaces the previous alarm. */
  wake(monoMs: number): void;
  read(load: EffectOf<'load'>, done: (loaded: Loaded) => void): void;
  validate(request: ValidationRequest, done: (result: ValidationResult) => void): void;
  checkCaa(issue: EffectOf<'issue'>, done: (result: ValidationResult) => void): void;
  issue(request: IssueRequest, done: (result: IssueAnswer | Unavailable) => void): void;
  buildCrl(order: CrlOrder, done: (built: BuiltList | Unavailable) => void): void;
  signLog(order: LogOrder): SignedLog;
  /**
   * The vote file (the sidecar) could not be written. Before it returns, this must submit a policy
   * without the issuance log. If it throws, the node fails.
   */
  logFailed(error: unknown): void;
  /** Always calls `done`, within the transport's timeout. */
  call(call: PeerCall, done: (outcome: CallOutcome) => void): void;
  members(members: EffectOf<'members'>): void;
  /** Receives the effects that have no result. */
  report(effect: EffectOf<'log' | 'audited' | 'mark'>): void;
}
