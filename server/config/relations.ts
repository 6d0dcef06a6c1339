// Constraints between settings that are each valid on their own.
// Invariant: the built-in defaults satisfy every relation. A relation is a pure function of the
// whole configuration and lists every setting it used, starting with the one to change.
// Never here: bounds of a single value (setting/schema.ts).

import { issuerNames } from '../../core/features/acme/persistent-record.ts';
import {
  collide,
  isLoopback,
  isWildcard,
  parseDatabaseUrl,
  parseListenAddress,
  urlOf,
} from '../../io/address.ts';
import { quote } from '../../io/printable.ts';
import { enforcesTls } from '../../io/store/database-url.ts';
import { imposedProfileViolations } from './imposed-profiles.ts';
import type { Path } from './locate.ts';
import { logViolations } from './log-settings.ts';
import { emailViolations, noticeViolations } from './notice-relations.ts';
import { hostOf, sharesAdminPort } from './peer-address.ts';
import { profileViolations, requireProfileViolations } from './profile-relations.ts';
import type { Config, GossipConfig } from './setting/config.ts';
import { SERVER } from './setting/schema-front.ts';
import type { Violation } from './violation.ts';

type Relation = (config: Config) => readonly Violation[];

const DAYS_PER_YEAR = 365;
/** A lease must survive one failed gossip round. */
const MIN_ROUNDS_PER_LEASE = 2;

const RELATIONS: readonly Relation[] = [
  listeners,
  serverTls,
  outboundTls,
  database,
  caIdentity,
  caValidity,
  files,
  eabKeys,
  persistentRecords,
  admin,
  gossip,
  logViolations,
  profileViolations,
  requireProfileViolations,
  imposedProfileViolations,
  noticeViolations,
  emailViolations,
];

export function violations(config: Config): readonly Violation[] {
  return RELATIONS.flatMap((relation) => relation(config));
}

function listeners({ listenAddr, caListenAddr, admin, gossip }: Config): readonly Violation[] {
  const all = [
    { what: 'the ACME listener', path: ['listen_addr'], text: listenAddr },
    { what: 'the admin listener', path: ['admin', 'listen_addr'], text: admin.listenAddr },
    { what: 'the plain HTTP listener', path: ['ca_listen_addr'], text: caListenAddr ?? '' },
    {
      what: 'the gossip listener',
      path: ['gossip', 'listen_addr'],
      text: gossip?.listenAddr ?? '',
    },
  ].map((listener) => ({ ...listener, address: parseListenAddress(listener.text) }));
  return all.flatMap(({ what, path, address }, index) =>
    all.slice(0, index).flatMap((other) => {
      if (!address || !other.address || !collide(other.address, address)) return [];
      const message = `${other.what} and ${what} use the same address`;
      const key = path.length > 1 ? `[${path[0]}] ${path[1]}` : path[0];
      return violation([path, other.path], message, `use a different port for ${key}`);
    }),
  );
}

function outboundTls({ outbound: { certFile, keyFile } }: Config): readonly Violation[] {
  return together(['outbound'], 'cert_file', certFile, 'key_file', keyFile);
}

function serverTls({ listenAddr, baseUrl, tls }: Config): readonly Violation[] {
  const found: Violation[] = [];
  if (tls.enabled && parseListenAddress(listenAddr)?.kind === 'unix') {
    found.push({
      paths: [['tls', 'enabled'], ['listen_addr']],
      message: 'TLS is not supported on a Unix socket',
      fix: 'set [tls] enabled = false and terminate TLS in your reverse proxy',
    });
  }
  if (tls.enabled && baseUrl.startsWith('http:')) {
    found.push({
      paths: [['base_url'], ['tls', 'enabled']],
      message: 'base_url uses http, but TLS is enabled',
      fix: `use "https:${baseUrl.slice('http:'.length)}", or set [tls] enabled = false`,
    });
  }
  if (!tls.enabled && (tls.certFile ?? tls.keyFile ?? tls.clientAuth) !== undefined) {
    found.push({
      paths: [
        ['tls', 'enabled'],
        ['tls', 'cert_file'],
        ['tls', 'key_file'],
        ['tls', 'client_auth'],
      ],
      message: '[tls] is disabled, but certificates are configured',
      fix: 'set enabled = true, or remove cert_file, key_file and client_auth',
    });
  }
  return [...found, ...together(['tls'], 'cert_file', tls.certFile, 'key_file', tls.keyFile)];
}

