// A file descriptor for `using`, which closes it.

import { closeSync, openSync } from 'node:fs';

export type OpenFile = Disposable & { readonly fd: number };

export function openFile(...args: Parameters<typeof openSync>): OpenFile {
  const fd = openSync(...args);
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}
