// Opens the keys in `next_key_files`, which operators may put in place while the node runs.
// Invariant: a key that cannot be opened is only logged, and one that was opened stays available.

import { statSync } from 'node:fs';
import type { Log } from '../../../io/log.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import type { KeyAccess } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { openKey } from './authority/files/read.ts';
import type { CaConfig } from './settings/cas.ts';

export class NextKeys {
  readonly #log: Log;
  /** Each attempt by CA, location and version of the file, since decrypting a key is slow. */
  readonly #attempts = new Map<string, { ca: string; key: Signer | undefined }>();

  constructor(log: Log) {
    this.#log = log;
  }

  of(id: string): readonly Signer[] {
    return [...this.#attempts.values()].flatMap(({ ca, key }) => (ca === id && key ? [key] : []));
  }

  /** Opens new and changed files. Returns whether it found a key. Asking a token blocks the node. */
  scan(cas: readonly CaConfig[], retriesTokens: boolean): boolean {
    let isFound = false;
    for (const ca of cas) {
      for (const location of ca.nextKeyFiles) {
        const isToken = isTokenUri(location);
        const name = `${ca.id} ${location} ${isToken ? '' : versionOf(location)}`;
        const before = this.#attempts.get(name);
        if (before !== undefined && (before.key || !(isToken && retriesTokens))) continue;
        const key = tryNextKey(location, ca, (reason) => {
          this.#log.error('ca', 'cannot open a key', { id: ca.id, reason });
        });
        this.#attempts.set(name, { ca: ca.id, key });
        isFound ||= key !== undefined;
      }
    }
    return isFound;
  }
}

/** Undefined if the key is missing, or if it does not open, which is reported. */
export function tryNextKey(
  location: string,
  access: KeyAccess,
  report: (reason: string) => void,
): Signer | undefined {
  try {
    const key = openKey('next_key_files', location, access);
    // Throws for a key in a token that `akamu ca token` has yet to prepare.
    key?.seed();
    return key;
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    report(error.message);
    return undefined;
  }
}

function versionOf(file: string): string {
  try {
    const { ctimeMs, size } = statSync(file);
    return `${ctimeMs} ${size}`;
  } catch (error) {
    return String(error);
  }
}
