// What commands and pages say about a device that has enrolled over EST.

import type { Enrollment } from '../../../core/features/acme/records/enrolled.ts';
import type { Explanation } from '../../../core/lib/explanation.ts';
import { shellWord } from '../../../io/printable.ts';
import type { Device } from './queries/devices.ts';

const ENROLLMENT_TEXTS: Record<Enrollment, string> = {
  'est-password': 'over EST, with an EAB key',
  'est-certificate': 'over EST, with an earlier certificate',
};

export function enrollmentText(enrollment: Enrollment | undefined): string | null {
  return enrollment === undefined ? null : ENROLLMENT_TEXTS[enrollment];
}

/** What the device can still do, and the command that ends that. */
export function deviceAccess({ account, eabKey, canRenew, canEnrollOthers }: Device): Explanation {
  if (canRenew) {
    return {
      problem: `The device can still renew over EST with any other valid certificate, or enroll again with the EAB key ${eabKey}`,
      fix: 'to stop both, run',
      command: `akamu account deactivate ${shellWord(account)}`,
    };
  }
  const problem = 'The device can no longer renew over EST';
  if (!canEnrollOthers) return { problem: `${problem}, or enroll with its EAB key` };
  return {
    problem: `${problem}, but the shared EAB key ${eabKey} can still enroll any other set of names`,
    fix: "to stop that, and the renewals of all of that key's devices, run",
    command: `akamu eab revoke ${shellWord(eabKey)}`,
  };
}
