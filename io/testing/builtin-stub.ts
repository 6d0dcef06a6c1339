// Replaces a function of a built-in module, also for the files that import it by name.

import { syncBuiltinESMExports } from 'node:module';

export async function withStub<Module, Name extends keyof Module>(
  module: Module,
  name: Name,
  stub: Module[Name],
  body: () => unknown,
): Promise<void> {
  const original = module[name];
  module[name] = stub;
  syncBuiltinESMExports();
  try {
    await body();
  } finally {
    module[name] = original;
    syncBuiltinESMExports();
  }
}

export function throwSystemError(code: string): never {
  throw Object.assign(new Error(code), { code });
}
