// Takes a node through rotations of the cluster secret (rekey.ts), as its shares arrive.
// Invariant: a node stops admitting the old secret as soon as it has opened its share, but it
// confirms only once the new secret is durable.

import { shareId } from '../../channel/secrets.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { SECRET_SHARE } from './rekey.ts';

/** A node's copy of the cluster secret. */
export interface SecretPorts {
  /** Of the secret in use. */
  fingerprint(): string;
  /** Whether the secret in use is, or was rotated from, this one. */
  includes(fingerprint: string): boolean;
  /** Decrypts a share, if it can, and merges it into the secret in use. */
  adopt(sealed: string): void;
  /** Writes the secret in use to its file. False if that fails. */
  save(): boolean;
}

export class SecretFollower {
  readonly #ports: SecretPorts;
  /** The shares that were opened, or cannot be. */
  readonly #seen = new Set<string>();

  constructor(ports: SecretPorts) {
    this.#ports = ports;
  }

  /** Call regularly with the node's stored shares. Returns a fingerprint to confirm, if any. */
  follow(node: string, shares: readonly StoredRecord[]): string | undefined {
    const ports = this.#ports;
    const prefix = shareId(node, '');
    for (const share of shares) {
      if (this.#seen.has(share.id) || ports.includes(share.id.slice(prefix.length))) continue;
      this.#seen.add(share.id);
      ports.adopt(SECRET_SHARE.read(share, 'sealed'));
    }
    const fingerprint = ports.fingerprint();
    const own = shares.find(({ id }) => id === prefix + fingerprint);
    if (own === undefined || SECRET_SHARE.read(own, 'confirmed') !== undefined) return undefined;
    return ports.save() ? fingerprint : undefined;
  }
}
