// The notifications module: which notifications are due or sent.

import type { Module } from '../../runtime/module.ts';
import { dueNotices } from './due.ts';
import { noteNotices } from './sent.ts';

export const notifications = {
  commands: {
    'due-notices': { run: dueNotices, runsUnready: true },
    'note-notices': { run: noteNotices },
  },
} satisfies Module;
