// The enrollment module: certificates for devices and workloads, which speak EST (RFC 7030) instead of ACME.

import type { Module } from '../../runtime/module.ts';
import type { AcmeApp } from '../acme/app.ts';
import { enroll } from './enroll.ts';

export const enrollment = {
  commands: { enroll: { run: enroll, isAcknowledged: true } },
} satisfies Module<AcmeApp>;
