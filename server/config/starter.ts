// Builds the short configuration that `akamu init` writes from a few answers: the settings that
// differ from the defaults, plus a few commonly needed ones, commented out.
// Invariant: the file loads without warnings, and still loads with every setting uncommented.
// Settings are commented out as `#key`, and prose is written as `# text`.

import { NEW_CLUSTER_TTL_SECS } from '../../core/lease/leases.ts';
import { listenText } from '../../io/address.ts';
import { isLoopbackHost } from '../../io/own-addresses.ts';
import { tomlText } from './edit.ts';

export interface Answers {
  /** A DNS name or an IP address by which clients reach the server. */
  readonly host: string;
  /** The port that clients use, which in a cluster is the load balancer's. */
  readonly port: number;
  readonly caName: string;
  readonly organization: string;
  /** The only domains and networks that the CA can certify; any if absent or empty. */
  readonly nameConstraints?: readonly string[];
  /** The CA keys are not encrypted if this is absent or empty. */
  readonly keyPasswordFile?: string;
  readonly forbidKeyReplication?: boolean;
  /** Certificates are kept forever if this is absent. */
  readonly retentionDays?: number | undefined;
  /** In CIDR notation. */
  readonly networks: readonly string[];
  /** The wildcard address: `0.0.0.0` or `::`. */
  readonly everywhere: string;
  /** For the first node of a cluster: the IP address at which other nodes reach it. */
  readonly nodeAddress?: string;
  /** For a CA that was taken over from another program. */
  readonly takenOver?: {
    /** Settings of `[[ca]]`, which take the place of `caName` and `organization`. */
    readonly settings: { readonly [setting: string]: string | boolean };
    /** Whether its chain allows client certificates. */
    readonly allowsClients: boolean;
  };
}

export const SUGGESTED_RETENTION_DAYS = 90;

export const HTTPS_PORT = 443;
const HTTP_PORT = 80;
const FIRST_UNPRIVILEGED_PORT = 1024;
/** Unprivileged ports. */
const ACME_PORT = 8443;
const PLAIN_PORT = 8080;
const TRIAL_BALANCER_PORT = 9443;
const ADMIN_PORT = 8081;
export const GOSSIP_PORT = 8082;
/** Unprivileged validation ports, for trying Akamu on a single machine. */
export const TRIAL_PORTS = 'http_validation_port = 5002\ntls_alpn_validation_port = 5001\n';

export const SHORT_FILE_HEADER = `# Settings not listed here use their defaults. To see all of them, run:
# akamu init --full --config full.toml
`;

const MANUAL_PROFILE = `
# Operators can still issue client certificates, with: akamu cert sign
[policy.accounts.manual]
profile = "manual"

[profiles.providers.local.profiles.manual]
description = "TLS servers and clients, issued by an operator"
key_usage = ["digital_signature", "key_encipherment"]
eku = ["server_auth", "client_auth"]
allowed_accounts = ["manual"]
`;

/** The ports of the other listeners. */
export const RESERVED_PORTS: readonly number[] = [HTTP_PORT, PLAIN_PORT, ADMIN_PORT, GOSSIP_PORT];

/** The port for clients if the operator chooses none. No node needs root for it. */
export function defaultPort(host: string, isCluster: boolean): number {
  if (!isCluster) return ACME_PORT;
  return isLoopbackHost(host) ? TRIAL_BALANCER_PORT : HTTPS_PORT;
}

/** In a cluster, the load balancer listens on the clients' port. */
export function needsRoot({ nodeAddress, port }: Answers): boolean {
  return !nodeAddress && port < FIRST_UNPRIVILEGED_PORT;
}

