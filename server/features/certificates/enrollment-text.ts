// What commands and pages say about a device, a workload or a person that has enrolled without ACME.

import type { Enrollment } from '../../../core/features/acme/records/enrolled.ts';
import { shellOperand, shellWord } from '../../../io/printable.ts';
import type { Device, Enrolled, WorkloadAccess } from './queries/devices.ts';

const ENROLLMENT_TEXTS: Record<Enrollment, string> = {
  'est-password': 'over EST, with an EAB key',
  'est-certificate': 'over EST, with an earlier certificate',
  'est-token': 'over EST, with a token',
  login: 'by a person who logged in',
};
const AT_THE_PROVIDER =
  'This person can log in for a new certificate unless the provider stops them. Disable a leaver there, and end the sessions of a lost device.';
const UNKNOWN_ACCESS = 'The holder may be able to enroll again. An administrator can check that.';

export function enrollmentText(enrollment: Enrollment | undefined): string | null {
  return enrollment === undefined ? null : ENROLLMENT_TEXTS[enrollment];
}

/** What an enrolled holder can still do, and how to stop that. A command is last in its line. */
export function accessLines({ enrollment, device, workload, person }: Enrolled): readonly string[] {
  if (device) return [deviceAccess(device)];
  if (workload) return workloadAccess(workload);
  if (person) return personAccess(person);
  if (enrollment === 'login') return [AT_THE_PROVIDER];
  return enrollment ? [UNKNOWN_ACCESS] : [];
}

function deviceAccess(device: Device): string {
  const { account, eabKey, canRenew, canEnrollOthers, hasCompromisedKey } = device;
  if (canRenew) {
    const renewal = hasCompromisedKey
      ? 'cannot renew with the compromised key. It can use a valid certificate with another key'
      : 'can still renew over EST with any other valid certificate';
    const condition = canEnrollOthers
      ? ''
      : ' and the private key that first used it, unless that is compromised';
    const next = `To stop both, run: akamu account deactivate ${shellWord(account)}`;
    const otherwise =
      hasCompromisedKey && !canEnrollOthers ? ' Otherwise it needs a new EAB key.' : '';
    return `The device ${renewal}, or enroll again with the EAB key ${eabKey}${condition}.${otherwise} ${next}`;
  }
  const state = 'The device can no longer renew over EST';
  if (!canEnrollOthers) return `${state}, or enroll with its EAB key.`;
  const next = `To stop that, and the renewals of all of that key's devices, run: akamu eab revoke ${shellOperand(eabKey)}`;
  return `${state}, but the shared EAB key ${eabKey} can still enroll any other set of names. ${next}`;
}

function personAccess(person: WorkloadAccess): readonly string[] {
  const { profile, isActive, canEnroll, profiles } = person;
  const state = canEnroll
    ? AT_THE_PROVIDER
    : `This person cannot log in while this node has no [tokens.${profile}] for their provider.`;
  const own = isActive
    ? state
    : `This person can never get a certificate with the profile "${profile}" again.`;
  const others = profiles.filter((name) => name !== profile);
  return [
    own,
    ...others.map(
      (name) => `[tokens.${name}] trusts the same provider, and gives them a separate account.`,
    ),
  ];
}

function workloadAccess(workload: WorkloadAccess): readonly string[] {
  const { account, profile, subject, isActive, canEnroll, profiles } = workload;
  const state = canEnroll
    ? `The workload can still enroll again with any token that [tokens.${profile}] accepts.`
    : `The workload cannot enroll with the profile "${profile}" while this node has no [tokens.${profile}] for its issuer.`;
  const deactivate = `akamu account deactivate ${shellWord(account)}`;
  const own = isActive
    ? `${state} Disable a person at the issuer. To bar a machine's subject "${subject}" permanently, run: ${deactivate}`
    : `The subject "${subject}" can never enroll with the profile "${profile}" again.`;
  const others = profiles.map((name) =>
    name === profile
      ? `Other subjects, such as another branch, may still get the same names. To stop them, change the claims in [tokens.${name}].`
      : `[tokens.${name}] trusts the same issuer, and may accept this subject. Check its claims.`,
  );
  return [own, ...others];
}
