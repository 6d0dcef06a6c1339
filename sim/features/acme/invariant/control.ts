// Checks that no authorization becomes valid without proof of control (RFC 8555 §8): a successful
// validation on any node, a device attestation or an email reply. Authorizations that cover more
// than one host must be validated by DNS. Granted names are checked in grants.ts.
// Detects: authorizations that become valid unvalidated; failed validations counted as passed.
// Misses: bugs in the validator itself (sim/features/acme/internet.ts plays both sides).

import { registerMember, storedStatus } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { OFFERED_TYPES } from '../../../../core/features/acme/contract/validation.ts';
import { authorizationSpec } from '../../../../core/features/acme/records/records.ts';
import { fromBase64Url, fromUtf8 } from '../../../../core/lib/bytes.ts';
import { type Checker, type Finding, type Observed, on } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { metadataOf } from '../client/exchange-metadata.ts';
import type { DeviceToken } from '../crypto.ts';
import { authorizationIn } from '../mail.ts';

const INVARIANT = 'an authorization needs a successful validation';

export function control(): Checker {
  /** The authorization and challenge type of every successful validation. */
  const proven = new Set<string>();
  return {
    name: 'control',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    ...on({ step: (seen, world) => judge(proven, seen, world) }),
  };
}

function judge(
  proven: Set<string>,
  { input, effects, node }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  // Sending the challenge email proves nothing.
  const isMail = input.kind === 'validated' && input.attempt.type === 'email-reply-00';
  if (input.kind === 'command' && input.command.kind === 'mail-reply') {
    proven.add(`${authorizationIn(input.command.token)} email-reply-00`);
  }
  if (input.kind === 'validated' && input.result.ok && !isMail) {
    proven.add(`${input.authorization} ${input.attempt.type}`);
  }
  if (input.kind === 'request') {
    const { isGenuine, ids, payload } = metadataOf(input.web);
    const object = payload?.['attObj'];
    if (isGenuine && typeof object === 'string') {
      const token = JSON.parse(fromUtf8(fromBase64Url(object)!)!) as DeviceToken;
      proven.add(`${ids[0]} ${attested(token)}`);
    }
  }
  for (const effect of effects) {
    if (effect.kind === 'persist') {
      if (effect.records.some(({ kind }) => kind === 'authorization')) world.judged();
      const record = effect.records.find((candidate) => isUnproven(proven, candidate));
      if (record !== undefined) {
        const what = `writes ${recordText(record)}, but no validation has succeeded`;
        return recordFinding(world, INVARIANT, node, record.id, what);
      }
    }
    if (effect.kind !== 'validate') continue;
    const { wildcard, type, identifier } = effect.request;
    if (!wildcard || type.startsWith('dns-')) continue;
    const what = `validates the wildcard of ${identifier.value} by ${type}`;
    return recordFinding(world, INVARIANT, node, effect.authorization, what);
  }
  return undefined;
}

function isUnproven(proven: ReadonlySet<string>, record: StoredRecord): boolean {
  if (record.kind !== 'authorization') return false;
  const passed = OFFERED_TYPES.filter((type) => storedStatus(record, type) === 'valid');
  const isGranted = authorizationSpec(record)?.grantedBy !== undefined;
  if (storedStatus(record, 'status') === 'valid' && passed.length === 0) return !isGranted;
  // RFC 9444 §4.1: a response from a host proves control of that host only.
  const isWide = authorizationSpec(record)?.subdomains === true;
  if (isWide && !passed.every((type) => type.startsWith('dns-'))) return true;
  return passed.some((type) => {
    return !proven.has(`${record.id} ${type === 'device-attest-01' ? wanted(record) : type}`);
  });
}

/** The device, key and token that were attested; must equal `wanted` of the authorization. */
function attested({ device, spkiHash, keyAuthorization }: DeviceToken): string {
  return [device, spkiHash, keyAuthorization.split('.')[0]].join();
}

function wanted(record: StoredRecord): string {
  const { identifier, token } = authorizationSpec(record);
  return [identifier.value, registerMember(record, 'validated', 'spkiHash'), token].join();
}
