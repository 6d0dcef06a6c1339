// The dashboard for Grafana in deploy/dashboard.json: a panel for every metric there is.
// Invariant: panels follow from the table of metrics, so that no metric is without one.

import { METRICS } from '../../io/metrics.ts';

interface Metric {
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly help: string;
  readonly labels: Readonly<Record<string, unknown>>;
}

/** Rows of the dashboard, by how the names of their metrics begin; the last one has the rest. */
const ROWS: readonly (readonly [title: string, prefix: RegExp])[] = [
  ['Clients and certificates', /^akamu_(?:http|acme|certificates|validations|ca)_/],
  ['Cluster', /^akamu_gossip_/],
  ['Issuance log', /^akamu_log_/],
  ['Node', /./],
];
const WIDTH = 8;
const HEIGHT = 7;
const COLUMNS = 24;
const FILTER = 'job="akamu",instance=~"$instance"';
const SOURCE = { type: 'prometheus', uid: '$datasource' } as const;

/** Whole, as Grafana imports it. */
export function dashboardJson(): string {
  const left = new Map(Object.entries<Metric>(METRICS));
  const panels: object[] = [];
  let y = 0;
  for (const [title, prefix] of ROWS) {
    const own = [...left].filter(([name]) => prefix.test(name));
    for (const [name] of own) left.delete(name);
    if (own.length === 0) continue;
    panels.push({
      type: 'row',
      title,
      id: panels.length + 1,
      gridPos: { x: 0, y, w: COLUMNS, h: 1 },
    });
    y += 1;
    for (const [at, [name, metric]] of own.entries()) {
      const x = (at * WIDTH) % COLUMNS;
      const place = { x, y: y + HEIGHT * Math.floor((at * WIDTH) / COLUMNS), w: WIDTH, h: HEIGHT };
      panels.push({ ...panelOf(name, metric), id: panels.length + 1, gridPos: place });
    }
    y += HEIGHT * Math.ceil((own.length * WIDTH) / COLUMNS);
  }
  const dashboard = {
    title: 'Akamu',
    uid: 'akamu',
    description: 'Written by `npm run deploy`, from the table of metrics.',
    tags: ['akamu'],
    schemaVersion: 39,
    editable: true,
    refresh: '30s',
    time: { from: 'now-6h', to: 'now' },
    templating: { list: VARIABLES },
    panels,
  };
  return `${JSON.stringify(dashboard, null, 2)}\n`;
}

const VARIABLES = [
  { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
  {
    name: 'instance',
    label: 'Node',
    type: 'query',
    datasource: SOURCE,
    query: { query: 'label_values(up{job="akamu"}, instance)', refId: 'instance' },
    refresh: 2,
    includeAll: true,
    multi: true,
    allValue: '.*',
    current: { text: 'All', value: '$__all' },
  },
] as const;

function panelOf(name: string, { type, help, labels }: Metric): object {
  const legend = ['instance', ...Object.keys(labels)].map((label) => `{{${label}}}`).join(' ');
  const isTime = name.endsWith('_timestamp_seconds') || name === 'process_start_time_seconds';
  const series = `${name}{${FILTER}}`;
  const targets = {
    counter: [[`rate(${series}[$__rate_interval])`, legend]],
    gauge: [[isTime ? `${series} - time()` : series, legend]],
    histogram: [0.5, 0.99].map((part) => [
      `histogram_quantile(${part}, rate(${name}_bucket{${FILTER}}[$__rate_interval]))`,
      `{{instance}} p${100 * part}`,
    ]),
  }[type];
  return {
    type: 'timeseries',
    title: name.replace(/^akamu_|_total$|_seconds$|_bytes$|_timestamp/g, '').replaceAll('_', ' '),
    description: `${help} (${name})`,
    datasource: SOURCE,
    fieldConfig: { defaults: { unit: unitOf(name, type), min: isTime ? null : 0 }, overrides: [] },
    targets: targets.map(([expr, legendFormat], at) => {
      return { refId: 'AB'[at], datasource: SOURCE, expr, legendFormat };
    }),
  };
}

/** Names of Grafana. */
function unitOf(name: string, type: Metric['type']): string {
  if (name === 'process_cpu_seconds_total') return 'percentunit';
  if (name.includes('_bytes')) return type === 'counter' ? 'Bps' : 'bytes';
  if (name.includes('_seconds')) return 's';
  return type === 'counter' ? 'cps' : 'short';
}
