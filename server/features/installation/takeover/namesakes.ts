// Guesses whose key a file holds from its namesake: the nearest certificate, CSR or public key with
// a similar name, such as certs/root_ca.crt for secrets/root_ca_key. An encrypted key reveals nothing
// else, and the operator must not be asked for the password of every leaf.
// Invariant: a guess only decides which key is opened. Its content decides whether it is used.

import { dirname, relative, sep } from 'node:path';
import { stemOf } from '../../../../io/pki/file-stem.ts';

/** Bounds the search if each leaf has a directory of its own, with the same file names. */
const MAX_COMPARED = 100;

export class Namesakes {
  /** By stem, and then by directory. */
  readonly #publicParts = new Map<string, Map<string, string>>();

  /** `publicPart` is or contains a public key. */
  add(file: string, publicPart: Uint8Array): void {
    const byDirectory = this.#publicParts.getOrInsert(stemOf(file), new Map());
    // A copy, so that the rest of the file can be freed.
    const text = Buffer.from(publicPart).toString('latin1');
    byDirectory.set(dirname(file), (byDirectory.get(dirname(file)) ?? '') + text);
  }

  /** Bytes that should contain this key's public key; undefined if it has no namesake. */
  of(keyFile: string): Buffer | undefined {
    const byDirectory = this.#publicParts.get(stemOf(keyFile));
    if (byDirectory === undefined) return undefined;
    const own = dirname(keyFile);
    const directory = byDirectory.has(own) ? own : nearest(own, byDirectory.keys());
    return Buffer.from(byDirectory.get(directory)!, 'latin1');
  }
}

function nearest(own: string, directories: MapIterator<string>): string {
  const steps = (directory: string): number => relative(own, directory).split(sep).length;
  return directories.take(MAX_COMPARED).reduce((a, b) => (steps(b) < steps(a) ? b : a));
}
