// The settings of [attestation]: whom this CA believes about devices (device-attest-01).
// Invariant: typed by the interfaces of config.ts; by default nobody.

import type { AttestationConfig } from './config.ts';
import type { Keys } from './setting.ts';

export const ATTESTATION: Keys<AttestationConfig> = {
  devices: {
    type: 'texts',
    format: 'text',
    min: 0,
    max: 20000,
    default: [],
    example: ['C02XK1ABCD', '9112233'],
    doc: 'Serial numbers of the devices that may get certificates.',
    breaks:
      'If empty, any device from a trusted vendor can get a certificate for its serial ' +
      'number, including devices you do not own.',
  },
  apple_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/apple-enterprise-attestation-root.pem'],
    doc:
      'Apple attestation root certificates, for Macs, iPhones and other devices with an ACME ' +
      'payload.',
  },
  step_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/yubico-piv-ca-1.pem'],
    doc: 'Root certificates for the "step" format, which Smallstep\'s client uses for YubiKeys.',
  },
  tpm_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/attestation-ca.pem'],
    doc: 'Root certificates of the CA that certifies your TPM attestation keys.',
  },
};
