// Logs for tests.

import type { LogLevel } from '../../core/lib/log.ts';
import { createLog, type Log } from '../log.ts';

/** Passes each line to `write`, with its line break and without the time. */
export function textLog(write: (line: string) => void, level: LogLevel = 'info'): Log {
  return createLog({ level, format: 'text', timestamps: false, now: Date.now, write });
}

export const SILENT_LOG: Log = textLog(() => {});
