// What commands and pages say about a device or a workload that has enrolled over EST.

import type { Enrollment, Workload } from '../../../core/features/acme/records/enrolled.ts';
import { shellWord } from '../../../io/printable.ts';
import type { Device } from './queries/devices.ts';

const ENROLLMENT_TEXTS: Record<Enrollment, string> = {
  'est-password': 'over EST, with an EAB key',
  'est-certificate': 'over EST, with an earlier certificate',
  'est-token': 'over EST, with a token',
};

export function enrollmentText(enrollment: Enrollment | undefined): string | null {
  return enrollment === undefined ? null : ENROLLMENT_TEXTS[enrollment];
}

/** What deactivating a workload's account does, and what it does not. */
export function deactivationEffect({ profile, subject }: Workload): string {
  return (
    `The subject "${subject}" can never enroll with the profile "${profile}" again. ` +
    'Other subjects, such as another branch, may still get the same names. ' +
    `To stop them, change the claims in [tokens.${profile}].`
  );
}

/** What the device can still do and then, if anything, how to stop that. */
export function deviceAccess(device: Device): readonly [state: string, next?: string] {
  const { account, eabKey, canRenew, canEnrollOthers } = device;
  if (canRenew) {
    const condition = canEnrollOthers
      ? ''
      : ' and the private key that first used it, unless that is compromised';
    return [
      `The device can still renew over EST with any other valid certificate, or enroll again with the EAB key ${eabKey}${condition}.`,
      `To stop both, run: akamu account deactivate ${shellWord(account)}`,
    ];
  }
  const state = 'The device can no longer renew over EST';
  if (!canEnrollOthers) return [`${state}, or enroll with its EAB key.`];
  return [
    `${state}, but the shared EAB key ${eabKey} can still enroll any other set of names.`,
    `To stop that, and the renewals of all of that key's devices, run: akamu eab revoke ${shellWord(eabKey)}`,
  ];
}