function database({ database: { url, maxConnections, requireTls } }: Config): readonly Violation[] {
  const target = parseDatabaseUrl(url);
  if (target === undefined) return [];
  const { kind } = target;
  const isServer = kind === 'postgres' || kind === 'mariadb';
  if (!isServer && maxConnections !== 1) {
    return violation(
      [
        ['database', 'max_connections'],
        ['database', 'url'],
      ],
      'SQLite supports only one connection',
      'set max_connections = 1, or remove it',
    );
  }
  if (!isServer || !requireTls || enforcesTls(target)) return [];
  const parameter = kind === 'postgres' ? 'sslmode=verify-full' : 'ssl-mode=VERIFY_IDENTITY';
  return violation(
    [
      ['database', 'url'],
      ['database', 'require_tls'],
    ],
    'require_tls is on, but the URL does not enforce TLS',
    `add the parameter ${parameter} to the URL`,
  );
}

function caIdentity({ ca }: Config): readonly Violation[] {
  const found: Violation[] = [];
  for (const [index, { id }] of ca.entries()) {
    const first = ca.findIndex((other) => other.id === id);
    if (first === index) continue;
    found.push({
      paths: [
        ['ca', index, 'id'],
        ['ca', index],
        ['ca', first, 'id'],
      ],
      message: `two CAs have the ID ${quote(id)}`,
      fix: 'give each [[ca]] a unique id',
    });
  }
  const defaults = ca.flatMap(({ isDefault }, index) => (isDefault ? [index] : []));
  if (defaults.length === 1) return found;
  const culprit = defaults[1] ?? 0;
  const message =
    defaults.length === 0
      ? 'no CA is marked as the default'
      : 'more than one CA is marked as the default';
  const paths = [['ca', culprit, 'is_default'], ['ca', culprit], ...ca.map((_, i) => ['ca', i])];
  return [...found, { paths, message, fix: 'set is_default = true in exactly one [[ca]]' }];
}

function caValidity({ ca }: Config): readonly Violation[] {
  return ca.flatMap(({ validityDays, caValidityYears }, index) =>
    validityDays <= caValidityYears * DAYS_PER_YEAR
      ? []
      : violation(
          [
            ['ca', index, 'validity_days'],
            ['ca', index, 'ca_validity_years'],
          ],
          'certificates would outlive the CA',
          `set validity_days to at most ${caValidityYears * DAYS_PER_YEAR}`,
        ),
  );
}

/** No two settings may name one file: the second would overwrite the first. */
function files({ ca, tls, mtc, admin }: Config): readonly Violation[] {
  const named: readonly (readonly [Path, string | undefined])[] = [
    ...ca.flatMap((each, index): (readonly [Path, string])[] => [
      [['ca', index, 'key_file'], each.keyFile],
      [['ca', index, 'cert_file'], each.certFile],
      [['ca', index, 'root_key_file'], each.rootKeyFile],
      [['ca', index, 'root_cert_file'], each.rootCertFile],
    ]),
    [['tls', 'cert_file'], tls.certFile],
    [['tls', 'key_file'], tls.keyFile],
    [['mtc', 'signing_key', 'key_file'], mtc.signingKey?.keyFile],
    [['admin', 'bootstrap_operator_cert_file'], admin.bootstrapOperatorCertFile],
    [['admin', 'bootstrap_operator_key_file'], admin.bootstrapOperatorKeyFile],
  ];
  const seen = new Map<string, Path>();
  const found: Violation[] = [];
  for (const [path, file] of named) {
    if (file === undefined) continue;
    const first = seen.get(file);
    if (first === undefined) seen.set(file, path);
    else if (!bothRoots(first, path) && !bothOfOne(first, path)) {
      const message = `${quote(file)} is used as both ${settingText(first, ca)} and ${settingText(path, ca)}`;
      found.push({ paths: [path, first], message, fix: 'use a separate file for each' });
    }
  }
  return found;
}

