// ACME requests that concern devices: one registers an account with a device's EAB key, and one claims
// to come from a device's keyless account. Each is sent once.

import { fromBase64Url } from '../../../core/lib/bytes.ts';
import type { WebRequest } from '../../../core/lib/web.ts';
import type { Reply } from '../../world/observation.ts';
import { boundBy } from '../acme/client/account.ts';
import { headerOf } from '../acme/client/exchange-metadata.ts';
import {
  plainRequest,
  type RequestSpec,
  type Signer,
  signedRequest,
} from '../acme/client/request.ts';
import { BASE_URL } from '../acme/policy.ts';
import type { Operator } from '../operator.ts';
import type { DeviceKey } from './keys.ts';

export function register(operator: Operator, node: number, { site, kid, secret }: DeviceKey): void {
  const { world } = operator;
  const key = world.crypto.newKey(`rival-${kid}`);
  const payload = { termsOfServiceAgreed: true };
  const spec: RequestSpec = { target: '/acme/new-account', payload, bareKey: key };
  const signer = { key, address: `192.0.2.${site % 256}` };
  sendSigned(operator, node, signer, boundBy(world, spec, kid, fromBase64Url(secret)!));
}

/** `pick` selects what the request would do. */
export function impersonate(operator: Operator, node: number, account: string, pick: number): void {
  const target = `/acme/account/${account}`;
  const specs: readonly RequestSpec[] = [
    { target, payload: 'look' },
    { target, payload: { status: 'deactivated' } },
    { target: '/acme/new-order', payload: { identifiers: [{ type: 'dns', value: 'a.example' }] } },
  ];
  const signer = { key: operator.world.crypto.newKey('impostor'), account: BASE_URL + target };
  sendSigned(operator, node, signer, specs[pick % specs.length]!);
}

function sendSigned(operator: Operator, node: number, signer: Signer, spec: RequestSpec): void {
  const { world } = operator;
  const send = (web: WebRequest, replied?: (reply: Reply | undefined) => void): void =>
    operator.send((end) => world.send(world.options.clients, node, web, end), replied);
  send(plainRequest('/acme/new-nonce'), (reply) => {
    const nonce = reply?.kind === 'response' && headerOf(reply.response, 'Replay-Nonce');
    if (nonce) send(signedRequest(BASE_URL, signer, spec, nonce));
  });
}
