// A log for tests that do not read it.

import { createProcessLog, type Log } from '../log.ts';

export const SILENT_LOG: Log = createProcessLog(
  { level: 'error', format: 'text' },
  false,
  () => {},
);
