// Logs for tests.

import type { LogLevel } from '../../core/lib/log.ts';
import { createLog, type Log } from '../log.ts';
import { reportWarning } from './warnings.ts';

/** Passes each line to `write`, with its line break and without the time. See also warnings.ts. */
export function textLog(write: (line: string) => void, level: LogLevel = 'info'): Log {
  const watched = (line: string): void => {
    if (/^(?:WARN|ERROR) /.test(line)) reportWarning(line.trimEnd());
    write(line);
  };
  return createLog({ level, format: 'text', timestamps: false, now: Date.now, write: watched });
}

export const SILENT_LOG: Log = textLog(() => {});
