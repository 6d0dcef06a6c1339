// What a node keeps about the identity provider of a `[tokens]` section, until the next reload.
// Invariant: whatever visitors send, a node fetches a section's metadata once in `CACHE_MS`.

import type { ClientTls } from '../../../../io/pki/client-tls.ts';
import type { Registration } from '../../../openid/client-auth.ts';
import { discover } from '../../../openid/provider.ts';
import type { LoginConfig } from '../settings.ts';
import { Turns } from './turns.ts';

/** The provider's keys are cached with its metadata, so a new key can fail for this long. */
export const CACHE_MS = 10_000;
const PROVIDERS = new WeakMap<LoginConfig, Provider>();

export function providerOf(section: LoginConfig): Provider {
  return PROVIDERS.getOrInsertComputed(section, () => new Provider(section));
}

class Provider {
  readonly registration: Registration;
  readonly turns: Turns = new Turns();
  #cached: { readonly atMs: number; readonly metadata: ReturnType<typeof discover> } | undefined;

  constructor(section: LoginConfig) {
    const { issuer, audience: clientId, clientSecret, clientAuthMethod, proxy } = section;
    const client = { clientId, clientSecret, clientAuthMethod };
    this.registration = { issuer, ...client, proxy, section: '[tokens]' };
  }

  /** A failure is cached too. */
  metadata(tls: ClientTls): ReturnType<typeof discover> {
    const atMs = performance.now();
    if (this.#cached === undefined || atMs - this.#cached.atMs >= CACHE_MS)
      this.#cached = { atMs, metadata: discover(this.registration, tls) };
    return this.#cached.metadata;
  }
}
