// Loads a vendor's shared library into this process, through koffi.
// Invariant: the library uses its own OpenSSL, not the one inside Node.js, and stays loaded.

import { endianness } from 'node:os';
import { REPACK_FIX } from '../../native-module.ts';
import { OperatorError } from '../../operator-error.ts';
import { requirePackage } from '../../packages.ts';

export type NativeFunction = (...values: unknown[]) => unknown;

interface Library {
  func(name: string, result: string, takes: unknown[]): NativeFunction;
}

/** The part of koffi that is used. Its own types are absent where it is not installed. */
interface Koffi {
  load(path: string | null, options?: object): Library;
  struct(members: object): unknown;
  pointer(type: unknown): unknown;
  inout(type: unknown): unknown;
  array(type: unknown, length: number): unknown;
  proto(result: string, takes: unknown[]): unknown;
  decode(pointer: unknown, ...where: unknown[]): unknown;
}

/** `environ`, `std::cout`, `std::cerr` and `std::clog`, with the sizes that the 64-bit ABI fixes. */
const RELOCATED = [
  ['libc.so.6', 'environ', 8],
  ['libstdc++.so.6', '_ZSt4cout', 272],
  ['libstdc++.so.6', '_ZSt4cerr', 272],
  ['libstdc++.so.6', '_ZSt4clog', 272],
] as const;
const RTLD_LAZY = 1;
const RTLD_NOLOAD = 4;

/** koffi unloads a library once it is garbage-collected, even while its functions are in use. */
const libraries: Library[] = [];

export function loadKoffi(): Koffi {
  // The structures in cryptoki.ts assume 8-byte little-endian words without packing.
  if (process.platform === 'win32' || !process.arch.includes('64') || endianness() !== 'LE') {
    throw new OperatorError({
      problem: 'PKCS#11 needs a 64-bit little-endian Unix system',
      fix: 'use an encrypted key file',
    });
  }
  try {
    return requirePackage('koffi');
  } catch {
    throw new OperatorError({
      problem: 'PKCS#11 needs the native module koffi, which is missing or does not fit this host',
      fix: REPACK_FIX,
    });
  }
}

export function loadLibrary(koffi: Koffi, path: string): Library {
  if (process.platform === 'linux') initializeOriginals(koffi.load(null));
  const library = koffi.load(path, { deep: true });
  libraries.push(library);
  return library;
}

/**
 * Copy relocations move some variables of the system libraries into the Node.js executable, and
 * only those copies are initialized. With RTLD_DEEPBIND, a library binds to the originals instead,
 * and would crash as soon as it logs or reads its environment.
 */
function initializeOriginals(executable: Library): void {
  const address = 'uintptr_t';
  const dlopen = executable.func('dlopen', address, ['str', 'int']);
  const dlsym = executable.func('dlsym', address, [address, 'str']);
  const memcpy = executable.func('memcpy', address, [address, address, 'size_t']);
  const globalScope = dlopen(null, RTLD_LAZY);
  for (const [file, symbol, bytes] of RELOCATED) {
    const library = dlopen(file, RTLD_LAZY | RTLD_NOLOAD);
    const original = library && dlsym(library, symbol);
    const copy = dlsym(globalScope, symbol);
    if (original && copy && original !== copy) memcpy(original, copy, bytes);
  }
}
