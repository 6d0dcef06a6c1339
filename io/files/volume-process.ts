// The child process of volume.ts, which makes its calls to node:fs.
// Invariant: it does not outlive its parent, even while a call hangs.

import { errorCode, errorMessage } from '../../core/lib/errors.ts';
import { applyCall, type FileCall, LOCAL_CALLS } from './file-calls.ts';

export interface Request {
  readonly id: number;
  readonly call: FileCall;
}

export interface Response {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: { readonly message: string; readonly code: string | undefined };
}

/** `process.exit` would wait for threads that are stuck in I/O. */
function end(): void {
  process.kill(process.pid, 'SIGKILL');
}

function send(message: Response | 'ready'): void {
  process.send!(message, (error: Error | null) => error && end());
}

if (process.send !== undefined) {
  // Terminals and systemd send these to the whole group, while the parent still has files to write.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {});
  process.on('disconnect', end);
  process.on('message', ({ id, call }: Request) => {
    applyCall(LOCAL_CALLS, call).then(
      (value) => send({ id, value }),
      (error) => send({ id, error: { message: errorMessage(error), code: errorCode(error) } }),
    );
  });
  send('ready');
}
