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
    doc: 'Serial numbers of the devices that may have certificates; empty means any of these makers.',
    breaks: 'While it is empty, strangers with a device of theirs can have one for its number.',
  },
  apple_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/apple-enterprise-attestation-root.pem'],
    doc: 'Files with the roots of Apple, for the ACME payload of Macs, iPhones and others.',
    breaks: 'Whoever has the key of a root can pass for any device.',
  },
  step_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/yubico-piv-ca-1.pem'],
    doc: 'The same for the format "step", which smallstep\'s client sends for YubiKeys.',
    breaks: 'As above.',
  },
  tpm_roots: {
    type: 'texts',
    format: 'path',
    min: 0,
    max: 100,
    default: [],
    example: ['/etc/akamu/attestation-ca.pem'],
    doc: 'The same for TPMs: roots of the CA that certifies their attestation keys.',
    breaks: 'As above.',
  },
};
