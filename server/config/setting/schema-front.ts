// The settings that face clients and operators: [server], [admin], [tls], [log], [debug].
// Invariant: typed by the interfaces of config.ts; every default is valid and safe to start with.

import { CHALLENGE_TYPES } from '../../../core/features/acme/contract/validation.ts';
import { LOG_FORMATS, LOG_LEVELS } from '../../../io/log.ts';
import {
  type AdminConfig,
  type DebugConfig,
  type LogConfig,
  type ServerConfig,
  TLS_PROTOCOLS,
  type TlsConfig,
} from './config.ts';
import type { Keys } from './setting.ts';

export const SERVER: Keys<ServerConfig> = {
  order_expiry_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 2592000,
    default: 86400,
    doc: 'How long a client has to complete an order.',
    breaks: 'Allow enough time for DNS changes to propagate.',
  },
  authz_expiry_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 2592000,
    default: 86400,
    doc: 'How long an authorization lasts, from its creation.',
    breaks: "Until it expires, a name's previous owner can still get certificates for it.",
  },
  max_body_bytes: {
    type: 'integer',
    unit: 'bytes',
    min: 4096,
    max: 1048576,
    default: 65536,
    doc: 'Maximum size of an ACME request. Does not apply to gossip.',
    breaks: 'Larger requests, such as those with very long CSRs, get HTTP 413.',
  },
  keep_alive_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 5,
    max: 4000,
    default: 620,
    doc: 'How long to keep idle connections open.',
    breaks:
      "Set it higher than your load balancer's idle timeout (600 seconds on Google Cloud), " +
      'or clients may see 502 errors.',
  },
  shutdown_delay_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 0,
    max: 300,
    derived: '5 in a cluster, 0 in single-node mode',
    example: 5,
    doc: 'After a stop signal, fail /readyz but keep serving for this long.',
    breaks:
      'If your load balancer needs longer to notice, clients see errors during a restart. If you ' +
      'raise it, raise the stop timeout of the service or container by as much.',
  },
  validation_retry_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 0,
    max: 3600,
    default: 60,
    doc:
      "How long to keep retrying a failed challenge, in case the client's DNS record or file " +
      'is slow to appear.',
    breaks: 'Most clients give up after 90 seconds.',
  },
  challenge_types: {
    type: 'choices',
    values: CHALLENGE_TYPES,
    min: 1,
    default: ['http-01', 'dns-01', 'tls-alpn-01'],
    example: ['dns-01', 'dns-persist-01'],
    doc: 'Challenge types to offer to clients.',
    breaks:
      'Most clients support only http-01, dns-01 or tls-alpn-01. Wildcard certificates need ' +
      'a DNS challenge.',
  },
  allow_subdomain_auth: {
    type: 'flag',
    default: false,
    doc:
      'Let a client that has validated a domain by DNS order certificates for its subdomains ' +
      'without further challenges (RFC 9444).',
    breaks: 'This includes subdomains that other people run.',
  },
  star_max_duration_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 3600,
    max: 315360000,
    optional: true,
    example: 31536000,
    doc: 'Maximum duration of a STAR (auto-renewal) order (RFC 8739).',
    breaks:
      'Renewals continue for this long even if the name changes owner. If unset, STAR is disabled.',
  },
  star_min_lifetime_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 600,
    max: 31536000,
    default: 86400,
    doc: 'Shortest certificate lifetime that a STAR order may request.',
    breaks: 'With very short lifetimes, each order generates hundreds of certificates.',
  },
  http_validation_port: {
    type: 'integer',
    unit: 'port',
    min: 1,
    max: 65535,
    default: 80,
    doc: 'Port to connect to for http-01 challenges. RFC 8555 §8.3 requires 80.',
    breaks:
      'Other ports are weaker proof of control, and clients do not listen on them by default.',
  },
  tls_alpn_validation_port: {
    type: 'integer',
    unit: 'port',
    min: 1,
    max: 65535,
    default: 443,
    doc: 'Port to connect to for tls-alpn-01 challenges. RFC 8737 §3 requires 443.',
    breaks:
      'Other ports are weaker proof of control, and clients do not listen on them by default.',
  },
  http_validation_allow_private_ips: {
    type: 'flag',
    default: false,
    doc: 'Allow validation to connect to any private, loopback or link-local address.',
    breaks:
      'Clients can then make the CA send requests into your internal network. To allow only ' +
      'some networks, use validation_networks instead.',
  },
  validation_networks: {
    type: 'texts',
    format: 'network',
    min: 0,
    max: 256,
    default: [],
    example: ['10.0.0.0/8', 'fd00::/8'],
    doc: 'Private networks that validation may connect to. Public addresses are always allowed.',
    breaks:
      'Hosts in other private networks fail validation. Clients can make the CA send ' +
      'requests to any network listed here.',
  },
  validation_proxy: {
    type: 'text',
    format: 'proxy-url',
    optional: true,
    example: 'http://proxy.example.com:3128',
    doc: 'HTTP proxy for http-01 and tls-alpn-01. The URL may include a user name and password.',
    breaks:
      'It must allow CONNECT to the validation ports. Akamu still resolves names itself, and ' +
      'applies validation_networks.',
  },
  validation_proxy_bypass: {
    type: 'texts',
    format: 'network',
    min: 0,
    max: 256,
    default: [],
    example: ['10.1.0.0/16'],
    doc: 'Networks that validation connects to directly instead of through validation_proxy.',
  },
  dns_resolver_addr: {
    type: 'texts',
    format: 'resolver-address',
    min: 1,
    max: 4,
    orSingle: true,
    optional: true,
    example: ['10.0.0.53:53', '10.0.1.53:53'],
    doc: 'DNS server for challenge and CAA lookups, or a list of servers to try in order.',
    breaks:
      'Each must resolve every name that you issue certificates for. If unset, the system ' +
      'resolver is used.',
  },
  external_account_required: {
    type: 'flag',
    default: false,
    doc: 'Require an EAB key (external account binding, RFC 8555 §7.3.4) to register an account.',
    breaks: 'Create keys with `akamu eab create`, or list them in eab_keys.',
  },
  eab_keys: {
    type: 'text-map',
    nameFormat: 'key-identifier',
    format: 'hmac-key',
    max: 10000,
    default: {},
    example: { 'client-1': 'ZXhhbXBsZS1vbmx5LWRvLW5vdC11c2UtdGhpcy1rZXk' },
    doc: 'EAB keys, as key ID = HMAC key in base64url. Each key can register one account.',
  },
  shared_eab_keys: {
    type: 'texts',
    format: 'key-identifier',
    min: 0,
    max: 10000,
    default: [],
    example: ['fleet'],
    doc:
      'IDs of the keys in eab_keys that can register any number of accounts, such as a fleet ' +
      'of hosts.',
    breaks: 'Anyone who obtains a shared key can register until you revoke it.',
  },
  terms_of_service_url: {
    type: 'text',
    format: 'url',
    optional: true,
    example: 'https://ca.example.com/terms',
    doc: 'Terms of service URL to publish in the ACME directory.',
    breaks: 'If set, clients must agree to the terms to register.',
  },
  website_url: {
    type: 'text',
    format: 'url',
    optional: true,
    example: 'https://ca.example.com',
    doc: 'Website URL to publish in the ACME directory.',
  },
  caa_identities: {
    type: 'texts',
    format: 'domain',
    min: 0,
    max: 16,
    default: [],
    example: ['ca.example.com'],
    doc: 'Domain names that identify this CA in CAA records (RFC 8659). If empty, CAA is not checked.',
    breaks: 'A domain whose CAA records list none of these names gets no certificates.',
  },
  ari_retry_after_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 604800,
    default: 21600,
    doc: 'How often clients should poll for renewal information (ARI, RFC 9773 §4.3).',
    breaks: 'With a long interval, clients are slow to notice that they should renew early.',
  },
  ari_explanation_url: {
    type: 'text',
    format: 'url',
    optional: true,
    example: 'https://ca.example.com/renewal',
    doc: 'Web page that explains why early renewal is suggested (RFC 9773 §4.2).',
  },
  cluster_secret_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/var/lib/akamu/cluster-secret.pem',
    doc:
      'Where this node keeps the cluster secret. Default: cluster-secret.pem next to the CA key. ' +
      'Set it if that directory is read-only.',
  },
  audit_log_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/var/log/akamu/audit.jsonl',
    doc:
      'Also write the audit log to this file, one JSON object per line. It is always stored ' +
      'in the database.',
    breaks: 'The server does not start if the file is not writable.',
  },
  audit_syslog: {
    type: 'text',
    format: 'syslog-address',
    optional: true,
    example: 'tls://logs.example.com:6514',
    doc: 'Also send the audit log to syslog: "tls://…", "tcp://…", "udp://…" or "unix:/dev/log".',
    breaks: 'TCP and UDP are unencrypted, and UDP can lose entries.',
  },
  trusted_proxies: {
    type: 'texts',
    format: 'network',
    min: 0,
    max: 64,
    default: [],
    example: ['127.0.0.1/32', '::1/128'],
    doc: "Reverse proxies and load balancers that are trusted to report the client's IP address.",
    breaks: 'Any host in these networks can spoof its address.',
  },
};

