// The thread of an interruptible command. An error ends it, and interruptible.ts reports that.

import { workerData } from 'node:worker_threads';
import { commandFor } from './commands.ts';
import { mainThread } from './interruptible.ts';
import type { Session } from './session.ts';

const session: Session = { ...workerData.input, ...mainThread };
process.exitCode = await commandFor(session.arguments)(session);
