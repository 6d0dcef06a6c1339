// The credentials that the drill hands out, and how their holders try them on a node.
// Invariant: only a client error counts as a refusal.

import type { AcmeClient } from '../rig/acme-client.ts';
import type { AcmeResponse } from '../rig/session.ts';
import { SigningKey } from '../rig/signing-key.ts';
import type { Credential, Endpoint } from './model.ts';
import type { Node } from './node.ts';
import type { Site } from './site.ts';
import { expect } from './violation.ts';

export async function isAccepted({ use, type }: Credential, node: Node): Promise<boolean> {
  const status = await use(node);
  // A withdrawn token is tried after every step, which leads to a lockout.
  const isLockedOut = type === 'token' && status === 429;
  const isClear = status < 300 || isLockedOut || [400, 401, 403].includes(status);
  expect(isClear, `a node accepts or refuses every ${type}`, `${node.name}: HTTP ${status}`);
  return status < 300;
}

/** It is tried on a route for administrators, so a demotion withdraws it too. */
export function operatorToken(site: Site, name: string, token: string): Credential {
  const use = async (node: Endpoint) => (await node.admin('/admin/operators', token)).status;
  return { type: 'token', id: site.uniqueName('token'), holder: name, use };
}

/** The key must be shared, because each use registers another account (RFC 8555 §7.3.4). */
export function eabKey(site: Site, kid: string, secret: string): Credential {
  const register = async (client: AcmeClient): Promise<AcmeResponse> => {
    const { newAccount: url } = await client.session.directory();
    const externalAccountBinding = await client.bindingFor(kid, secret);
    return client.session.post(client, url, { termsOfServiceAgreed: true, externalAccountBinding });
  };
  const use = async (node: Endpoint) =>
    (await site.asClient(node, new SigningKey(), register)).status;
  return { type: 'EAB key', id: site.uniqueName('eab'), holder: kid, use };
}

export function accountKey(site: Site, kid: string, key: SigningKey): Credential {
  const read = ({ session }: AcmeClient) =>
    session.post({ key, kid }, site.baseUrl + new URL(kid).pathname);
  const use = async (node: Endpoint) => (await site.asClient(node, key, read)).status;
  return { type: 'account key', id: site.uniqueName('account'), holder: kid, key, use };
}
