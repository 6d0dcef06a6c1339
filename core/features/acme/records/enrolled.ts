// How the records of accounts and certificates show that they came from an enrollment
// (core/features/enrollment). Released nodes accept these records, and ignore the mark.

import { registerMember } from '../../../crdt/fields.ts';
import type { Draft } from '../../../crdt/record.ts';
import { object, string } from '../../../crdt/shape.ts';
import { toId } from '../../../lib/id.ts';
import type { Primitives } from '../../../lib/primitives.ts';

/** The protocol and the credential. An account has those of its first certificate. */
export const ENROLLMENTS = ['est-password', 'est-certificate', 'est-token', 'login'] as const;
export type Enrollment = (typeof ENROLLMENTS)[number];

/** The issuer and subject of a token or a login, and the profile whose `[tokens]` accepted it. */
export type Workload = {
  readonly profile: string;
  readonly issuer: string;
  readonly subject: string;
};

type Hashes = Pick<Primitives, 'sha256'>;

const isWorkload = object({ profile: string, issuer: string, subject: string });

/** The key of every enrolled account. No real key has this thumbprint, and it verifies no signature. */
export const NO_KEY = { jwk: {}, thumbprint: 'none', spkiHash: 'none' } as const;

/** Undefined for an account or a certificate that did not come from an enrollment. */
export function enrollmentOf(record: Draft): Enrollment | undefined {
  const stored = registerMember(record, 'made', 'enrollment');
  return ENROLLMENTS.find((known) => known === stored);
}

/** Undefined for an account or a certificate that did not come from a token or a login. */
export function workloadOf(record: Draft): Workload | undefined {
  const stored = registerMember(record, 'made', 'workload');
  return isWorkload(stored) ? stored : undefined;
}

export function workloadAccountId(hashes: Hashes, { profile, issuer, subject }: Workload): string {
  return enrolledAccountId(hashes, ['token', profile, issuer, subject]);
}

export function enrolledAccountId(hashes: Hashes, parts: readonly string[]): string {
  return toId(hashes.sha256(`keyless/${JSON.stringify(parts)}`).subarray(0, 20));
}
