// The audit events of the admin API.

import { type By, defineEvents, event } from '../../core/lib/event.ts';

export const apiEvent = defineEvents({
  'access-denied': event<
    {
      role: string;
      cas: string | undefined;
      act: string;
      id: string | undefined;
      from: string;
      times: number | undefined;
    } & By
  >('warn', 'operator: act refused', 'access denied'),
});
