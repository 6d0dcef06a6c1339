// Settings whose value can come from several places. Each place gets a different value, every
// combination is tried, and the winner is read where the server uses it. The order of precedence is
// the one in akamu.example.toml.

import { randomBytes } from 'node:crypto';
import { realpathSync, rmSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Policy } from '../../core/features/acme/policy.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { combinations, subsets } from '../../core/testing/combinations.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import type { OpenedCa } from '../ca/ca.ts';
import { caPaths } from '../ca/config.ts';
import { openCa } from '../ca/testing/open-ca.ts';
import { enter, put } from '../cli/testing/node-directory.ts';
import { createMailTransport } from '../features/acme/mail.ts';
import { buildPolicy } from '../features/acme/policy.ts';
import { journalLocation } from '../features/ca/journal.ts';
import { plainConfig } from '../features/ca/plain-config.ts';
import { clusterSecretFile, secretDirectory } from '../features/ca/settings/cas.ts';
import { joinedConfig } from '../features/cluster/joined-config.ts';
import { advertisedUrl, channelLimits, gossipOptions } from '../features/cluster/options.ts';
import { invitationContent } from '../features/cluster/setup/invitation.ts';
import { newConfig } from '../features/cluster/setup/new-node.ts';
import { sharedSettings } from '../features/cluster/shared-settings.ts';
import { logKeyFile } from '../features/issuance-log/settings.ts';
import { readConfig, SCHEMA } from '../testing/config.ts';
import type { Config } from './config.ts';
import { withSettings } from './edit.ts';
import { effectiveConfig } from './effective.ts';
import { reloadChanges } from './reload.ts';
import { isSection, type SettingTable } from './setting/setting.ts';
import { configWith, parseConfig, tomlOf, type Written } from './testing/settings.ts';

/** A setting, its value, and what is used if it wins. By default, that is the value itself. */
type Source = readonly [path: string, value: unknown, used?: unknown];

interface Rule {
  /** Other settings that the rule needs. */
  readonly given?: Written;
  /** In order of precedence. Each source lists the values to try. */
  readonly sources: readonly (readonly Source[])[];
  readonly otherwise: unknown;
  readonly used: (config: Config) => unknown;
  /** A node that joins must use the same value. */
  readonly isCopied?: true;
  readonly isReloadable?: true;
}

/** The default CA is not the first, and no file is in its usual place. */
const CAS: Written = {
  base_url: 'https://ca.test',
  'ca.0.id': 'lab',
  'ca.0.key_file': 'lab-keys/key.pem',
  'ca.0.cert_file': 'lab-certs/cert.pem',
  'ca.1.id': 'main',
  'ca.1.is_default': true,
  'ca.1.key_file': 'main-keys/key.pem',
  'ca.1.cert_file': 'main-certs/cert.pem',
};
const WEB = 'profiles.providers.local.profiles.web';
const PROFILE: Written = {
  'profiles.providers.local.type': 'builtin',
  [`${WEB}.description`]: 'Web',
};
const CLUSTER: Written = { 'gossip.discovery': true };
const ROUTE = { url: 'http://127.0.0.1:1', ownAddress: '127.0.0.2' };

