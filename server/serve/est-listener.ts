// The listener for EST, which always has TLS, and a certificate of its own.

import { constants } from 'node:crypto';
import type { Server } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import { countRequest } from '../features/client-health/outcomes/exchange.ts';
import { withCrossSignedChain } from '../features/enrollment/chains.ts';
import { type EnrollmentOptions, estHandler } from '../features/enrollment/est.ts';
import { identitySource } from '../features/own-tls/server-identity.ts';
import { withCrlHealth } from '../features/revocation/crl-health.ts';
import { isWithdrawn } from '../features/revocation/own-revocation.ts';
import { acceptProxyProtocol } from '../http/client-address.ts';
import { createServer } from '../http/server.ts';
import { ListenerTls } from '../http/tls.ts';
import type { ServerNode } from './node.ts';

/**
 * Takes any client certificate, because the core compares it with the stored one. Each connection
 * proves its key in one full handshake.
 */
const ANY_CLIENT = {
  requestCert: true,
  rejectUnauthorized: false,
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
};

export function estTls(node: ServerNode): ListenerTls {
  const { config, engine, log } = node;
  const issuing = () => withCrossSignedChain(node.issuer(), Date.now());
  const source = identitySource(config, issuing, engine.record, engine.isClockWrong);
  const isDue = (serial: string) => isWithdrawn(engine.operator(), serial);
  return new ListenerTls(config, source, log, () => ANY_CLIENT, isDue);
}

/** Without `tls`, EST is off, and the server is never bound. */
export function estServer(node: ServerNode, tls: ListenerTls | undefined): Server {
  const { config, live, engine, log } = node;
  const handler = estHandler({ ...enrollmentOptions(node), issuerKeys: node.issuerKeys });
  const server = createServer(withCrlHealth(config, engine, handler), log, tls?.options);
  acceptProxyProtocol(server, () => live.current.server, log);
  tls?.keep(server as TlsServer);
  return server;
}

export function enrollmentOptions(node: ServerNode): EnrollmentOptions {
  const { live, engine, log } = node;
  return {
    config: () => live.current,
    policy: () => node.policy,
    node: (sender) => (engine.admitsClient() ? engine.operator(undefined, sender) : 'stopped'),
    observe: (exchange, seconds) => {
      countRequest(node.metrics, log, exchange, seconds);
      node.outcomes.noteExchange(exchange);
    },
    log,
  };
}
