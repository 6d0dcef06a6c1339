// One node of the demo: kills or restarts it, and reads its state.
// Invariant: only `refresh` changes the process, so a restart never overlaps a kill or a check.

import { basename } from 'node:path';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { getText } from '../rig/connection.ts';

export type NodeStatus = { readonly name: string } & (
  | { readonly state: 'starting' | 'not ready' | 'killed' | 'exited' }
  | { readonly state: 'ready'; readonly certificates: string; readonly consoleUrl: string }
);

const CHECK_TIMEOUT_MS = 5_000;

export class DemoNode {
  readonly #akamu: AkamuProcess;
  readonly #token: string;
  readonly #setInRotation: (isUsed: boolean) => void;
  #state: NodeStatus['state'] = 'ready';
  #pendingToggles = 0;

  constructor(akamu: AkamuProcess, token: string, setInRotation: (isUsed: boolean) => void) {
    this.#akamu = akamu;
    this.#token = token;
    this.#setInRotation = setInRotation;
  }

  /** The next refresh kills the node if it is running, and otherwise restarts it. */
  toggle(): void {
    this.#pendingToggles++;
  }

  /** Applies the toggles and checks the node. The load balancer uses it only if it is ready. */
  async refresh(): Promise<NodeStatus> {
    for (; this.#pendingToggles > 0; this.#pendingToggles--) await this.#killOrRestart();
    const state = await this.#check();
    this.#state = state;
    this.#setInRotation(state === 'ready');
    const name = basename(this.#akamu.directory);
    if (state !== 'ready') return { name, state };
    const certificates = (await countCertificates(this.#akamu, this.#token)) ?? '?';
    return { name, state, certificates, consoleUrl: `${this.#akamu.adminUrl}/` };
  }

  async #killOrRestart(): Promise<void> {
    this.#setInRotation(false);
    this.#state = this.#akamu.isRunning ? 'killed' : 'starting';
    if (this.#state === 'killed') await this.#akamu.kill();
    else this.#akamu.launch();
  }

  async #check(): Promise<NodeStatus['state']> {
    const { isRunning, adminUrl } = this.#akamu;
    if (!isRunning) return this.#state === 'killed' ? 'killed' : 'exited';
    if ((await getText(`${adminUrl}/readyz`, CHECK_TIMEOUT_MS)) !== undefined) return 'ready';
    return this.#state === 'starting' ? 'starting' : 'not ready';
  }
}

/**
 * The count in the node's own database, without the certificates of the EST listeners, as "2" or "99+".
 * Undefined if the request fails.
 */
export async function countCertificates(
  { adminUrl }: AkamuProcess,
  token: string,
): Promise<string | undefined> {
  try {
    const reply = await fetch(`${adminUrl}/admin/certs?source=users&limit=99`, {
      headers: { authorization: `Bearer ${token}` },
      signal: AbortSignal.timeout(CHECK_TIMEOUT_MS),
    });
    const { items, next } = (await reply.json()) as { items: unknown[]; next: string | null };
    return reply.ok ? `${items.length}${next === null ? '' : '+'}` : undefined;
  } catch {
    return undefined;
  }
}
