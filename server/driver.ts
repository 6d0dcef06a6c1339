// Akamu's driver: the generic driver, with the validator and the signers behind the features' effects.

import { effectHandlers, type FeaturePorts } from '../core/effects.ts';
import type {
  CaaQuestion,
  ValidationRequest,
  ValidationResult,
} from '../core/features/acme/contract/validation.ts';
import type { BuiltCrl, CrlOrder } from '../core/features/acme/effects.ts';
import type { IssueAnswer, IssueRequest, Unavailable } from '../core/features/ca/issuance.ts';
import { assert } from '../core/lib/assert.ts';
import type { Sender } from '../core/lib/sender.ts';
import type { Via, WebRequest } from '../core/lib/web.ts';
import type { Akamu, Command, Effect, Input, ResultOf } from '../core/modules.ts';
import type { StateMachine } from '../core/runtime/executor.ts';
import type { Answered } from '../core/runtime/host/host.ts';
import { type DriverPorts, RuntimeDriver } from '../io/driver/driver.ts';
import { Pacer } from '../io/driver/pacer.ts';
import type { LogKey } from './features/issuance-log/log-signer.ts';

declare module './node/engine.ts' {
  interface OperatorSide {
    /** `by` names the caller in the log. Resolves to undefined if the node stopped first. */
    readonly command: Driver['command'];
  }
}

export interface Ports
  extends Omit<DriverPorts<Akamu, Command>, 'effects' | 'writeSidecar' | 'sidecarFailed'> {
  readonly entropy: (length: number) => Uint8Array;
  readonly validate: (request: ValidationRequest) => Promise<ValidationResult>;
  /** Checks CAA records. */
  readonly permit: (questions: readonly CaaQuestion[]) => Promise<ValidationResult>;
  readonly issue: (request: IssueRequest) => Promise<IssueAnswer | Unavailable>;
  readonly buildCrl: (order: CrlOrder) => Promise<BuiltCrl | Unavailable>;
  /** Undefined while this node keeps no issuance log. */
  readonly logKey?: () => LogKey | undefined;
  /** Pauses the issuance log. Without it, the node fails when the vote file cannot be written. */
  readonly logFailed?: ((error: unknown) => void) | undefined;
  readonly audited: FeaturePorts['audited'];
}

export type Watch = Ports['watch'];

export class Driver extends RuntimeDriver<Akamu, Command> {
  readonly #entropy: Ports['entropy'];
  /** A forwarded request has waited once already, so it does not join the clients' backlog. */
  readonly #pacers: { readonly direct: Pacer; readonly forwarded: Pacer };

  constructor(node: StateMachine<Input, Effect>, ports: Ports) {
    const pass = <T>(result: Promise<T>, done: (value: T) => void): void => {
      result.then(done).catch((error: unknown) => this.fail(error));
    };
    const logKey = (): LogKey => {
      const key = ports.logKey?.();
      assert(key !== undefined, "a node that keeps the issuance log must have the log's key");
      return key;
    };
    super(node, {
      ...ports,
      effects: effectHandlers({
        validate: (request, done) => pass(ports.validate(request), done),
        checkCaa: ({ caa }, done) => {
          if (caa.length === 0) done({ ok: true });
          else pass(ports.permit(caa), done);
        },
        issue: (request, done) => pass(ports.issue(request), done),
        buildCrl: (order, done) => pass(ports.buildCrl(order), done),
        signLog: (order) => logKey().sign(order),
        audited: (effect) => ports.audited(effect),
      }),
      // Async, so that a missing key is a rejection too.
      writeSidecar: async (text) => logKey().writeVoteFile(text),
      sidecarFailed: (error) => {
        if (ports.logFailed === undefined) throw error;
        ports.logFailed(error);
      },
    });
    this.#entropy = ports.entropy;
    const monoMs = (): number => ports.now().monoMs;
    this.#pacers = { direct: new Pacer(monoMs), forwarded: new Pacer(monoMs) };
  }

  /**
   * Handles a client's request; `via` names the peer that forwarded it. `answered` is called once.
   * The returned function abandons the request.
   */
  request(web: WebRequest, answered: Answered<Akamu['response']>, via?: Via): () => void {
    let request: number | undefined;
    let isAbandoned = false;
    this.#pacers[via === undefined ? 'direct' : 'forwarded'].run(() => {
      if (isAbandoned) return;
      request = this.host.open(answered);
      const input = { kind: 'request', request, web, entropy: this.#entropy(32) } as const;
      this.submit(via === undefined ? input : { via, ...input });
    });
    return () => {
      isAbandoned = true;
      if (request !== undefined) this.host.abandon(request);
    };
  }

  override command<C extends Command>(
    command: C,
    by?: string,
    sender?: Sender,
  ): Promise<ResultOf<C> | undefined> {
    return super.command(command, by, sender) as Promise<ResultOf<C> | undefined>;
  }
}
