// device-attest-01 (draft-ietf-acme-device-attest-09 §5) with simulated devices and vendors.

import { generateKeyPairSync, hash, X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { AttestationQuestion } from '../../../../core/lib/attestation.ts';
import { toBase64, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { DeviceName } from '../../../../core/lib/names/device.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { sequence } from '../../../../io/pki/der.ts';
import { encodeDeviceName } from '../../../../io/pki/device-name.ts';
import { readAttestation } from './device-attest-01.ts';
import {
  apple,
  appleObject,
  attestation,
  certified,
  encodeCbor,
  type Holder,
  NOW_MS,
  newKeys,
  root,
  stepObject,
  yubikey,
} from './testing/device.ts';

const TOKEN = 'evaGxfADs6pSRb2LAv9IZf17Dt3juxGJ-PCt92wr-oA';
const KEY_AUTHORIZATION = `${TOKEN}.thumbprint`;

const ROOT = root();
/** The certificate that a YubiKey signs attestations with is stored on the device. */
const YUBIKEY = certified(ROOT, { name: 'YubiKey f9', pathLength: 0 });
const SLOT = certified(YUBIKEY, { extensions: yubikey(9_112_233) });
const SERIAL: DeviceName = { type: 'permanent-identifier', value: '9112233' };

function attest(
  object: Uint8Array,
  changes: Partial<AttestationQuestion> = {},
): ReturnType<typeof readAttestation> {
  const roots = { step: [toBase64(ROOT.der)], apple: [toBase64(ROOT.der)] };
  const question = { identifier: SERIAL, token: TOKEN, keyAuthorization: KEY_AUTHORIZATION };
  return readAttestation({ object, ...question, roots, nowMs: NOW_MS, ...changes });
}

function refusal(
  object: Uint8Array,
  reason: RegExp,
  changes: Partial<AttestationQuestion> = {},
): void {
  const reading = attest(object, changes);
  assert.is(reading.ok, false, `it should say ${reason}`);
  if (!reading.ok) assert.match(reading.reason, reason);
}

function accepts(
  object: Uint8Array,
  { publicKey }: Pick<Holder, 'publicKey'>,
  changes: Partial<AttestationQuestion> = {},
): void {
  const reading = attest(object, changes);
  assert.ok(reading.ok, reading.ok ? '' : reading.reason);
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  if (reading.ok) assert.is(reading.value.spkiHash, hash('sha256', spki, 'base64url'));
}

test('§5: a YubiKey attests the key in a slot', () => {
  accepts(stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION), SLOT);
});

test('an overlong serial number is refused', () => {
  const slot = certified(YUBIKEY, { extensions: yubikey(1n << 256n) });
  refusal(stepObject([slot, YUBIKEY], KEY_AUTHORIZATION), /YubiKey serial number is too long/);
});

test('no signature is verified with a key that does not chain to a trusted root', () => {
  const untrusted = certified(root({ name: 'Stranger' }), { name: 'Other', pathLength: 0 });
  const object = stepObject([certified(untrusted, {}), untrusted], KEY_AUTHORIZATION);
  const { verify } = X509Certificate.prototype;
  let verifications = 0;
  X509Certificate.prototype.verify = function (key) {
    verifications++;
    return verify.call(this, key);
  };
  try {
    refusal(object, /does not chain to a trusted root/);
  } finally {
    X509Certificate.prototype.verify = verify;
  }
  assert.is(verifications, 0);
});

test("an attestation's CAs may come in any order, mixed with unrelated ones", () => {
  const upper = certified(ROOT, { name: 'Upper', pathLength: 2 });
  const lower = certified(upper, { name: 'Lower', pathLength: 1 });
  const device = certified(lower, { name: 'In the device', pathLength: 0 });
  const slot = certified(device, { extensions: yubikey(9_112_233) });
  const untrusted = certified(root({ name: 'Stranger' }), { pathLength: 0 });
  accepts(stepObject([slot, upper, untrusted, device, lower], KEY_AUTHORIZATION), slot);
  refusal(stepObject([slot, upper, device], KEY_AUTHORIZATION), /does not chain to a trusted root/);
});

test("the trust anchor may be any CA in the device's chain", () => {
  const roots = { step: [toBase64(YUBIKEY.der)] };
  accepts(stepObject([SLOT], KEY_AUTHORIZATION), SLOT, { roots });
});

test('a chain through a non-CA, or beyond a path length limit, is rejected', () => {
  const friend = certified(SLOT, { name: 'Friend', extensions: yubikey(1) });
  const named = { identifier: { type: 'permanent-identifier', value: '1' } } as const;
  refusal(
    stepObject([friend, SLOT, YUBIKEY], KEY_AUTHORIZATION),
    /does not chain to a trusted root/,
    named,
  );
  const further = certified(YUBIKEY, { name: 'Further', pathLength: 0 });
  const slot = certified(further, { extensions: yubikey(1) });
  refusal(
    stepObject([slot, further, YUBIKEY], KEY_AUTHORIZATION),
    /does not chain to a trusted root/,
    named,
  );
});

test('a root of the same name with another key is not the root', () => {
  const twin = certified(root(), { name: 'YubiKey f9', pathLength: 0 });
  const slot = certified(twin, { extensions: yubikey(9_112_233) });
  refusal(stepObject([slot, twin], KEY_AUTHORIZATION), /does not chain to a trusted root/);
  refusal(stepObject([slot, YUBIKEY], KEY_AUTHORIZATION), /does not chain to a trusted root/);
});

test('certificates are accepted only within their validity period', () => {
  const ended = certified(YUBIKEY, {
    extensions: yubikey(9_112_233),
    notAfterMs: NOW_MS - DAY_MS,
  });
  refusal(
    stepObject([ended, YUBIKEY], KEY_AUTHORIZATION),
    /is expired or not yet valid \(valid from/,
  );
  accepts(stepObject([ended, YUBIKEY], KEY_AUTHORIZATION), ended, { nowMs: NOW_MS - 2 * DAY_MS });
  const over = certified(ROOT, { name: 'Over', pathLength: 0, notAfterMs: NOW_MS - DAY_MS });
  const slot = certified(over, { extensions: yubikey(9_112_233) });
  refusal(stepObject([slot, over], KEY_AUTHORIZATION), /does not chain to a trusted root/);
});

test('§5: an attestation for another challenge or account is refused', () => {
  const object = stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION);
  const reason = /did not sign this challenge's key authorization/;
  refusal(object, reason, { keyAuthorization: `${TOKEN}.other` });
  refusal(object, reason, { keyAuthorization: 'other.thumbprint' });
  const thief = { ...SLOT, privateKey: newKeys().privateKey };
  refusal(stepObject([thief, YUBIKEY], KEY_AUTHORIZATION), reason);
});

test('§5: an attestation for another device is rejected, and the error names that device', () => {
  const object = stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION);
  for (const value of ['9112234', '09112233', '9112233/1.2.3']) {
    const identifier = { type: 'permanent-identifier', value } as const;
    refusal(object, /is for permanent-identifier "9112233", not for the device in the order/, {
      identifier,
    });
  }
  const identifier = { type: 'hardware-module', value: '9112233/1.2.3' } as const;
  refusal(object, /not for the device in the order/, { identifier });
  const nameless = certified(YUBIKEY);
  refusal(stepObject([nameless, YUBIKEY], KEY_AUTHORIZATION), /for an unidentified device/);
});