/** Several CAs may share one root. */
function bothRoots(left: Path, right: Path): boolean {
  return left.at(-1) === right.at(-1) && String(left.at(-1)).startsWith('root_');
}

/** A key and its certificate may share a file, as with HAProxy and openssl pkcs12. */
function bothOfOne(left: Path, right: Path): boolean {
  const isSameSection = left.slice(0, -1).join('.') === right.slice(0, -1).join('.');
  const names = [left.at(-1), right.at(-1)];
  return isSameSection && names.includes('key_file') && names.includes('cert_file');
}

/** The key in the example file is public. */
function eabKeys({ server }: Config): readonly Violation[] {
  const examples = Object.values('example' in SERVER.eab_keys ? SERVER.eab_keys.example : {});
  const unknown = server.sharedEabKeys.findIndex((kid) => !server.eabKeys.has(kid));
  const strangers =
    unknown < 0
      ? []
      : violation(
          [
            ['server', 'shared_eab_keys', unknown],
            ['server', 'eab_keys'],
          ],
          `there is no EAB key with the ID ${quote(server.sharedEabKeys[unknown]!)}`,
          'add it to [server.eab_keys], or correct the ID',
        );
  const known = [...server.eabKeys].flatMap(([kid, key]) =>
    examples.includes(key)
      ? violation(
          [['server', 'eab_keys', kid]],
          'this is the example key, which is public',
          "generate one with: openssl rand -base64 32 | tr '+/' '-_' | tr -d '='",
        )
      : [],
  );
  return [...strangers, ...known];
}

/** Checks the issuer names by which dns-persist-01 records identify the CA. */
function persistentRecords({ server, ca, baseUrl, formerBaseUrls }: Config): readonly Violation[] {
  const identities = ca.find(({ isDefault }) => isDefault)?.caaIdentities ?? [];
  const isNamed = issuerNames(identities, [baseUrl, ...formerBaseUrls]).length > 0;
  if (isNamed || !server.challengeTypes.includes('dns-persist-01')) return [];
  return violation(
    [['server', 'challenge_types'], ['server', 'caa_identities'], ['base_url']],
    'dns-persist-01 needs a domain name that identifies the CA',
    'set caa_identities in [server], or use a hostname in base_url',
  );
}

function admin({ admin: settings }: Config): readonly Violation[] {
  const pair = together(
    ['admin'],
    'bootstrap_operator_cert_file',
    settings.bootstrapOperatorCertFile,
    'bootstrap_operator_key_file',
    settings.bootstrapOperatorKeyFile,
  );
  if (settings.sessionLockSecs < settings.sessionTtlSecs) return pair;
  const paths = [
    ['admin', 'session_lock_secs'],
    ['admin', 'session_ttl_secs'],
  ];
  const message = 'sessions would expire before they lock';
  return [...pair, { paths, message, fix: 'make session_lock_secs less than session_ttl_secs' }];
}

function gossip({ gossip: settings, baseUrl, admin }: Config): readonly Violation[] {
  if (settings === undefined) return [];
  const { intervalSecs, ownershipTtlSecs, tombstoneTtlSecs, peers } = settings;
  const found: Violation[] = [...reachability(settings, admin)];
  if (ownershipTtlSecs < MIN_ROUNDS_PER_LEASE * intervalSecs) {
    found.push({
      paths: [
        ['gossip', 'ownership_ttl_secs'],
        ['gossip', 'interval_secs'],
      ],
      message: 'leases would expire before other nodes see them renewed',
      fix: `set ownership_ttl_secs to at least ${MIN_ROUNDS_PER_LEASE * intervalSecs}`,
    });
  }
  if (tombstoneTtlSecs < ownershipTtlSecs) {
    found.push({
      paths: [
        ['gossip', 'tombstone_ttl_secs'],
        ['gossip', 'ownership_ttl_secs'],
      ],
      message: 'tombstones would be collected before leases expire',
      fix: `set tombstone_ttl_secs to at least ${ownershipTtlSecs}`,
    });
  }
  const front = peers.indexOf(baseUrl);
  if (front < 0) return found;
  const message = 'a peer is set to the ACME URL (base_url)';
  const fix =
    'use the URL of the peer\'s admin listener, such as "http://node2.acme.internal:8081"';
  return [...found, { paths: [['gossip', 'peers', front], ['base_url']], message, fix }];
}

