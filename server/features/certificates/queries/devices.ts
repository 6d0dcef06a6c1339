// What a client that has enrolled without ACME can still do, for the commands that take something from it.

import { registerObject } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { isGrantInForce } from '../../../../core/features/acme/accounts/grant.ts';
import {
  enrollmentOf,
  NO_KEY,
  type Workload,
  workloadAccountId,
  workloadOf,
} from '../../../../core/features/acme/records/enrolled.ts';
import { ACCOUNT, COMPROMISED_KEY, EAB } from '../../../../core/features/acme/records/kinds.ts';
import {
  accountStatus,
  certificateSpec,
  externalKeyId,
} from '../../../../core/features/acme/records/records.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { Config } from '../../../config/config.ts';
import type { DEVICE, WORKLOAD_ACCESS } from '../api/schemas/accounts.ts';
import { findAccounts } from './accounts.ts';
import { recordSource } from './record-reader.ts';
import type { SameHolder } from './same-holder.ts';

export type Device = Infer<typeof DEVICE>;
export type WorkloadAccess = Infer<typeof WORKLOAD_ACCESS>;
export type Enrolled = Pick<SameHolder, 'enrollment' | 'device' | 'workload' | 'person'>;

/** What the holder of a certificate can still do. Accounts belong to no CA, so `cas` hides them. */
export async function findHolder(
  reader: Reader,
  config: Config,
  certificate: StoredRecord,
  cas: readonly string[] | undefined,
): Promise<Enrolled> {
  const enrollment = enrollmentOf(certificate);
  if (enrollment === undefined) return {};
  const { account, spkiHash } = certificateSpec(certificate);
  const holder = cas === undefined ? await findEnrolled(reader, config, account) : {};
  if (holder.device === undefined) return { ...holder, enrollment };
  const reports = await loadRecords(reader, COMPROMISED_KEY.name, [spkiHash]);
  return { enrollment, device: { ...holder.device, hasCompromisedKey: reports.size > 0 } };
}

/** The accounts that the subject of a token or a login has, or would get, in its issuer's sections. */
export function subjectAccounts(config: Config, certificate: StoredRecord) {
  const workload = workloadOf(certificate);
  return workload && { accounts: accountsIn(profilesOf(config, workload.issuer), workload) };
}

export function accountsIn(profiles: readonly string[], subject: Workload): string[] {
  return profiles.map((profile) => workloadAccountId({ sha256 }, { ...subject, profile }));
}

function profilesOf({ tokens }: Config, issuer: string): string[] {
  return [...tokens].flatMap(([profile, section]) => (section.issuer === issuer ? [profile] : []));
}

/** Empty unless the account has enrolled. */
export async function findEnrolled(reader: Reader, config: Config, id: string): Promise<Enrolled> {
  const account = (await loadRecords(reader, ACCOUNT.name, [id])).get(id);
  if (account === undefined || enrollmentOf(account) === undefined) return {};
  const workload = workloadOf(account);
  if (workload !== undefined) {
    const profiles = profilesOf(config, workload.issuer);
    const isActive = ACCOUNT.read(account, 'status') === 'valid';
    const canEnroll = isActive && profiles.includes(workload.profile);
    const access = { ...workload, account: id, isActive, canEnroll, profiles };
    // The account may date from before its section had `client_secret`.
    const isPerson =
      enrollmentOf(account) === 'login' || config.tokens.get(workload.profile)?.clientSecret;
    return isPerson ? { person: access } : { workload: access };
  }
  const { kid: eabKey, isShared } = registerObject(account.fields['eab']);
  if (typeof eabKey !== 'string') return {};
  const [key] = (await loadRecords(reader, EAB.name, [externalKeyId({ sha256 }, eabKey)])).values();
  const isGranted = isGrantInForce(eabKey, account, key);
  const isValid = accountStatus(recordSource(key ? [key] : [], Date.now()), account) === 'valid';
  const canEnrollOthers = isGranted && isShared === true;
  return { device: { account: id, eabKey, canRenew: isGranted && isValid, canEnrollOthers } };
}

export async function hasDevices(reader: Reader, eabKey: string): Promise<boolean> {
  const search = { eabKey, key: NO_KEY.thumbprint, limit: 1 };
  return (await findAccounts(reader, search, Date.now())).items.length > 0;
}
