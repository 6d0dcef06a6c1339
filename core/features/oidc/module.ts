// The OIDC module: people whom an OpenID Connect provider has authenticated become operators.

import type { Module } from '../../runtime/module.ts';
import { logIn } from './login.ts';

export const oidc = {
  commands: { 'oidc-login': { run: logIn, isAcknowledged: true } },
} satisfies Module;
