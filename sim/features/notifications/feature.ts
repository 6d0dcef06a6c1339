// Notifications and reminders in the simulator.

import { notifications as module } from '../../../core/features/notifications/module.ts';
import type { Commit } from '../../../core/runtime/module.ts';
import { onCommand, patch } from '../../check/mutant.ts';
import type { Feature } from '../feature.ts';
import { job } from '../operator.ts';
import { notifications } from './invariant.ts';
import { notify } from './job.ts';
import { NONE_MISSED, NONE_NEEDLESS, REMINDER_MODELS, reminders } from './reminder-invariant.ts';
import { sendReminders } from './reminder-job.ts';

const WITH_PEOPLE = { jobsPerHour: 14_400, manualPerHour: 7200 };

export const NOTIFICATIONS: Feature = {
  name: 'notifications',
  checkers: [notifications, reminders],
  models: REMINDER_MODELS,
  mutants: [
    {
      name: 'resends a notification at every check',
      what: 'the record of sent notifications is looked up under the wrong ID',
      violates: 'a problem is reported once, and again only after it was over',
      seeds: 2,
      options: { jobsPerHour: 7200 },
      build: onCommand('due-notices', () => ({ way: 'other' })),
    },
    {
      name: 'relies on the watermark alone for reminders',
      what: 'a certificate that is stored after the watermark has passed its expiry is never read',
      violates: NONE_MISSED,
      seeds: 4,
      options: WITH_PEOPLE,
      patches: [
        hidingFromIndex(({ fields }) => fields['status'] === 'valid' && !fields['reminded']),
      ],
    },
    {
      name: "ignores a peer's reminder",
      what: 'a certificate stays due after its mark has replicated',
      violates: NONE_NEEDLESS,
      seeds: 4,
      options: WITH_PEOPLE,
      patches: [hidingFromIndex(({ fields }, { isMerge }) => isMerge && 'reminded' in fields)],
    },
  ],
  operations: { 'due-notices': job(notify), 'send-reminders': job(sendReminders) },
};

/** The index of reminders does not see these records when they are committed. */
function hidingFromIndex(isHidden: (record: Commit['records'][number], commit: Commit) => boolean) {
  return patch({ prototype: module }, 'committed', (real) => (node, commit) => {
    real(node, { records: commit.records.filter((each) => !isHidden(each, commit as Commit)) });
  });
}