const RULES: { readonly [name: string]: Rule } = {
  caa_identities: {
    given: { 'ca.1.caa_identities': ['main.test'] },
    sources: [
      [
        ['ca.0.caa_identities', ['lab.test']],
        ['ca.0.caa_identities', []],
      ],
      [['server.caa_identities', ['server.test']]],
    ],
    otherwise: [],
    used: (config) => labOf(config).caaIdentities,
    isCopied: true,
    isReloadable: true,
  },
  "a profile's CA": {
    given: PROFILE,
    sources: [[[`${WEB}.ca`, 'lab']]],
    otherwise: 'main',
    used: (config) => policyOf(config).profiles!.get('web')!.terms.ca,
    isCopied: true,
    isReloadable: true,
  },
  "a profile's lifetime": {
    given: { ...PROFILE, [`${WEB}.ca`]: 'lab', 'ca.1.validity_days': 11 },
    sources: [
      [[`${WEB}.validity_secs`, 43_200, 0.5]],
      [
        [`${WEB}.validity_days`, 40],
        [`${WEB}.validity_days`, 90],
      ],
      [['ca.0.validity_days', 20]],
    ],
    otherwise: 90,
    used: (config) => policyOf(config).profiles!.get('web')!.terms.validityMs / DAY_MS,
    isCopied: true,
  },
  'the lifetime of a profile that names no CA': {
    given: { ...PROFILE, 'ca.0.validity_days': 11 },
    sources: [[['ca.1.validity_days', 20]]],
    otherwise: 90,
    used: (config) => policyOf(config).profiles!.get('web')!.terms.validityMs / DAY_MS,
    isCopied: true,
  },
  require_profile: {
    given: PROFILE,
    sources: [
      [
        ['ca.0.require_profile', true],
        ['ca.0.require_profile', false],
      ],
      [[`${WEB}.ca`, 'lab', true]],
    ],
    otherwise: false,
    used: (config) => !labOf(config).issuesWithoutProfile,
    isCopied: true,
    isReloadable: true,
  },
  is_default: {
    given: { 'ca.1.is_default': undefined },
    sources: [
      [
        ['ca.0.is_default', true, 'lab'],
        ['ca.1.is_default', true, 'main'],
      ],
    ],
    otherwise: 'invalid',
    used: (config) => policyOf(config).cas[0].id,
    isCopied: true,
  },
  'the CRL and issuer URLs': {
    given: { 'ca.1.crl_url': 'http://main.test/ca/crl' },
    sources: [
      [['ca.0.crl_url', 'http://lab.test/ca/lab/crl', urlsAt('http://lab.test')]],
      [['ca_listen_addr', '0.0.0.0:8080', urlsAt('http://ca.test:8080')]],
    ],
    otherwise: [undefined, undefined, undefined],
    used: (config) => {
      const { crlUrl, issuerUrl, successorAddresses } = plainConfig(config, config.ca[0]!);
      return [crlUrl, issuerUrl, successorAddresses?.('lab.2').crlUrl];
    },
    isCopied: true,
  },
  "a new CA's name": {
    sources: [
      [['ca.0.common_name', 'Lab']],
      [
        ['ca.1.common_name', 'Main', 'ACME Server CA'],
        ['ca.1.organization', 'Main', 'ACME Server CA'],
      ],
    ],
    otherwise: 'ACME Server CA lab',
    used: (config) => plainConfig(config, config.ca[0]!).commonName,
  },
  root_key_file: {
    sources: [[['ca.0.root_key_file', 'offline/key.pem']]],
    otherwise: 'lab-keys/root-key.pem',
    used: (config) => caPaths(plainConfig(config, config.ca[0]!)).rootKey,
  },
  root_cert_file: {
    sources: [[['ca.0.root_cert_file', 'trust/root.pem']]],
    otherwise: 'lab-certs/root.pem',
    used: (config) => caPaths(plainConfig(config, config.ca[0]!)).rootCert,
  },
  "the issuance log's key": {
    sources: [[['mtc.signing_key.key_file', 'log/key.pem']]],
    otherwise: 'main-keys/log-key.pem',
    used: (config) => relative('.', logKeyFile(config)),
  },
  journal_dir: {
    sources: [
      [['server.journal_dir', 'volume']],
      [['server.cluster_secret_file', 'state/secret.pem', 'state']],
    ],
    otherwise: 'main-keys',
    used: (config) => relative('.', journalLocation(config)!.directories[0]!),
  },
  max_connections: {
    sources: [
      [
        ['database', { url: 'postgres://db.test/a', max_connections: 3 }, 3],
        ['database', { url: 'postgres://db.test/a' }, 10],
        ['database', { url: 'mariadb://db.test/a' }, 10],
      ],
    ],
    otherwise: 1,
    used: (config) => config.database.maxConnections,
  },
  shutdown_delay_secs: {
    sources: [
      [
        ['server.shutdown_delay_secs', 7],
        ['server.shutdown_delay_secs', 0],
      ],
      [['gossip.discovery', true, 5]],
    ],
    otherwise: 0,
    used: (config) => config.server.shutdownDelaySecs,
  },
  clock_skew_tolerance_secs: {
    given: CLUSTER,
    sources: [
      [
        ['gossip.clock_skew_tolerance_secs', 30],
        ['gossip.clock_skew_tolerance_secs', 604_800],
      ],
      [['gossip.tombstone_ttl_secs', 7200]],
    ],
    otherwise: 604_800,
    used: (config) => channelLimits(config.gossip!).skewToleranceMs / 1000,
    isCopied: true,
  },
  advertise_url: {
    given: CLUSTER,
    sources: [
      [['gossip.advertise_url', 'http://node.test:1']],
      [
        ['gossip.listen_addr', '127.0.0.2:2', 'http://127.0.0.2:2'],
        ['gossip.listen_addr', '0.0.0.0:2', 'http://host:2'],
      ],
      [['admin.listen_addr', '127.0.0.3:3', 'http://127.0.0.3:3']],
    ],
    otherwise: 'http://127.0.0.1:8081',
    used: (config) => advertisedUrl(config, 'host'),
  },
  client_cert_for: {
    sources: [
      [
        ['outbound.client_cert_for', ['smtp']],
        ['outbound.client_cert_for', []],
      ],
      [
        [
          'outbound',
          { cert_file: 'client.pem', key_file: 'client-key.pem' },
          ['smtp', 'webhook', 'syslog', 'cosigners', 'peers', 'oidc'],
        ],
      ],
    ],
    otherwise: ['syslog'],
    used: (config) => config.outbound.clientCertFor,
  },
  'the mail server for challenges': {
    given: {
      'email_challenge.domains': ['mail.test'],
      'email_challenge.from_address': 'ca@mail.test',
    },
    sources: [
      [['email_challenge.smtp_url', 'smtp://challenges.test']],
      [
        [
          'notices',
          {
            smtp_url: 'smtp://notices.test',
            mail_from: 'ca@mail.test',
            mail_to: ['ops@mail.test'],
          },
          'smtp://notices.test',
        ],
      ],
    ],
    otherwise: 'invalid',
    used: (config) =>
      createMailTransport(config, undefined as never, undefined as never)?.server.url,
    isCopied: true,
    isReloadable: true,
  },
};

