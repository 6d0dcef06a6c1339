// The settings of [outbound]: the client certificate for outgoing TLS connections.

import { DESTINATIONS, type OutboundConfig } from './config.ts';
import type { Keys } from './setting.ts';

export const OUTBOUND: Keys<OutboundConfig> = {
  cert_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/etc/akamu/client.pem',
    doc: 'Client certificate chain to present to servers that request one.',
    breaks: 'If unset, Akamu issues and renews its own certificate for the host in base_url.',
  },
  key_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/etc/akamu/client-key.pem',
    doc: 'Private key for cert_file.',
  },
  client_cert_for: {
    type: 'choices',
    values: DESTINATIONS,
    min: 0,
    derived: 'all of them if cert_file is set, otherwise only "syslog"',
    example: ['syslog', 'smtp'],
    doc: 'Kinds of server to present the client certificate to.',
    breaks: 'Some servers reject a certificate that they do not trust, even if they need none.',
  },
};
