// Tells the core who sent a request, as far as the configuration calls for it.

import type { IncomingMessage } from 'node:http';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, rateLimitKey } from '../../../http/client-address.ts';

export type ClientDetails = Pick<WebRequest, 'client'>;

export function describeClient(
  message: IncomingMessage,
  { server, policy }: Config,
): ClientDetails {
  const isLimited = (policy.ordersPerAddress ?? policy.accountsPerAddress) !== undefined;
  const address = clientAddress(message, server.trustedProxies);
  return {
    ...(isLimited && address !== undefined && { client: rateLimitKey(address) }),
  };
}