export const ADMIN: Keys<AdminConfig> = {
  listen_addr: {
    type: 'text',
    format: 'listen-address',
    default: '127.0.0.1:8081',
    doc: 'Address of the admin listener: "host:port", or "unix:/path" for a Unix socket.',
    breaks:
      'Keep it off the public network. Peers must be able to reach it, unless you set ' +
      '[gossip] listen_addr.',
  },
  bootstrap_operator_name: {
    type: 'text',
    format: 'operator-name',
    default: 'admin',
    doc: 'Name of the first administrator, who is created if there are no operators yet.',
    breaks: 'It appears in the audit log.',
  },
  bootstrap_operator_cert_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: 'data/admin/operator.pem',
    doc:
      "Where to write the first administrator's client certificate (mTLS). If the file " +
      'exists, that certificate is used instead.',
    breaks: 'If it cannot be written, the error is logged and no administrator is created.',
  },
  bootstrap_operator_key_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: 'data/admin/operator-key.pem',
    doc: "Where to write the first administrator's private key.",
    breaks: 'Anyone who can read it has administrator access.',
  },
  session_ttl_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 60,
    max: 86400,
    default: 3600,
    doc: 'How long a web console session can be idle before it expires.',
  },
  session_lock_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 30,
    max: 86400,
    default: 900,
    doc: 'How long a web console session can be idle before it locks and asks for the token again.',
    breaks: 'Must be less than session_ttl_secs.',
  },
  max_failed_auth: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 1000,
    default: 5,
    doc: 'Number of consecutive wrong tokens for one operator that triggers a lockout.',
    breaks: 'Until then, each wrong token is also checked against the other nodes.',
  },
  lockout_duration_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 1,
    max: 604800,
    default: 1800,
    doc: 'How long a lockout lasts on that node.',
    breaks:
      'During a lockout, wrong tokens get HTTP 429 without a check against other nodes. The ' +
      'correct token still works.',
  },
};

