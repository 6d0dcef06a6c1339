// The dashboard's first screen, which shows whether Akamu is healthy.
// Invariant: only a node that is up, is ready and has no error or warning is green. A node that is
// down reports nothing, so a count of 0 has no color.

import { graph, type Mappings, type Panel, rate, series, stat, table } from './panels.ts';

const DAY_SECS = 86_400;
const READY = series('akamu_ready');
const LAST_BACKUP = `max(${series('akamu_last_backup_timestamp_seconds')})`;
/** Includes a target at which another program responds. */
const DOWN = `${series('up')} == 0 or ${series('up')} unless on (instance) ${READY}`;
const NO_NODES = `absent(${series('up')})`;

/** From best to worst. A node's state is the index of the worst one that applies to it. */
const STATES = [
  { text: 'Healthy', color: 'green', expr: `${READY} == 1` },
  { text: 'Warning', color: 'orange', expr: `${findings('warning')} > 0` },
  { text: 'Error', color: 'red', expr: `${findings('error')} > 0` },
  { text: 'Not ready', color: 'red', expr: `${READY} == 0` },
  { text: 'Down', color: 'red', expr: DOWN },
  { text: 'No nodes', color: 'red', expr: NO_NODES },
] as const;
const ERROR_STATE = STATES.findIndex(({ text }) => text === 'Error');
const NODE_STATE = STATES.map(({ expr }, index) => `${index} * group by (instance) (${expr})`)
  .reverse()
  .join(' or ');
const STATE_NAMES: Mappings = Object.fromEntries(
  STATES.map(({ text, color }, index) => [index, { text, color }]),
);

export const OVERVIEW: readonly Panel[] = [
  stat({
    title: 'Health',
    description: 'The worst state of any node. A node that is down or not ready is an error.',
    expr: `clamp_max(max(${NODE_STATE}), ${ERROR_STATE})`,
    mappings: STATE_NAMES,
    colorMode: 'background',
  }),
  stat({
    title: 'Node readiness and health',
    description: 'A healthy node is ready, and has no errors or warnings.',
    expr: NODE_STATE,
    legendFormat: '{{instance}}',
    width: 20,
    mappings: STATE_NAMES,
    colorMode: 'background',
  }),
  table({
    title: 'Open findings',
    description: 'Run `akamu status` on the node for the details and the next step.',
    expr: [
      `${findings('error|warning')} > 0`,
      asError(DOWN, 'Prometheus cannot scrape this node'),
      asError(NO_NODES, 'Prometheus has no targets in the job akamu'),
    ].join(' or '),
    labels: ['severity', 'code', 'instance'],
    width: 24,
    mappings: { error: { color: 'red' }, warning: { color: 'orange' } },
    noValue: 'None',
  }),
  stat({
    title: 'Nodes ready',
    description: 'The nodes that can serve clients.',
    expr: `sum(${READY}) or vector(0)`,
    mappings: { 0: { color: 'red' } },
  }),
  stat({
    title: 'Issued in 24 hours',
    description: 'Certificates issued, as Prometheus estimates from its samples.',
    expr: `round(sum(increase(${series('akamu_certificates_issued_total')}[1d])))`,
  }),
  stat({
    title: 'Overdue renewals',
    description: 'To list them, run `akamu cert list --renewal overdue`.',
    expr: `max(${series('akamu_certificates_renewal_overdue')})`,
    steps: [
      [null, 'text'],
      [1, 'orange'],
    ],
  }),
  stat({
    title: 'CA expires in',
    description: 'The time until the first intermediate or root expires.',
    expr: `min(${series('akamu_ca_expiry_timestamp_seconds')}) - time()`,
    unit: 's',
    steps: [
      [null, 'red'],
      [0, 'orange'],
      [180 * DAY_SECS, 'text'],
    ],
  }),
  stat({
    title: 'Age of last backup',
    description: 'The time since any node was backed up.',
    expr: `clamp_min(time() - (${LAST_BACKUP} > 0), 0) or ${LAST_BACKUP} - 1`,
    unit: 's',
    mappings: { '-1': { text: 'No backup', color: 'text' } },
  }),
  stat({
    title: 'Time since last sync',
    description: 'The longest that a running node has gone without a sync. 0 on a single node.',
    expr: `max(${series('akamu_gossip_last_sync_age_seconds')})`,
    unit: 's',
  }),
  graph({
    title: 'Certificates per minute',
    description: 'Certificates issued and revoked by the selected nodes.',
    unit: 'short',
    queries: ['issued', 'revoked'].map((event) => ({
      expr: `60 * sum(${rate(`akamu_certificates_${event}_total`)})`,
      legendFormat: event,
    })),
  }),
  graph({
    title: 'Validations per minute',
    description: 'Challenge validations by outcome. `akamu stats` shows why they fail.',
    unit: 'short',
    queries: [perMinute('akamu_validations_total', 'outcome')],
  }),
  graph({
    title: 'ACME errors per minute',
    description: 'Errors returned to clients. Some are routine, such as badNonce.',
    unit: 'short',
    queries: [perMinute('akamu_acme_problems_total', 'type')],
  }),
];

function findings(severities: string): string {
  return series('akamu_findings', `severity=~"${severities}"`);
}

/** Gives a series the labels of a finding. */
function asError(expr: string, code: string): string {
  const withCode = `label_replace(${expr}, "code", "${code}", "", "")`;
  return `label_replace(${withCode}, "severity", "error", "", "")`;
}

function perMinute(metric: string, label: string) {
  return { expr: `60 * sum by (${label}) (${rate(metric)})`, legendFormat: `{{${label}}}` };
}
