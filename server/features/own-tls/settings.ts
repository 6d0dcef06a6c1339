// The [outbound] section: the client certificate for connections to other servers.

import type { Config, Settings } from '../../config/config.ts';
import type { SettingTable, Values } from '../../config/setting/setting.ts';
import { requiredTogether, type Violation } from '../../config/violation.ts';
import { LOG_DESTINATION } from '../issuance-log/settings.ts';

/** The kinds of server that a node connects to over TLS. */
const DESTINATIONS = ['smtp', 'webhook', 'syslog', LOG_DESTINATION, 'peers', 'oidc'] as const;
export type Destination = (typeof DESTINATIONS)[number];

const OPTIONAL_FILE = { type: 'text', scope: 'node', format: 'path', optional: true } as const;

const OUTBOUND = {
  cert_file: {
    ...OPTIONAL_FILE,
    example: '/etc/akamu/client.pem',
    doc: 'Client certificate chain to present to servers that request one.',
    breaks: 'If unset, Akamu issues and renews its own certificate for the host in base_url.',
  },
  key_file: {
    ...OPTIONAL_FILE,
    example: '/etc/akamu/client-key.pem',
    doc: 'Private key for cert_file.',
  },
  client_cert_for: {
    type: 'choices',
    scope: 'node',
    values: DESTINATIONS,
    min: 0,
    derived: 'all of them if cert_file is set, otherwise only "syslog"',
    example: ['syslog', 'smtp'],
    doc: 'Kinds of server to present the client certificate to.',
    breaks: 'Some servers reject a certificate that they do not trust, even if they need none.',
  },
} satisfies SettingTable;

const OUTBOUND_SECTIONS = {
  outbound: {
    type: 'section',
    doc:
      'TLS for connections to other servers, such as mail servers and peers. They are verified ' +
      "against the system trust store and this node's own CAs.",
    keys: OUTBOUND,
  },
} satisfies SettingTable;

declare module '../../config/config.ts' {
  interface Config extends Values<typeof OUTBOUND_SECTIONS> {}
}

export const settings: Settings = {
  groups: [{ order: 35, keys: OUTBOUND_SECTIONS }],
  complete: completeOutbound,
  errors: [outboundErrors],
};

function completeOutbound(config: Config): Config {
  const { outbound } = config;
  // RFC 5425 §4.2.1 expects a syslog sender to have a certificate.
  const clientCertFor = outbound.certFile === undefined ? (['syslog'] as const) : DESTINATIONS;
  return {
    ...config,
    outbound: { ...outbound, clientCertFor: outbound.clientCertFor ?? clientCertFor },
  };
}

function outboundErrors({ outbound: { certFile, keyFile } }: Config): readonly Violation[] {
  return requiredTogether(['outbound'], 'cert_file', certFile, 'key_file', keyFile);
}