const home = process.cwd();
const authorities = new Map<string, OpenedCa>();

test.before(() => {
  enter(realpathSync(tempDir()));
  const config = configWith(CAS);
  const context = { nowMs: Date.now(), random: randomBytes };
  for (const ca of config.ca) authorities.set(ca.id, openCa(plainConfig(config, ca), context));
});
test.after(() => process.chdir(home));

for (const [name, rule] of Object.entries(RULES)) {
  test(`${name} comes from the first source that is set`, () => {
    let previous: Config | undefined;
    for (const sources of combinations(rule.sources)) {
      // A whole table must be written before the settings in it.
      const written = sources
        .toReversed()
        .map(([path, value]) => ({ [path]: structuredClone(value) }));
      const text = tomlOf(CAS, rule.given ?? {}, ...written);
      const expected = sources[0] === undefined ? rule.otherwise : sources[0].at(-1);
      if (expected === 'invalid') {
        assert.not(readConfig(text, 'test').ok, 'a file without any source must be rejected');
        continue;
      }
      const config = parseConfig(text);
      const check = (node: Config, who: string) => {
        const message = `${who} must use ${JSON.stringify(expected)} with ${JSON.stringify(written)}`;
        assert.equal(rule.used(node), expected, message);
      };
      check(config, 'a node');
      if (rule.isReloadable)
        check(reloadChanges(previous ?? config, config).next, 'a reloaded node');
      if (rule.isCopied) check(parseConfig(joinedByUrl(config)), 'a node that joins');
      previous = config;
    }
  });
}

test('every setting whose default follows from other settings has a rule', () => {
  const derivedIn = (keys: SettingTable): readonly string[] =>
    Object.entries(keys).flatMap(([key, setting]) => {
      if (isSection(setting)) return derivedIn(setting.keys);
      return setting.derived === undefined ? [] : [key];
    });
  assert.equal(
    derivedIn(SCHEMA.keys).filter((key) => !(key in RULES)),
    [],
  );
});

