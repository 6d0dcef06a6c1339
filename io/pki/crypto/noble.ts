// The @noble packages, loaded on first use: they are slow to load, and most commands need none.

import { requirePackage } from '../../packages.ts';

interface Modules {
  readonly 'curves/ed25519': typeof import('@noble/curves/ed25519.js');
  readonly 'curves/nist': typeof import('@noble/curves/nist.js');
  readonly 'post-quantum/ml-dsa': typeof import('@noble/post-quantum/ml-dsa.js');
}

export function noble<Name extends keyof Modules>(name: Name): Modules[Name] {
  return requirePackage(`@noble/${name}.js`);
}

/**
 * Loads the modules that a client's request can need. A server must not wait until then: it may be
 * out of file descriptors, or an upgrade may be replacing the packages.
 */
export function preloadNoble(): void {
  noble('curves/ed25519');
  noble('curves/nist');
  noble('post-quantum/ml-dsa');
}