/** Other nodes must be able to reach the listener, and a node cannot be its own peer. */
function reachability(settings: GossipConfig, admin: Config['admin']): readonly Violation[] {
  const address = parseListenAddress(settings.listenAddr ?? admin.listenAddr);
  const isKnown = address?.kind === 'tcp' && address.port !== 0;
  const url = settings.advertiseUrl ?? (isKnown ? urlOf(address, 'localhost') : undefined);
  const self = url === undefined ? -1 : settings.peers.indexOf(url);
  if (self >= 0) {
    return violation(
      [
        ['gossip', 'peers', self],
        ['gossip', 'advertise_url'],
        ['admin', 'listen_addr'],
      ],
      'this node is listed as its own peer',
      'remove it: list only the other nodes in peers',
    );
  }
  if (address === undefined) return [];
  if (url !== undefined) {
    const isShared = sharesAdminPort({ gossip: settings, admin });
    const isEverywhere = isShared || (address.kind === 'tcp' && isWildcard(address.host));
    return isEverywhere && !settings.advertiseUrl ? [] : foreignPeers(settings, url);
  }
  return violation(
    [['gossip', 'advertise_url'], ['admin', 'listen_addr'], ['gossip']],
    address.kind === 'unix'
      ? 'other nodes cannot connect to a Unix socket'
      : 'other nodes cannot find a randomly assigned port',
    'set [gossip] advertise_url to a URL they can reach, such as ' +
      '"http://node1.acme.internal:8081"',
  );
}

/** Peers on other hosts cannot connect to a loopback or wildcard address. */
function foreignPeers({ peers, advertiseUrl }: GossipConfig, url: string): readonly Violation[] {
  const foreign = peers.findIndex((peer) => !isLoopback(hostOf(peer)));
  const host = hostOf(url);
  if (!isWildcard(host) && (foreign < 0 || !isLoopback(host))) return [];
  const paths: readonly Path[] = [
    ['gossip', 'advertise_url'],
    ['gossip', 'listen_addr'],
    ['admin', 'listen_addr'],
    ...(foreign < 0 ? [] : [['gossip', 'peers', foreign]]),
    ['gossip'],
  ];
  const message = `other hosts cannot reach this node at ${url}`;
  const fix =
    advertiseUrl === undefined
      ? 'set [gossip] listen_addr to an address that they can reach, such as "0.0.0.0:8082"'
      : 'use a hostname or address that the other nodes can reach';
  return violation(paths, message, fix);
}

/** Two settings that must be set together or not at all. */
function together(
  section: Path,
  left: string,
  leftValue: unknown,
  right: string,
  rightValue: unknown,
): readonly Violation[] {
  if ((leftValue === undefined) === (rightValue === undefined)) return [];
  const missing = leftValue === undefined ? left : right;
  const given = leftValue === undefined ? right : left;
  return violation(
    [
      [...section, given],
      [...section, missing],
    ],
    `${given} is set without ${missing}`,
    `add ${missing}, or remove ${given}`,
  );
}

function violation(paths: readonly Path[], message: string, fix: string): readonly Violation[] {
  return [{ paths, message, fix }];
}

/** Several sections have a key_file. */
function settingText(path: Path, cas: Config['ca']): string {
  const names = path.filter((part) => typeof part === 'string');
  const ca = path[0] === 'ca' && cas.length > 1 ? cas[Number(path[1])] : undefined;
  if (ca !== undefined) return `${names.at(-1)} of the CA ${quote(ca.id)}`;
  return `${names.at(-1)} in [${names.slice(0, -1).join('.')}]`;
}
