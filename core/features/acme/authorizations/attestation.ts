// The device-attest-01 challenge (draft-ietf-acme-device-attest-09 §5). The client's response
// contains the attestation, so the challenge is decided at once, and the attested key is stored in
// the authorization. Attestation formats are in server/features/acme/validate/device-attest-01.ts.
// Invariant: a certificate that names a device has the key that was attested for its order.

import { registerMember } from '../../../crdt/fields.ts';
import { first, last } from '../../../crdt/lattice.ts';
import type { Draft } from '../../../crdt/record.ts';
import { fromBase64Url } from '../../../lib/bytes.ts';
import { type DeviceName, isDevice, splitDeviceName } from '../../../lib/names/device.ts';
import { type IdentifierReading, identifierKey } from '../../../lib/names/identifier.ts';
import type { Transaction } from '../app.ts';
import { audit } from '../events.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { ACCOUNT, AUTHORIZATION } from '../records/kinds.ts';
import {
  accountKey,
  authorizationSpec,
  challengeFailure,
  loadAuthorizations,
  nameKey,
  orderSpec,
} from '../records/records.ts';
import type { AccountCall } from '../request.ts';
import { stringMember } from '../web/payload-members.ts';
import { errorObject, malformed, problem } from '../web/problem.ts';

const TYPE = 'device-attest-01';

/** A vendor vouches for everyone's devices. Only TPMs have an attestation CA that the operator runs. */
export function devicesNeedEab({ attestation }: Policy): boolean {
  if (attestation === undefined || attestation.devices || attestation.anyDevice) return false;
  return Object.keys(attestation.roots).some((format) => format !== 'tpm');
}

/** Why policy rejects an account's device, regardless of its attestation. */
export function refusalOfDevice(
  policy: Policy,
  account: Draft,
  name: DeviceName,
): Extract<IdentifierReading, { ok: false }> | undefined {
  const { attestation } = policy;
  if (attestation === undefined) {
    const reason =
      `cannot issue for identifier type ${name.type}: ` +
      'device attestation is not enabled on this server';
    return { ok: false, problem: 'unsupportedIdentifier', reason };
  }
  if (devicesNeedEab(policy) && ACCOUNT.read(account, 'eab') === undefined) {
    const reason =
      `"${name.value}" needs an account that was registered with an EAB key, ` +
      'unless the operator lists it in [attestation] devices';
    return { ok: false, problem: 'rejectedIdentifier', reason };
  }
  const { devices } = attestation;
  if (
    devices === undefined ||
    devices.has(name.value) ||
    devices.has(splitDeviceName(name).serial)
  ) {
    return undefined;
  }
  const reason = `"${name.value}" is not on this server's list of allowed devices`;
  return { ok: false, problem: 'rejectedIdentifier', reason };
}

/** Decides a pending challenge from the client's response. */
export function takeAttestation(
  { tx, policy, signed }: AccountCall,
  authorization: Draft,
  account: Draft,
): void {
  const object = attestationObject(stringMember(signed.payload!, 'attObj'));
  const { identifier, token } = authorizationSpec(authorization);
  if (!isDevice(identifier))
    throw problem('serverInternal', 'device attestation requires a device identifier');
  const reading = tx.primitives.readAttestation({
    object,
    identifier,
    token,
    keyAuthorization: `${token}.${accountKey(account).thumbprint}`,
    roots: policy.attestation?.roots ?? {},
    nowMs: tx.now.wallMs,
  });
  const at = tx.timestamp();
  const details = { authorization: authorization.id, type: TYPE, name: identifier.value };
  if (reading.ok) {
    const { spkiHash, format } = reading.value;
    const validated = first(at, { type: TYPE, atMs: tx.now.wallMs, format, spkiHash });
    tx.put(AUTHORIZATION, authorization.id, { [TYPE]: 'valid', status: 'valid', validated });
    audit(tx, { kind: 'attestation-accepted', ...details, format });
    return;
  }
  const refusal = errorObject('badAttestationStatement', reading.reason);
  const error = last(authorization.fields['error'], at, refusal);
  tx.put(AUTHORIZATION, authorization.id, { ...challengeFailure(authorization, TYPE), error });
  audit(tx, { kind: 'attestation-rejected', ...details, detail: reading.reason });
}

/** Throws unless the CSR's key was attested by every device in the order. */
export function requireAttestedKey(tx: Transaction, order: Draft, spkiHash: string): void {
  const { identifiers, authorizations } = orderSpec(order);
  const proofs = loadAuthorizations(tx, authorizations).filter((proof) => proof !== undefined);
  const attested = proofs.filter(
    (proof) => registerMember(proof, 'validated', 'spkiHash') === spkiHash,
  );
  const names = new Set(attested.map(nameKey));
  if (identifiers.filter(isDevice).every((device) => names.has(identifierKey(device)))) return;
  const detail =
    'the CSR key does not match the attested key; create the CSR with the attested key';
  throw problem('badCSR', detail);
}

function attestationObject(text: string | undefined): Uint8Array {
  if (text === undefined) {
    const detail =
      'the device-attest-01 response must include the device\'s attestation in "attObj"';
    throw malformed(detail);
  }
  const tooLong = `"attObj" is longer than ${ACME_LIMITS.attestationLength} characters`;
  if (text.length > ACME_LIMITS.attestationLength) throw malformed(tooLong);
  const bytes = fromBase64Url(text);
  if (bytes !== undefined) return bytes;
  throw malformed('"attObj" is not unpadded base64url');
}
