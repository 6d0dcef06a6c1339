// The Prometheus alert rules in deploy/alerts.yaml.
// Invariant: expressions name metrics and labels of io/metrics.ts only; a test enforces this.
// Never here: alerts without Prometheus (server/features/notifications).

interface Alert {
  readonly alert: string;
  readonly expr: string;
  /** How long the condition must hold. */
  readonly for: string;
  /** `critical` pages, and is for errors: clients or a guarantee are affected now. */
  readonly severity: 'critical' | 'warning';
  /** The code of the finding for the same problem. A test checks that their severities agree. */
  readonly finding?: string;
  /** Describes the problem. Prometheus expands `{{ $labels.… }}`. */
  readonly summary: string;
  readonly fix: string;
}

/** The `peer` label is a node ID, which stands in if the name is unknown. */
const PEER_NAME =
  '{{ with printf "akamu_gossip_peer_info{peer=%q}" $labels.peer | query }}' +
  '{{ . | first | label "name" }}{{ else }}{{ $labels.peer }}{{ end }}';

const FINDING = {
  alert: 'AkamuFinding',
  summary: '{{ $labels.instance }} reports {{ $labels.code }}',
  fix: 'Run `akamu status` on the node for the details and the next step.',
};

export const ALERTS: readonly Alert[] = [
  {
    alert: 'AkamuDown',
    // Service discovery drops the targets that have stopped, and with them the series `up`.
    expr:
      'up{job="akamu"} == 0 or ' +
      'group by (job) (count_over_time(up{job="akamu"}[1d])) unless on (job) up{job="akamu"}',
    for: '5m',
    severity: 'critical',
    summary:
      '{{ with $labels.instance }}Akamu node {{ . }}{{ else }}Every Akamu node{{ end }} is down',
    fix: 'Prometheus cannot scrape the node. Check that it is running, and read its log.',
  },
  {
    alert: 'AkamuNotReady',
    expr: 'akamu_ready == 0',
    for: '5m',
    severity: 'critical',
    finding: 'not-ready',
    summary: 'Akamu node {{ $labels.instance }} is running but cannot serve clients',
    fix: 'Run `akamu ready` on the node to see why.',
  },
  { ...FINDING, expr: 'akamu_findings{severity="error"} > 0', for: '5m', severity: 'critical' },
  { ...FINDING, expr: 'akamu_findings{severity="warning"} > 0', for: '10m', severity: 'warning' },
  {
    alert: 'AkamuCaEnds',
    expr: 'akamu_ca_expiry_timestamp_seconds - time() < 30 * 86400',
    for: '1h',
    severity: 'warning',
    finding: 'ca-expiring',
    summary:
      'The {{ $labels.certificate }} certificate of CA {{ $labels.ca }} expires within 30 days',
    fix: 'Renew it with `akamu ca renew`.',
  },
  {
    alert: 'AkamuCertificatesNotRenewed',
    // Every node counts the certificates of the whole cluster.
    expr: 'max without (instance) (akamu_certificates_renewal_overdue) > 0',
    for: '5m',
    severity: 'warning',
    finding: 'certificates-overdue',
    summary: 'Certificates that expire soon and have not been renewed: {{ $value }}',
    fix: 'Run `akamu cert list --renewal overdue`, and check the ACME clients on those hosts. If it lists none, the certificates need no renewal.',
  },
  {
    alert: 'AkamuServerErrors',
    expr: 'rate(akamu_acme_problems_total{type="serverInternal"}[10m]) > 0.1',
    for: '10m',
    severity: 'warning',
    finding: 'requests-failing',
    summary: '{{ $labels.instance }} is returning server errors to ACME clients',
    fix: 'Run `akamu ready` on the node, and read its log.',
  },
  {
    alert: 'AkamuValidationsFail',
    // A node that has never had a successful validation has no series with outcome="valid".
    // On a quiet CA, one broken client can cause most validations. Only the node can tell.
    expr:
      'sum without (type, outcome) (rate(akamu_validations_total{outcome="invalid"}[1h])) > ' +
      'sum without (type, outcome) (rate(akamu_validations_total{outcome!="retry"}[1h])) / 2 ' +
      'unless on (job, instance) akamu_findings{code="validations-failing"} == 0',
    for: '1h',
    severity: 'warning',
    finding: 'validations-failing',
    summary: 'Most challenge validations on {{ $labels.instance }} are failing',
    fix: 'Run `akamu stats` to see why. The usual causes are DNS and firewalls.',
  },
  {
    alert: 'AkamuDiskFills',
    // The gauge is always 0 on a node that uses a database server.
    expr:
      'predict_linear(akamu_store_free_bytes[6h], 3 * 86400) < 0 and ' +
      'max_over_time(akamu_store_free_bytes[6h]) > 0',
    for: '1h',
    severity: 'warning',
    finding: 'disk-low',
    summary: 'The database disk on {{ $labels.instance }} is full, or will be within three days',
    fix: 'Free up space or enlarge the disk. A node with a full disk stops serving.',
  },
  {
    alert: 'AkamuSlowDatabase',
    expr: 'histogram_quantile(0.99, rate(akamu_store_commit_seconds_bucket[10m])) > 1',
    for: '10m',
    severity: 'warning',
    summary: 'Database commits on {{ $labels.instance }} take over a second (99th percentile)',
    fix: 'Check the load on the disk or the database server.',
  },
  {
    alert: 'AkamuNodeAway',
    expr: 'akamu_gossip_peer_reachable == 0',
    for: '10m',
    severity: 'critical',
    finding: 'node-unreachable',
    summary: `{{ $labels.instance }} cannot reach node ${PEER_NAME}`,
    fix: 'Run `akamu cluster status`, which names the cause and the fix. If the node is running, a firewall may be between the two, or one of them may need an upgrade.',
  },
  {
    alert: 'AkamuWritesUnreplicated',
    expr: 'rate(akamu_gossip_acknowledgements_total{outcome!="replicated"}[10m]) > 0',
    for: '15m',
    severity: 'warning',
    summary: 'No peer confirms the writes of {{ $labels.instance }} in time',
    fix: 'Run `akamu cluster status`. Until a peer has them, these writes are on one disk only.',
  },
  {
    alert: 'AkamuNodeBehind',
    expr: 'akamu_gossip_peer_lag_events > 1000',
    for: '15m',
    severity: 'warning',
    summary: `Replication lag: {{ $labels.instance }} is over 1,000 changes behind node ${PEER_NAME}`,
    fix: 'Run `akamu cluster status`, and check the network between the nodes.',
  },
  {
    alert: 'AkamuManyRestarts',
    expr: 'akamu_gossip_vector_entries > 8192',
    for: '10m',
    severity: 'warning',
    summary: 'The nodes of the cluster of {{ $labels.instance }} have started {{ $value }} times',
    fix: 'Look for a node in a crash loop. Replication stops at 65,536 starts.',
  },
  {
    alert: 'AkamuRecordsSetAside',
    expr: 'akamu_gossip_records_set_aside > 0',
    for: '1m',
    severity: 'warning',
    summary: '{{ $labels.instance }} has set aside invalid records',
    fix: 'Its log names them. Repeat the changes that they held, and restart the node to clear this alert.',
  },
  {
    alert: 'AkamuSettingsDiffer',
    expr: 'akamu_gossip_peer_setting_differs == 1',
    for: '10m',
    severity: 'critical',
    finding: 'settings-differ',
    summary: `{{ $labels.setting }} differs between {{ $labels.instance }} and node ${PEER_NAME}`,
    fix: 'Use the same value on every node, then reload or restart the changed nodes.',
  },
  {
    alert: 'AkamuNearLimit',
    expr: 'akamu_limit_usage_ratio > 0.5',
    for: '1h',
    severity: 'warning',
    summary: '{{ $labels.instance }} has used over half of its {{ $labels.limit }} limit',
    fix: 'See docs/reference/limits-and-formats.md for what happens at this limit, and how to make room.',
  },
  {
    alert: 'AkamuLogStandsStill',
    expr: 'akamu_log_stands_still == 1',
    for: '10m',
    severity: 'critical',
    finding: 'log-stalled',
    summary: 'The issuance log is stalled on {{ $labels.instance }}',
    fix: 'The issuance log page in the web console shows why, and which nodes are missing.',
  },
  {
    alert: 'AkamuPruningStalled',
    expr: 'akamu_pruning_pending == 1',
    for: '24h',
    severity: 'warning',
    finding: 'pruning-stalled',
    summary: 'Expired certificates are not being pruned on {{ $labels.instance }}',
    fix: 'To see why, run: akamu cert prune --dry-run',
  },
  {
    alert: 'AkamuClocksDiffer',
    expr: 'abs(akamu_gossip_peer_clock_skew_seconds) > 10',
    for: '10m',
    severity: 'critical',
    finding: 'clock-skew',
    summary: `The clocks of {{ $labels.instance }} and node ${PEER_NAME} are over 10 seconds apart`,
    fix: 'Check NTP on both hosts. Nodes stop replicating if their clocks are too far apart.',
  },
];

/** The file, as Prometheus reads it. */
export function alertsYaml(): string {
  const rules = ALERTS.map((rule) => {
    return [
      `      - alert: ${rule.alert}`,
      `        expr: ${text(rule.expr)}`,
      `        for: ${rule.for}`,
      '        labels:',
      `          severity: ${rule.severity}`,
      '        annotations:',
      `          summary: ${text(rule.summary)}`,
      `          description: ${text(rule.fix)}`,
    ].join('\n');
  });
  return `# Prometheus alert rules for Akamu. Generated by \`npm run generate\` from tools/generate/alerts.ts.
groups:
  - name: akamu
    rules:
${rules.join('\n')}
`;
}

/** A single-quoted YAML scalar, in which only the quote is special. */
function text(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}
