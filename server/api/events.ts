// The audit events of the admin API.

import { type By, defineEvents, event } from '../../core/lib/event.ts';
import type { Sender } from '../../core/lib/sender.ts';

export const apiEvent = defineEvents({
  'access-denied': event<
    {
      role: string;
      cas: string | undefined;
      act: string;
      id: string | undefined;
      times: number | undefined;
    } & By &
      Sender
  >('warn', 'operator: act refused', 'access denied'),
});
