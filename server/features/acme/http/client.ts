// Tells the core who sent a request, as far as the configuration calls for it.

import type { IncomingMessage } from 'node:http';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';

export type RequestOrigin = Pick<WebRequest, 'client' | 'sender'>;

export function describeClient(message: IncomingMessage, config: Config): RequestOrigin {
  const { server, policy } = config;
  const isLimited = (policy.ordersPerAddress ?? policy.accountsPerAddress) !== undefined;
  const address = isLimited ? clientAddress(message, server.trustedProxies) : undefined;
  const sender = describeSender(message, config);
  return { ...(address && { client: rateLimitKey(address) }), ...(sender && { sender }) };
}