export function starterConfig(answers: Answers): string {
  const { host, port, networks, nodeAddress, retentionDays } = answers;
  const isTrial = isLoopbackHost(host);
  const name = host.includes(':') ? `[${host}]` : host;
  const address = isTrial ? (nodeAddress ?? '127.0.0.1') : answers.everywhere;
  const plainPort = port === HTTPS_PORT ? HTTP_PORT : PLAIN_PORT;
  const [acmeSuffix, plainSuffix] = port === HTTPS_PORT ? ['', ''] : [`:${port}`, `:${plainPort}`];
  // In a cluster, the load balancer serves the ports in the URLs.
  const [ownPort, ownPlainPort] = nodeAddress ? [ACME_PORT, PLAIN_PORT] : [port, plainPort];
  const crlLine = `crl_url = ${tomlText(`http://${name}${plainSuffix}/ca/default/crl`)}\n`;
  return `${SHORT_FILE_HEADER}
listen_addr = ${tomlText(listenText(address, ownPort))}
base_url = ${tomlText(`https://${name}${acmeSuffix}`)}
${isTrial ? '' : plainListener(listenText(address, ownPlainPort))}
[[ca]]
${nameLines(answers)}${constraintLines(answers)}${passwordLines(answers)}${isTrial ? '' : crlLine}
# Certificate lifetime. ACME clients renew automatically.
#validity_days = 90

[server]
# Private networks that the CA may connect to when it validates a host.
# Public addresses are always allowed.
validation_networks = [${networks.map(tomlText).join(', ')}]
${isTrial ? trialPort() : ''}
# Require an EAB key to register. Create keys with: akamu eab create
#external_account_required = true

# Permanently delete certificates this long after they expire.
${retentionDays ? '' : '#'}certificate_retention_days = ${retentionDays ?? SUGGESTED_RETENTION_DAYS}

# Never send a new CA key to other nodes. You then copy it to each one yourself.
${answers.forbidKeyReplication ? '' : '#'}forbid_key_replication = true
${nodeAddress === undefined ? '' : clusterSections(nodeAddress)}${profileSections(answers)}
# Use PostgreSQL or MariaDB instead of SQLite. Each node needs its own database.
#[database]
#url = "postgres://akamu:PASSWORD@db.example.com/akamu"
`;
}

function nameLines({ caName, organization, takenOver }: Answers): string {
  const comment = takenOver
    ? 'This CA was taken over. Its name and key type come from its certificate.'
    : '`akamu ca create` creates the CA. Its name cannot be changed afterwards.';
  const settings = Object.entries(takenOver?.settings ?? { common_name: caName, organization });
  return `# ${comment}\n${settings.map(([name, value]) => `${name} = ${tomlText(value)}\n`).join('')}`;
}

function constraintLines({ nameConstraints = [] }: Answers): string {
  if (nameConstraints.length === 0) return '';
  return `# Clients reject certificates for other names. Adding one later takes a new root.
name_constraints = [${nameConstraints.map(tomlText).join(', ')}]
`;
}

function passwordLines({ keyPasswordFile }: Answers): string {
  if (!keyPasswordFile) return '';
  return `# The CA keys are encrypted with the password in this file.
key_password_file = ${tomlText(keyPasswordFile)}
require_encrypted_key = true
`;
}

function profileSections({ takenOver }: Answers): string {
  if (takenOver === undefined) return '';
  return `
# A VPN or Wi-Fi that trusts this CA may admit anyone with a client certificate.
# So devices, too, get server certificates only.
[policy]
profile = "tlsserver"

[profiles.providers.local]
type = "builtin"

[profiles.providers.local.profiles.tlsserver]
description = "TLS servers"
key_usage = ["digital_signature", "key_encipherment"]
eku = ["server_auth"]
${takenOver.allowsClients ? MANUAL_PROFILE : ''}`;
}

function plainListener(listener: string): string {
  return `
# Plain HTTP listener for CRLs, OCSP and CA certificates.
ca_listen_addr = ${tomlText(listener)}
`;
}

function clusterSections(address: string): string {
  // The nodes of a trial share a machine, so each needs its own address for every listener.
  const admin = `\n[admin]\nlisten_addr = ${tomlText(listenText(address, ADMIN_PORT))}\n`;
  return `${isLoopbackHost(address) ? admin : ''}
[gossip]
# Other nodes connect to this address. To add one, run: akamu cluster invite
listen_addr = ${tomlText(listenText(address, GOSSIP_PORT))}
discovery = true
# If a node crashes, another takes over its work after about this long.
ownership_ttl_secs = ${NEW_CLUSTER_TTL_SECS}
# Prometheus can scrape /metrics at the same address.
serve_metrics = true
`;
}

function trialPort(): string {
  return `
# Unprivileged ports, for testing without root. Remove these in production.
${TRIAL_PORTS}`;
}
