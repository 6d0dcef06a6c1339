// The notifications module: which notifications for operators, and reminders for people, are due.

import type { Module } from '../../runtime/module.ts';
import { dueNotices } from './due.ts';
import { dueReminders, noteReminder, trackReminders } from './reminders.ts';

export const notifications = {
  commands: {
    'due-notices': { run: dueNotices, runsUnready: true },
    'due-reminders': { run: dueReminders },
    'note-reminder': { run: noteReminder },
  },
  committed: trackReminders,
} satisfies Module;