test("§3.2, §4.2: names in a device's certificate are matched together with their OIDs", () => {
  const names: readonly DeviceName[] = [
    { type: 'permanent-identifier', value: 'Gerät 7/1.2.3.4' },
    { type: 'hardware-module', value: 'ABCD/2.999.1' },
  ];
  const extensions = new Map([['2.5.29.17', sequence(...names.map(encodeDeviceName))]]);
  const device = certified(YUBIKEY, { extensions });
  const object = stepObject([device, YUBIKEY], KEY_AUTHORIZATION);
  for (const identifier of names) accepts(object, device, { identifier });
  const identifier = { type: 'permanent-identifier', value: 'Gerät 7' } as const;
  refusal(object, /not for the device in the order/, { identifier });
});

test('RSA, P-384 and Ed25519 keys can also attest', () => {
  const kinds = [
    [generateKeyPairSync('rsa', { modulusLength: 2048 }), [-257, 'sha256']],
    [newKeys('P-384'), [-35, 'sha384']],
    [generateKeyPairSync('ed25519'), [-8, null]],
  ] as const;
  for (const [keys, scheme] of kinds) {
    const slot = certified(YUBIKEY, { extensions: yubikey(9_112_233), keys });
    accepts(stepObject([slot, YUBIKEY], KEY_AUTHORIZATION, scheme), slot);
    refusal(stepObject([slot, YUBIKEY], 'other', scheme), /did not sign/);
  }
  refusal(stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION, [-257, 'sha256']), /did not sign/);
  refusal(
    stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION, [5, 'sha256']),
    /"alg" is not a supported/,
  );
});

test('an unknown format, or one without a root, is rejected', () => {
  const object = stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION);
  refusal(object, /does not accept the attestation format "step"/, { roots: {} });
  refusal(attestation('packed', {}), /\("fmt"\) is "packed"; supported formats are/);
  refusal(encodeCbor({ fmt: 'step' }), /sent no attestation/);
  refusal(encodeCbor({}), /\("fmt"\) is absent/);
  refusal(toUtf8('{}'), /not valid CBOR/);
});

test('Apple attests a device by serial number or UDID, and for one token', () => {
  const extensions = apple('C02XK1ABCD', '00008030-001A', TOKEN);
  const device = certified(YUBIKEY, { extensions, keys: newKeys('P-384') });
  const object = appleObject([device, YUBIKEY]);
  for (const value of ['C02XK1ABCD', '00008030-001A']) {
    accepts(object, device, { identifier: { type: 'permanent-identifier', value } });
  }
  const identifier = { type: 'permanent-identifier', value: 'C02XK1ABCD' } as const;
  refusal(object, /was not created for this challenge/, { identifier, token: 'other' });
  const old = new Map([...extensions].slice(0, 2));
  const stale = appleObject([certified(YUBIKEY, { extensions: old }), YUBIKEY]);
  refusal(stale, /was not created for this challenge/, { identifier });
  refusal(object, /is for permanent-identifier "C02XK1ABCD"/);
});

test('arbitrary bytes yield a readable error', () => {
  const good = Buffer.from(stepObject([SLOT, YUBIKEY], KEY_AUTHORIZATION));
  for (let at = 0; at < good.length; at += 23) {
    assert.is(attest(good.subarray(0, at)).ok, false);
    const mutated = Uint8Array.from(good);
    mutated[at]! ^= 1 << (at % 8);
    const reading = attest(mutated);
    if (!reading.ok) assert.ok(reading.reason.length > 10 && reading.reason.length <= 700);
  }
});

test.run();
