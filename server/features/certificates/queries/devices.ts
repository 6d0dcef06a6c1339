// What a client that has enrolled over EST can still do, for the commands that take something from it.

import { registerObject } from '../../../../core/crdt/fields.ts';
import { isGrantInForce } from '../../../../core/features/acme/accounts/grant.ts';
import {
  enrollmentOf,
  NO_KEY,
  type Workload,
  workloadOf,
} from '../../../../core/features/acme/records/enrolled.ts';
import { ACCOUNT, EAB } from '../../../../core/features/acme/records/kinds.ts';
import { accountStatus, externalKeyId } from '../../../../core/features/acme/records/records.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { DEVICE } from '../api/schemas/accounts.ts';
import { findAccounts } from './accounts.ts';
import { recordSource } from './record-reader.ts';

export type Device = Infer<typeof DEVICE>;

/** Empty unless the account has enrolled. */
export async function findEnrolled(
  reader: Reader,
  id: string,
): Promise<{ readonly device?: Device; readonly workload?: Workload }> {
  const account = (await loadRecords(reader, ACCOUNT.name, [id])).get(id);
  if (account === undefined || enrollmentOf(account) === undefined) return {};
  const workload = workloadOf(account);
  const { kid: eabKey, isShared } = registerObject(account.fields['eab']);
  if (typeof eabKey !== 'string') return { ...(workload && { workload }) };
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
