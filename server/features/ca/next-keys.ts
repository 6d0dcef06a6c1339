// Opens the keys in `next_key_files`, which operators may put in place while the node runs.
// Invariant: a key that cannot be opened is only reported, and one that was opened stays available.

import { statSync } from 'node:fs';
import type { Failure, Fallible } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { OperatorError } from '../../../io/operator-error.ts';
import { keyName } from '../../../io/pki/signer/key-name.ts';
import type { KeyAccess } from '../../../io/pki/signer/password.ts';
import { isTokenUri } from '../../../io/pki/signer/token-uri.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { openKey } from '../../ca/files/read.ts';
import type { CaConfig } from './settings/cas.ts';

/** The latest attempt to open one entry of `next_key_files`. */
interface Attempt {
  /** Of the file, since decrypting a key is too slow to repeat. */
  readonly version: string;
  readonly isOpen: boolean;
  readonly failure: Failure | undefined;
}

/** A token is not retried for this, because a wrong PIN can lock it. */
const FIX = {
  fix: 'fix the error shown and restart, or remove it from next_key_files and run',
  command: 'akamu reload',
};

export class NextKeys implements Fallible {
  readonly #log: Log;
  readonly #keys: { readonly ca: string; readonly key: Signer }[] = [];
  /** By CA and location, for the entries that were listed at the last scan. */
  #attempts = new Map<string, Attempt>();

  constructor(log: Log) {
    this.#log = log;
  }

  /** The listed keys that do not open. One that is not there yet is no failure. */
  get failures(): readonly Failure[] {
    return [...this.#attempts.values()].flatMap(({ failure }) => failure ?? []);
  }

  of(id: string): readonly Signer[] {
    return this.#keys.filter(({ ca }) => ca === id).map(({ key }) => key);
  }

  /** Opens new and changed files. Returns whether it found a key. Asking a token blocks the node. */
  scan(cas: readonly CaConfig[], retriesTokens: boolean): boolean {
    const known = this.#keys.length;
    const attempts = new Map<string, Attempt>();
    for (const ca of cas) {
      for (const location of ca.nextKeyFiles) {
        const name = `${ca.id} ${location}`;
        attempts.set(name, this.#attempt(ca, location, this.#attempts.get(name), retriesTokens));
      }
    }
    this.#attempts = attempts;
    return this.#keys.length > known;
  }

  #attempt(
    ca: CaConfig,
    location: string,
    before: Attempt | undefined,
    retriesTokens: boolean,
  ): Attempt {
    const isToken = isTokenUri(location);
    const version = isToken ? '' : versionOf(location);
    if (before?.version === version && (before.isOpen || !(isToken && retriesTokens)))
      return before;
    let failure: Failure | undefined;
    const key = tryNextKey(location, ca, ({ message: reason }) => {
      this.#log.error('ca', 'cannot open a key', { id: ca.id, reason });
      const action = `open the key ${keyName(location)} of CA "${ca.id}"`;
      failure = { action, reason, ...FIX };
    });
    if (key !== undefined) this.#keys.push({ ca: ca.id, key });
    return { version, isOpen: key !== undefined, failure };
  }
}

/** Undefined if the key is missing, or if it does not open, which is reported. */
export function tryNextKey(
  location: string,
  access: KeyAccess,
  report: (error: OperatorError) => void,
): Signer | undefined {
  try {
    const key = openKey('next_key_files', location, access);
    // Throws for a key in a token that `akamu ca token` has yet to prepare.
    key?.seed();
    return key;
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    report(error);
    return undefined;
  }
}

/** Changes whenever the file does. */
export function versionOf(file: string): string {
  try {
    const { ctimeMs, size } = statSync(file);
    return `${ctimeMs} ${size}`;
  } catch (error) {
    return String(error);
  }
}