export const TLS: Keys<TlsConfig> = {
  enabled: {
    type: 'flag',
    default: true,
    doc: 'Serve HTTPS on listen_addr. Set to false if a reverse proxy terminates TLS.',
    breaks: 'The scheme in base_url must match what clients see.',
  },
  cert_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/etc/akamu/server.pem',
    doc: "The server's TLS certificate chain, which clients must trust.",
    breaks: 'If unset, Akamu issues and renews its own certificate for base_url.',
  },
  key_file: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/etc/akamu/server-key.pem',
    doc: 'Private key for cert_file. Set both or neither.',
    breaks: 'The server does not start if the key does not match the certificate.',
  },
  protocols: {
    type: 'choices',
    values: TLS_PROTOCOLS,
    min: 1,
    default: ['TLSv1.2', 'TLSv1.3'],
    doc: 'TLS versions to accept.',
    breaks: 'Some older clients need TLSv1.2.',
  },
  client_auth: {
    type: 'section',
    optional: true,
    doc:
      'Client certificates (mTLS) on the ACME listener. They are requested only if this ' +
      'section is present.',
    breaks: 'ACME clients have no certificate until their first order completes.',
    keys: {
      required: {
        type: 'flag',
        default: false,
        doc: 'Reject connections without a client certificate.',
        breaks: 'This locks out most ACME clients.',
      },
      ca_files: {
        type: 'texts',
        format: 'path',
        min: 0,
        max: 16,
        default: [],
        example: ['/etc/akamu/client-ca.pem'],
        doc:
          "CA certificates to trust for client certificates. If empty, this server's own CAs are " +
          'trusted.',
      },
    },
  },
};

export const LOG: Keys<LogConfig> = {
  level: {
    type: 'choice',
    values: LOG_LEVELS,
    default: 'info',
    doc: 'Minimum level to log.',
    breaks: '"error" hides warnings, which often come before a failure.',
  },
  format: {
    type: 'choice',
    values: LOG_FORMATS,
    default: 'text',
    doc: 'Log format: human-readable text, or one JSON object per line.',
  },
};

export const DEBUG: Keys<DebugConfig> = {
  unlimited_starts: {
    type: 'flag',
    default: false,
    doc: 'Let a cluster node restart any number of times without waiting. For crash tests.',
    breaks:
      "A crash loop can then fill the cluster's version vectors in days, and stop replication.",
  },
  record_dir: {
    type: 'text',
    format: 'path',
    optional: true,
    example: '/var/lib/akamu/records',
    doc:
      'Record all inputs in this directory, for replay with `akamu sim --capsule FILE`. ' +
      'Recordings contain names but no keys.',
    breaks: 'Recording slows the server and uses up to 256 MiB per start, for the last 8 starts.',
  },
};
