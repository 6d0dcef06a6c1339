// The reference model for EAB keys (RFC 8555 §7.3.4). A configured key works while every node that
// has listed it still does, with the same secret. The rules in model.ts apply.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { MAX_SET_MEMBERS } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { EAB } from '../../../../core/features/acme/records/kinds.ts';
import { toBase64Url } from '../../../../core/lib/bytes.ts';
import { readField } from '../../../check/read-field.ts';
import type { Binding } from '../client/exchange-metadata.ts';
import type { SimCrypto } from '../crypto.ts';
import { SHARED_KID } from '../policy.ts';
import { TEAM_KID } from '../team-key.ts';
import type { ModelStore, StatusText } from './types.ts';

const DENIED = '403 unauthorized';
/** The characters that an entry keeps of a node ID and of a fingerprint. */
const KEPT = 16;

/** The outcomes of a registration. A key binds one account, unless it is shared. */
export function bindingOutcomes(
  binding: Binding,
  thumbprint: string,
  model: ModelStore,
): readonly StatusText[] {
  const { kid } = binding;
  const key = model.get('eab', kid);
  const isShared =
    kid === SHARED_KID ||
    model.policy.sharedEabKeys?.has(kid) ||
    (key && registerMember(key, 'made', 'isShared'));
  // An account that this node lacks may register again.
  const user = readField(EAB, key, 'used')?.account;
  const isFree = isShared || user === undefined || user === model.createdBy(thumbprint);
  if (!isFree || binding.isForged || isRetired(key)) return [DENIED];
  return secretOutcomes(binding, key, model);
}

function secretOutcomes(
  { kid, secret, fingerprint }: Binding,
  key: StoredRecord | undefined,
  { policy, node }: ModelStore,
): readonly StatusText[] {
  const listed = listedSecrets(key);
  if (listed.some((each) => each !== fingerprint)) return [DENIED];
  const configured = policy.eabKeys.get(kid);
  if (configured !== undefined) return [String(configured) === String(secret) ? '201' : DENIED];
  // A node's own file disables the key before the record says so.
  if (listedSecrets(key, node).length > 0 || key?.fields['secret'] === undefined) return [DENIED];
  // The record's sealed secret can be outdated after concurrent edits, or those of an old release.
  const editors = new Set(entriesOf(key).map(([editor]) => editor));
  return kid === TEAM_KID && editors.size !== 1 ? ['201', DENIED] : ['201'];
}

/** Whether a key is revoked, or has had more changes than its record can hold. */
export function isRetired(key: StoredRecord | undefined): boolean {
  return key?.fields['status'] === 'revoked' || entriesOf(key).length >= MAX_SET_MEMBERS;
}

/** The fingerprints in the latest entries of one node, or of all. An empty one is a removal. */
export function listedSecrets(key: StoredRecord | undefined, node?: string): readonly string[] {
  const entries = entriesOf(key).filter(([editor]) => editor === (node?.slice(0, KEPT) ?? editor));
  const latest = entries.filter(([editor, count]) => {
    return !entries.some((other) => other[0] === editor && Number(other[1]) > Number(count));
  });
  return latest.map(([, , fingerprint = '']) => fingerprint);
}

export function fingerprintOf({ primitives }: SimCrypto, kid: string, secret: Uint8Array): string {
  return toBase64Url(primitives.sha256(`eab/${kid} ${toBase64Url(secret)}`)).slice(0, KEPT);
}

/** Each is stored as `NODE:COUNT:FINGERPRINT`. */
function entriesOf(key: StoredRecord | undefined): readonly string[][] {
  return (readField(EAB, key, 'listed') ?? []).map((entry) => entry.split(':'));
}
