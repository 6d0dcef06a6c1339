// Which stages of CI's full tier check which files. Every stage runs most of the program, so
// imports cannot decide this, as they do for slow tests.

interface Rule {
  /** Paths of files, or how they start. */
  readonly paths: readonly string[];
  readonly stages: readonly string[];
}

export const RULES: readonly Rule[] = [
  {
    paths: ['core/', 'sim/', 'scenarios/', '.ci/stages/allowances'],
    stages: ['small', 'sim-200', 'liars', 'allowances'],
  },
  {
    paths: ['sim/', 'core/lib/', '.ci/stages/replay', '.ci/stages/oldest-node'],
    stages: ['replay'],
  },
  {
    paths: [
      'core/channel/',
      'core/gossip/',
      'core/lease/',
      'core/runtime/',
      'core/features/cluster/',
      'core/features/acme/forwarding/',
      'io/peer/',
      'io/driver/',
      'server/node/',
      'server/features/cluster/',
      'tools/chaos/',
      'tools/rig/',
    ],
    stages: ['cluster-all', 'lasting'],
  },
  {
    paths: [
      'core/runtime/',
      'io/driver/',
      'io/store/',
      'server/node/',
      'server/serve/',
      'tools/chaos/',
    ],
    stages: ['crash', 'crash-pg', 'crash-my'],
  },
  {
    paths: [
      'package',
      'io/store/',
      'server/api/find',
      'server/features/certificates/queries/',
      '.ci/stages/databases',
    ],
    stages: ['newer-dbs'],
  },
  {
    paths: [
      'package',
      'core/',
      'io/peer/',
      'io/pki/',
      'io/store/',
      'server/node/',
      'server/config/',
      'server/serve/',
      'server/features/audit/',
      'server/features/backup/',
      'server/ca/',
      'server/features/ca/',
      'server/features/cluster/',
      'server/features/installation/',
      'server/features/issuance-log/',
      'server/features/journal/',
      'server/features/revocation/',
      'tools/build',
      'tools/chaos/',
      'tools/release/',
      'tools/rig/',
    ],
    stages: ['open-all', 'rolling'],
  },
  // Any feature's settings may be in an old example config.
  { paths: ['server/'], stages: ['open-all'] },
  {
    paths: [
      'core/features/acme/',
      'core/features/enrollment/',
      'io/dns/',
      'io/http/',
      'io/pki/',
      'server/http/',
      'server/features/acme/',
      'server/ca/',
      'server/features/certificates/',
      'server/features/client-health/',
      'server/features/enrollment/',
      'server/features/issuance-log/',
      'server/features/own-tls/',
      'server/features/revocation/',
      'server/serve/est-listener.ts',
      'docs/guide/clients.md',
      'tools/interop/',
      'tools/rig/',
      '.ci/stages/clients',
    ],
    stages: ['clients'],
  },
  {
    paths: [
      'core/features/acme/',
      'core/features/ca/',
      'core/features/enrollment/',
      'core/features/revocation/',
      'io/pki/signer/',
      'server/node/journal/',
      'server/features/backup/',
      'server/ca/',
      'server/features/ca/',
      'server/features/cluster/',
      'server/features/enrollment/',
      'server/features/installation/',
      'server/features/journal/',
      'server/features/revocation/',
      'server/features/verification/',
      'tools/drill/',
      'tools/rig/',
    ],
    stages: ['drill'],
  },
  {
    paths: ['docs/guide/', 'deploy/', 'server/', '.ci/lib/procedures'],
    stages: ['guide', 'pages'],
  },
  {
    paths: ['README.md', 'tools/demo/', '.ci/stages/guide', '.ci/lib/guide-steps'],
    stages: ['guide'],
  },
  {
    paths: [
      'docs/guide/cluster.md',
      'docs/guide/install.md',
      'docs/topics/load-balancers.md',
      'core/gossip/',
      'core/lease/',
      'core/runtime/',
      'core/features/acme/',
      'io/driver/',
      'server/http/',
      'server/node/',
      'server/serve/',
      'server/features/cluster/',
      '.ci/stages/failover',
      '.ci/lib/failover/',
      '.ci/lib/procedures',
      '.ci/lib/host',
      '.ci/lib/blocks',
      '.ci/lib/checks',
      '.ci/lib/wait',
    ],
    stages: ['failover'],
  },
  {
    paths: ['docs/topics/', 'docs/reference/search.md', '.ci/stages/pages', '.ci/lib/pages/'],
    stages: ['pages'],
  },
  {
    paths: [
      'docs/topics/est.md',
      'docs/topics/people.md',
      'docs/topics/vpn.md',
      'server/features/backup/',
      'server/features/enrollment/',
      'core/features/acme/issuance/',
      'server/features/acme/settings/',
      'server/ca/leaves/',
      'server/features/certificates/cli/',
      'server/features/certificates/manual/',
      'server/features/installation/takeover/',
      'server/features/revocation/',
      '.ci/stages/vpn',
      '.ci/lib/vpn/',
      '.ci/lib/subordinate',
    ],
    stages: ['vpn'],
  },
  {
    paths: [
      'core/lib/names/',
      'io/pki/x509/',
      'server/ca/leaves/',
      'server/features/ca/subordinates/',
      '.ci/stages/verifiers',
      '.ci/lib/verifiers/',
      '.ci/lib/subordinate',
    ],
    stages: ['verifiers'],
  },
  {
    paths: [
      'server/features/certificates/manual/files/',
      'io/files/replace',
      'io/files/links',
      '.ci/stages/renewal',
    ],
    stages: ['renewal'],
  },
  {
    paths: [
      'docs/guide/monitor.md',
      'deploy/alerts',
      'deploy/dashboard',
      'io/metrics',
      'server/health/',
      'server/serve/metrics',
      'server/features/notifications/',
      '.ci/stages/monitoring',
      '.ci/lib/monitoring/',
    ],
    stages: ['monitoring'],
  },
  {
    paths: ['docs/topics/audit.md', 'server/features/audit/', '.ci/stages/syslog'],
    stages: ['syslog'],
  },
  {
    paths: [
      'docs/topics/mail.md',
      'server/features/acme/mail',
      'server/features/acme/validate/',
      'server/features/notifications/',
      'tools/rig/acme-client',
      '.ci/stages/mail',
      '.ci/lib/mail/',
    ],
    stages: ['mail'],
  },
  {
    paths: [
      'core/features/enrollment/',
      'server/openid/',
      'server/features/enrollment/',
      '.ci/stages/provider',
      '.ci/lib/provider/',
      '.ci/lib/host',
      '.ci/lib/checks',
      '.ci/lib/wait',
    ],
    stages: ['provider'],
  },
  {
    paths: ['.ci/lib/host', '.ci/lib/blocks', '.ci/lib/checks', '.ci/lib/wait'],
    stages: ['guide', 'pages', 'vpn', 'renewal', 'verifiers', 'monitoring', 'syslog', 'mail'],
  },
  {
    paths: [
      'package',
      'tools/build',
      'server/serve/',
      'server/features/acme/welcome/',
      'server/features/installation/',
      'server/features/journal/',
      '.ci/stages/first',
    ],
    stages: ['first'],
  },
  { paths: ['io/pki/', 'tools/rig/openssl', '.ci/stages/openssl'], stages: ['openssl'] },
  {
    paths: [
      'package',
      'deploy/',
      'tools/build',
      'server/main',
      '.dockerignore',
      '.npmrc',
      '.ci/stages/packed',
      '.ci/stages/image',
      '.ci/lib/certificate',
      '.ci/stages/oldest-node',
    ],
    stages: ['packed', 'image'],
  },
  {
    paths: [
      'io/testing/',
      'server/host/',
      'server/testing/',
      'tools/rig/',
      'tools/tests/',
      '.ci/stages/portable',
    ],
    stages: ['portable'],
  },
  { paths: ['tools/build', '.ci/stages/coverage'], stages: ['coverage'] },
];

/** No stage depends on these. Tests run by themselves. */
const IGNORED = /\.test\.ts$|^docs\/(?:internals|images)\/|^scenarios\/README/;

export function touchedStages(changed: readonly string[]): readonly string[] {
  const files = changed.filter((file) => !IGNORED.test(file));
  const isChanged = (path: string): boolean => files.some((file) => file.startsWith(path));
  return [...new Set(RULES.flatMap(({ paths, stages }) => (paths.some(isChanged) ? stages : [])))];
}