test('a node that joins goes on inheriting what the first node inherits', () => {
  const before = { 'server.caa_identities': ['old.test'], 'gossip.tombstone_ttl_secs': 7200 };
  const text = tomlOf(CAS, CLUSTER, before);
  for (const joined of [joinedByUrl(parseConfig(text)), joinedByInvitation(text)]) {
    const edited = parseConfig(
      withSettings(joined, [
        [['server', 'caa_identities'], ['new.test']],
        [['gossip', 'tombstone_ttl_secs'], 3600],
      ]),
    );
    assert.equal(labOf(edited).caaIdentities, ['new.test']);
    assert.is(channelLimits(edited.gossip!).skewToleranceMs, 3_600_000);
  }
});

test("an invitation copies the cluster's settings, and none that describe the first node", () => {
  const copied = {
    'ca.0.validity_days': 20,
    'server.listen_only_when_ready': true,
    'gossip.durability': 'strict',
    'admin.max_failed_auth': 3,
    'log.level': 'warn',
  };
  const own = {
    'database.url': 'postgres://db.test/first',
    'debug.unlimited_starts': true,
    'ca.0.existing': false,
    'ca.0.root_key_file': 'first/root-key.pem',
    'ca.0.root_cert_file': 'first/root.pem',
    'server.cluster_secret_file': 'first/secret.pem',
    'gossip.node_name': 'first',
    'gossip.peers': ['http://127.0.0.9:9'],
    'gossip.listen_addr': '127.0.0.1:1',
    'gossip.advertise_url': 'http://first.test:1',
    'admin.bootstrap_operator_cert_file': 'first/operator.pem',
    'admin.bootstrap_operator_key_file': 'first/operator-key.pem',
    'mtc.signing_key.key_file': 'first/log-key.pem',
  };
  const ofNewNode = {
    listen_addr: '127.0.0.2:8443',
    'admin.listen_addr': '127.0.0.2:8081',
    'ca.0.key_file': 'data/ca/lab/key.pem',
    'ca.0.cert_file': 'data/ca/lab/cert.pem',
    'ca.1.key_file': 'data/ca/key.pem',
    'ca.1.cert_file': 'data/ca/cert.pem',
    'gossip.listen_addr': '127.0.0.2:1',
    'gossip.peers': [ROUTE.url],
    'gossip.existing_cluster': true,
  };
  assert.equal(
    effectiveConfig(parseConfig(joinedByInvitation(tomlOf(CAS, copied, own)))),
    effectiveConfig(configWith(CAS, CLUSTER, copied, ofNewNode)),
  );
});

test("the cluster secret is read from its setting, or else from beside the CAs' keys", () => {
  const files = ['state/secret.pem', 'main-keys/cluster-secret.pem', 'lab-keys/cluster-secret.pem'];
  const config = configWith(CAS, { 'server.cluster_secret_file': files[0] });
  for (const present of subsets(files)) {
    put(Object.fromEntries(present.map((file) => [file, ''])));
    const found = [clusterSecretFile(config), secretDirectory(config)];
    for (const file of present) rmSync(file);
    assert.equal(found, [present[0] ?? files[0], dirname(files[0]!)], `with ${present}`);
  }
});

