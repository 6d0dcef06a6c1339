// The plain-HTTP listener for CRLs and CA certificates, which clients fetch before they can trust
// anything (RFC 5280 §8 warns against serving a CRL over TLS that depends on the same CA).
// Invariant: no signed request or account data passes through here. Never here: the resources under
// /ca/ (core/features/ca/paths.ts).

import type { RequestListener, Server } from 'node:http';
import type { Log } from '../../../io/log.ts';
import type { Config } from '../../config/config.ts';
import { NOT_FOUND, USE_GET } from '../../http/health.ts';
import { createServer, send } from '../../http/server.ts';
import type { Engine } from '../../node/engine.ts';
import { underBasePath } from '../acme/http/base-path.ts';
import { withCrlHealth } from './crl-health.ts';
import { isOcspPost } from './ocsp-http.ts';

/** Creates a server that answers health checks and passes /ca/ reads and OCSP to `next`. */
export function caServer(config: Config, engine: Engine, next: RequestListener, log: Log): Server {
  const routes = withCrlHealth(config, engine, (message, reply) => {
    const { method, url = '' } = message;
    const isRead = method === 'GET' || method === 'HEAD' || isOcspPost(message);
    if (!url.startsWith('/ca/')) send(message, reply, NOT_FOUND);
    else if (isRead) next(message, reply);
    else send(message, reply, USE_GET);
  });
  return createServer(underBasePath(config, routes), log);
}
