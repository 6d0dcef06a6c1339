// Probes the tokens of a node's CAs, so that an idle node notices an outage and every node notices
// its end, and keeps a signed CRL of each such CA in memory to serve during an outage.
// Invariant: each change is logged once. Never here: what happens to orders and CRLs during an
// outage (core/features/acme/issuance/signer-outage.ts).

import { caUrl } from '../../../core/features/ca/paths.ts';
import type { WebRequest } from '../../../core/lib/web.ts';
import type { Log } from '../../../io/log.ts';
import { isInToken, type TokenKey } from '../../../io/pki/signer/token-key.ts';
import { type Authorities, everyKey } from './issuers.ts';

/** In checks, which are two seconds apart. A token that has failed is probed at every check. */
const PING_EVERY = 3;
/** Rare, as cloud services bill and log signatures. Needed, as modules may answer pings from a cache. */
const PROBE_EVERY = 150;
const CRL_EVERY = 30;

export class TokenWatch {
  readonly #authorities: Authorities;
  readonly #request: (web: WebRequest) => void;
  readonly #log: Log;
  /** The last fault that was logged, by CA. */
  readonly #logged = new Map<string, string | undefined>();
  readonly #probing = new Set<string>();
  /** Keys reconnect one at a time, so that CAs that share a token try a wrong PIN only once. */
  #reconnects = Promise.resolve();
  #checks = 0;

  constructor(authorities: Authorities, request: (web: WebRequest) => void, log: Log) {
    this.#authorities = authorities;
    this.#request = request;
    this.#log = log;
  }

  /** Undefined if every token works. Only operators may see `reason`, which names the token. */
  get outage(): { readonly summary: string; readonly reason: string } | undefined {
    for (const [id, key] of this.#keys()) {
      const reason = key.lastError();
      if (reason !== undefined)
        return { summary: `the PKCS#11 token of CA "${id}" is unavailable`, reason };
    }
    return undefined;
  }

  check(): void {
    const count = this.#checks++;
    for (const [id, key] of this.#keys()) {
      if (count % PING_EVERY === 0 || key.lastError() !== undefined) {
        void this.#probe(id, key, count % PROBE_EVERY === 0);
      }
      if (count % CRL_EVERY !== 0) continue;
      const target = caUrl('', 'crl-of', id);
      this.#request({ method: 'GET', target, contentType: '', body: '' });
    }
  }

  async #probe(id: string, key: TokenKey, isSignatureDue: boolean): Promise<void> {
    this.#report(id, key);
    if (this.#probing.has(id)) return;
    this.#probing.add(id);
    if (key.lastError() === undefined) await (isSignatureDue ? key.probe() : key.ping());
    else {
      this.#reconnects = this.#reconnects.then(key.probe);
      await this.#reconnects;
    }
    this.#probing.delete(id);
    this.#report(id, key);
  }

  #report(id: string, key: TokenKey): void {
    const reason = key.lastError();
    const cause = key.lastCause();
    if (cause === this.#logged.get(id)) return;
    this.#logged.set(id, cause);
    if (reason === undefined) this.#log.info('ca', 'the token is available again', { id });
    else this.#log.error('ca', 'the token is unavailable; this node cannot sign', { id, reason });
  }

  #keys(): readonly (readonly [id: string, key: TokenKey])[] {
    return everyKey(this.#authorities).flatMap(({ id, issuer }) => {
      return isInToken(issuer.key) ? [[id, issuer.key] as const] : [];
    });
  }
}
