// With `listen_only_when_ready`, opens and closes the ACME, EST and CRL ports as the node's readiness
// changes. A client tries the next address of a name if a connection is refused, but not after a 503.
// Invariant: a request in flight is never cut off.
// Never here: which ports should be open (core/gossip/readiness.ts).

import { CUT_OFF } from '../../core/admin/errors.ts';
import { acceptsAcme, type ClientService } from '../../core/gossip/readiness.ts';
import { errorMessage } from '../../core/lib/errors.ts';
import { closeIdle, listen, stopListening } from '../../io/http/listen.ts';
import type { Log } from '../../io/log.ts';
import type { BoundListener } from '../http/listeners.ts';

const CHECK_MS = 100;
const CRL_PROBE_PAUSE_MS = 2_000;

interface ClientPort extends BoundListener {
  /** Besides its own protocol, it serves CRLs that have no other port. */
  readonly alsoServesCrls?: boolean;
}

interface ClientPortsOptions {
  readonly listeners: readonly ClientPort[];
  readonly service: (alsoServesCrls?: boolean) => ClientService;
  /** Finds out whether the node can serve a CRL. */
  readonly probeCrl: (done: (isServed: boolean) => void) => void;
  readonly log: Log;
}

export class ClientPorts {
  readonly #options: ClientPortsOptions;
  readonly #timer: NodeJS.Timeout;
  /** Why a port could not be reopened. */
  readonly #failures = new Map<BoundListener, string>();
  #opening: Promise<void> | undefined;
  #servesCrls = false;
  #isStopped = false;
  /** Infinite while a probe is in flight. */
  #nextProbeMs = 0;

  constructor(options: ClientPortsOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#check(), CHECK_MS).unref();
    this.update();
  }

  /** Undefined if all ports are open. */
  get closedReason(): string | undefined {
    const closed = this.#options.listeners.find(({ server }) => !server.listening);
    return closed && (this.#failures.get(closed) ?? `opening ${closed.address}`);
  }

  /** Opens and closes the ports as needed, and then calls `done`. */
  update(done: () => void = () => {}): void {
    if (!this.#isStopped) this.#opening ??= this.#apply(this.#options.service());
    if (this.#opening === undefined) done();
    else void this.#opening.then(done);
  }

  /** Leaves the ports as they are from now on. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#timer);
    await this.#opening;
  }

  #check(): void {
    const service = this.#options.service();
    if (mayLackCrl(service) && performance.now() >= this.#nextProbeMs) {
      this.#nextProbeMs = Number.POSITIVE_INFINITY;
      this.#options.probeCrl((isServed) => {
        this.#nextProbeMs = performance.now() + CRL_PROBE_PAUSE_MS;
        this.#servesCrls = isServed;
      });
    }
    this.#opening ??= this.#apply(service);
  }

  /** Returns a promise only if a port has to be opened. */
  #apply(service: ClientService): Promise<void> | undefined {
    const opening: Promise<void>[] = [];
    if (!mayLackCrl(service)) this.#servesCrls = service === 'all';
    for (const listener of this.#options.listeners) {
      const own = listener.alsoServesCrls ? this.#options.service(true) : service;
      const isWanted = listener.name === 'ca' ? this.#servesCrls : acceptsAcme(own);
      if (!isWanted) this.#close(listener, own);
      else if (!listener.server.listening) opening.push(this.#open(listener));
    }
    if (opening.length === 0) return undefined;
    return Promise.all(opening).then(() => {
      this.#opening = undefined;
    });
  }

  #close(listener: BoundListener, service: ClientService): void {
    const { server, address } = listener;
    this.#failures.delete(listener);
    // The next request on an idle connection would get a 503. A node that is stopping serves it.
    if (service !== 'crls' || listener.name === 'ca') closeIdle(server);
    if (!server.listening) return;
    stopListening(server);
    const fields = { address, ...(service === 'cut off' && { reason: CUT_OFF.problem }) };
    this.#options.log.info('node', 'refusing connections while not ready', fields);
  }

  async #open(listener: BoundListener): Promise<void> {
    const { server, address, setting } = listener;
    const { log } = this.#options;
    try {
      await listen(server, address, setting);
      this.#failures.delete(listener);
      log.info('node', 'accepting connections', { address });
    } catch (error) {
      const reason = errorMessage(error);
      if (!this.#failures.has(listener))
        log.error('node', 'cannot reopen a port; retrying', { reason });
      this.#failures.set(listener, reason);
    }
  }
}

function mayLackCrl(service: ClientService): boolean {
  return service !== 'all' && service !== 'none';
}
