// Tells the core who sent a request, as far as the configuration calls for it.

import type { IncomingMessage } from 'node:http';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';

export type RequestOrigin = Pick<WebRequest, 'client' | 'sender'>;

/** Tells clients without an account apart. Behind a proxy, only their software may differ. */
export function clientKey(message: IncomingMessage, { server }: Config): string {
  const address = clientAddress(message, server.trustedProxies) ?? '';
  return `${rateLimitKey(address)} ${message.headers['user-agent']}`;
}

export function describeClient(message: IncomingMessage, config: Config): RequestOrigin {
  const { server, policy } = config;
  const isLimited = (policy.ordersPerAddress ?? policy.accountsPerAddress) !== undefined;
  const address = isLimited ? clientAddress(message, server.trustedProxies) : undefined;
  const sender = describeSender(message, config);
  return { ...(address && { client: rateLimitKey(address) }), ...(sender && { sender }) };
}
