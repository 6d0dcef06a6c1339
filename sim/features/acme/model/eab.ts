// The reference model for EAB keys (RFC 8555 §7.3.4). A configured key works while every node that
// has listed it still does, with the same secret. The rules in model.ts apply.

import { registerMember } from '../../../../core/crdt/fields.ts';
import { MAX_SET_MEMBERS } from '../../../../core/crdt/lattice.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { EAB } from '../../../../core/features/acme/records/kinds.ts';
import { toBase64Url } from '../../../../core/lib/bytes.ts';
import { difference } from '../../../check/difference.ts';
import { readField } from '../../../check/read-field.ts';
import type { Scene } from '../../outcome.ts';
import type { Binding } from '../client/exchange-metadata.ts';
import type { SimCrypto } from '../crypto.ts';
import { SHARED_KID } from '../policy.ts';
import type { ModelStore } from './types.ts';

/** The characters that an entry keeps of a node ID and of a fingerprint. */
const KEPT = 16;

/** Whether a node must accept a binding. A key binds one account, unless it is shared. */
export function isBindingValid(binding: Binding, thumbprint: string, model: ModelStore): boolean {
  const { kid } = binding;
  const key = model.get('eab', kid);
  const isShared =
    kid === SHARED_KID ||
    model.policy.sharedEabKeys?.has(kid) ||
    (key !== undefined && registerMember(key, 'made', 'isShared') === true);
  // An account that this node lacks may register again.
  const user = readField(EAB, key, 'used')?.account;
  const isFree = isShared || user === undefined || user === model.createdBy(thumbprint);
  return isFree && !isRetired(key) && isCurrentSecret(binding, key, model);
}

function isCurrentSecret(
  { kid, secret, fingerprint, sealed }: Binding,
  key: StoredRecord | undefined,
  { policy, node }: ModelStore,
): boolean {
  const listed = listedSecrets(key);
  if (listed.some((each) => each !== fingerprint)) return false;
  const configured = policy.eabKeys.get(kid);
  if (configured !== undefined) return String(configured) === String(secret);
  // A node's own file disables the key before the record says so.
  if (listedSecrets(key, node).length > 0) return false;
  const replacement = listed.length > 0 ? readField(EAB, key, 'replacement') : undefined;
  return sealed === readField(EAB, key, 'secret') || sealed === replacement;
}

/** A node that lists a key stores its secret too, for the nodes that do not list it. */
export function wrongListing(kid: string, { world, policy, after }: Scene): string | undefined {
  const key = after('eab', kid);
  const stored = readField(EAB, key, 'replacement') ?? readField(EAB, key, 'secret');
  return difference(
    'secret',
    stored,
    bindingOf(world.crypto, kid, policy.eabKeys.get(kid)!).sealed,
  );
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

export function bindingOf(crypto: SimCrypto, kid: string, secret: Uint8Array): Binding {
  const sealed = toBase64Url(crypto.primitives.seal(`eab/${kid}`, secret));
  return { kid, secret, sealed, fingerprint: fingerprintOf(crypto, kid, secret) };
}

export function fingerprintOf({ primitives }: SimCrypto, kid: string, secret: Uint8Array): string {
  return toBase64Url(primitives.sha256(`eab/${kid} ${toBase64Url(secret)}`)).slice(0, KEPT);
}

/** Each is stored as `NODE:COUNT:FINGERPRINT`. */
function entriesOf(key: StoredRecord | undefined): readonly string[][] {
  return (readField(EAB, key, 'listed') ?? []).map((entry) => entry.split(':'));
}