test('no setting takes the place of another on its way to the core', () => {
  const config = configWith(CAS, {
    former_base_urls: ['https://old.test'],
    'ca.0.validity_days': 20,
    'ca.0.crl_next_update_secs': 101,
    server: {
      order_expiry_secs: 102,
      authz_expiry_secs: 103,
      validation_retry_secs: 104,
      ari_retry_after_secs: 105,
      star_min_lifetime_secs: 606,
      star_max_duration_secs: 3607,
      certificate_retention_days: 108,
      challenge_types: ['dns-01'],
      external_account_required: true,
      default_client_auth: false,
      eab_keys: { own: 'A'.repeat(43), fleet: `${'_'.repeat(42)}8` },
      shared_eab_keys: ['fleet'],
      terms_of_service_url: 'https://terms.test',
      website_url: 'https://website.test',
      ari_explanation_url: 'https://why.test',
    },
    email_challenge: {
      domains: ['mail.test'],
      from_address: 'from@mail.test',
      reply_to: 'reply@mail.test',
      smtp_url: 'smtp://mail.test',
      mails_per_mailbox: 9,
      mails_per_account: 10,
    },
  });
  const { cas, issuers: _, ...policy } = policyOf(config);
  assert.equal(
    cas.map(({ id, validityMs, crlNextUpdateMs }) => [id, validityMs / DAY_MS, crlNextUpdateMs]),
    [
      ['main', 90, DAY_MS],
      ['lab', 20, 101_000],
    ],
  );
  assert.equal(policy, {
    baseUrl: 'https://ca.test',
    formerBaseUrls: ['https://old.test'],
    orderExpiryMs: 102_000,
    authorizationExpiryMs: 103_000,
    validationRetryMs: 104_000,
    renewalRetryAfterSecs: 105,
    defaultClientAuth: false,
    autoRenewal: { minLifetimeMs: 606_000, maxDurationMs: 3_607_000 },
    retentionMs: 108 * DAY_MS,
    challengeTypes: ['dns-01'],
    allowsSubdomains: false,
    externalAccountRequired: true,
    eabKeys: new Map([
      ['own', Buffer.alloc(32)],
      ['fleet', Buffer.alloc(32, 0xff)],
    ]),
    sharedEabKeys: new Set(['fleet']),
    termsOfServiceUrl: 'https://terms.test',
    websiteUrl: 'https://website.test',
    renewalExplanationUrl: 'https://why.test',
    mail: {
      from: 'from@mail.test',
      domains: ['mail.test'],
      mailsPerMailboxHour: 9,
      mailsPerAccountHour: 10,
    },
    profiles: new Map(),
  });
  const { from, replyTo } = createMailTransport(config, undefined as never, undefined as never)!;
  assert.equal([from, replyTo], ['from@mail.test', 'reply@mail.test']);
});

test('no setting takes the place of another on its way to gossip', () => {
  const { gossip } = configWith({
    gossip: {
      peers: [ROUTE.url],
      existing_cluster: true,
      interval_secs: 2,
      fan_out: 3,
      ownership_ttl_secs: 44,
      tombstone_ttl_secs: 5555,
      clock_skew_tolerance_secs: 66,
      gossip_envelope_max_age_secs: 77,
      durability: 'strict',
    },
  });
  const secret = { key: () => new Uint8Array(32) };
  const used = {
    ...gossipOptions(gossip!, secret as never, undefined as never),
    ...channelLimits(gossip!),
  };
  assert.equal(used, {
    ...used,
    peers: [ROUTE.url],
    discovery: false,
    isInvited: true,
    intervalMs: 2000,
    fanOut: 3,
    ownershipTtlMs: 44_000,
    tombstoneTtlMs: 5_555_000,
    skewToleranceMs: 66_000,
    maxAgeMs: 77_000,
    durability: 'strict',
  });
});

function policyOf(config: Config): Policy {
  return buildPolicy(config, authorities, Date.now());
}

function labOf(config: Config): Policy['cas'][number] {
  return policyOf(config).cas.find(({ id }) => id === 'lab')!;
}

/** The CRL and the certificate of the CA `lab`, and the CRL of its next key. */
function urlsAt(base: string): readonly string[] {
  return ['lab/crl', 'lab/issuer.cer', 'lab.2/crl'].map((path) => `${base}/ca/${path}`);
}

function joinedByUrl(config: Config): string {
  return joinedConfig({ ...sharedSettings(config), urls: [ROUTE.url] }, ROUTE);
}

function joinedByInvitation(text: string): string {
  const loaded = { ok: true, config: parseConfig(text), ignored: [], file: 'test', text } as const;
  const invitation = { ...invitationContent(loaded), urls: [ROUTE.url], expiresMs: 0 };
  return newConfig(SCHEMA, invitation, { address: ROUTE.ownAddress, hasIpv6: false }).text;
}

test.run();
