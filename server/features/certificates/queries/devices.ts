// What a device that has enrolled over EST can still do, for the commands that take something from it.
// Invariant: it follows the rules of core/features/enrollment/holder.ts, by this node's database.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { enrollmentOf, NO_KEY } from '../../../../core/features/acme/records/enrolled.ts';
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

/** Undefined unless the account has enrolled. */
export async function findDevice(reader: Reader, id: string): Promise<Device | undefined> {
  const account = (await loadRecords(reader, ACCOUNT.name, [id])).get(id);
  const eabKey = account && enrollmentOf(account) && ACCOUNT.read(account, 'eab')?.kid;
  if (account === undefined || eabKey === undefined) return undefined;
  const [key] = (await loadRecords(reader, EAB.name, [externalKeyId({ sha256 }, eabKey)])).values();
  const isKeyActive = key !== undefined && EAB.read(key, 'status') === 'active';
  const isValid = accountStatus(recordSource(key ? [key] : [], Date.now()), account) === 'valid';
  return {
    account: id,
    eabKey,
    canRenew: isValid && isKeyActive,
    canEnrollOthers: isKeyActive && registerMember(account, 'eab', 'isShared') === true,
  };
}

export async function hasDevices(reader: Reader, eabKey: string): Promise<boolean> {
  const search = { eabKey, key: NO_KEY.thumbprint, limit: 1 };
  return (await findAccounts(reader, search, Date.now())).items.length > 0;
}
