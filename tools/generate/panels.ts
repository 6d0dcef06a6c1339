// Grafana's JSON for the dashboard's three kinds of panel, and selectors for the chosen nodes.
// Invariant: stats and tables use instant queries, so they never show the last value of a node that
// has since gone down.

interface Caption {
  readonly title: string;
  readonly description: string;
}

export interface Query {
  readonly expr: string;
  readonly legendFormat?: string;
}

export interface Panel extends Caption {
  readonly type: 'stat' | 'table' | 'timeseries';
  /** In grid units. */
  readonly size: { readonly w: number; readonly h: number };
  readonly datasource: typeof SOURCE;
  readonly targets: readonly Query[];
  readonly fieldConfig: object;
  readonly options?: object;
  readonly transformations?: readonly object[];
}

/** `text` is the theme's neutral color. */
type Color = 'green' | 'orange' | 'red' | 'text';
/** How particular values are shown. */
export type Mappings = Readonly<Record<string, { readonly text?: string; readonly color: Color }>>;

interface Stat extends Caption, Query {
  readonly width?: number;
  readonly unit?: string;
  /** Each color applies from its value upward. The first value is null, for minus infinity. */
  readonly steps?: readonly (readonly [value: number | null, color: Color])[];
  readonly mappings?: Mappings;
  readonly colorMode?: 'value' | 'background';
}

interface Table extends Caption {
  readonly expr: string;
  /** The columns. The first one orders the rows. */
  readonly labels: readonly string[];
  readonly width?: number;
  readonly mappings?: Mappings;
  /** Shown in place of an empty table. */
  readonly noValue?: string;
}

interface Graph extends Caption {
  readonly unit: string;
  readonly queries: readonly Query[];
}

export const SOURCE = { type: 'prometheus', uid: '$datasource' } as const;
const INSTANT = { refId: 'A', datasource: SOURCE, instant: true, range: false };
const GRAPH_SIZE = { w: 8, h: 7 };
/** Without thresholds, Grafana would show values in green. */
const NEUTRAL = [[null, 'text']] as const;

export function series(metric: string, ...matchers: string[]): string {
  return `${metric}{${['job="akamu"', 'instance=~"$instance"', ...matchers].join(',')}}`;
}

export function rate(metric: string): string {
  return `rate(${series(metric)}[$__rate_interval])`;
}

export function stat(spec: Stat): Panel {
  const { title, description, expr, legendFormat } = spec;
  const { width = 4, unit = 'short', colorMode = 'value' } = spec;
  return {
    type: 'stat',
    title,
    description,
    size: { w: width, h: 3 },
    datasource: SOURCE,
    targets: [{ ...INSTANT, expr, ...(legendFormat && { legendFormat }) }],
    fieldConfig: { defaults: { unit, noValue: 'Unknown', ...colors(spec) }, overrides: [] },
    options: {
      reduceOptions: { calcs: ['last'] },
      textMode: legendFormat ? 'value_and_name' : 'value',
      colorMode,
      graphMode: 'none',
    },
  };
}

export function table(spec: Table): Panel {
  const { title, description, expr, labels, noValue, width = GRAPH_SIZE.w } = spec;
  const target = { ...INSTANT, expr: `group by (${labels.join(', ')}) (${expr})`, format: 'table' };
  const custom = { cellOptions: { type: 'color-text' } };
  const indexByName = Object.fromEntries(labels.map((label, index) => [label, index]));
  return {
    type: 'table',
    title,
    description,
    size: { ...GRAPH_SIZE, w: width },
    datasource: SOURCE,
    targets: [target],
    fieldConfig: { defaults: { noValue, custom, ...colors(spec) }, overrides: [] },
    options: { sortBy: [{ displayName: labels[0] }] },
    transformations: [
      { id: 'organize', options: { excludeByName: { Time: true, Value: true }, indexByName } },
    ],
  };
}

export function graph({ title, description, unit, queries }: Graph): Panel {
  return {
    type: 'timeseries',
    title,
    description,
    size: GRAPH_SIZE,
    datasource: SOURCE,
    targets: queries.map((query, index) => ({ refId: 'AB'[index], datasource: SOURCE, ...query })),
    // A hard minimum would hide negative values, such as the skew of a clock that is behind.
    fieldConfig: { defaults: { unit, custom: { axisSoftMin: 0 } }, overrides: [] },
  };
}

function colors({ steps = NEUTRAL, mappings }: Pick<Stat, 'steps' | 'mappings'>): object {
  return {
    color: { mode: 'thresholds' },
    thresholds: { mode: 'absolute', steps: steps.map(([value, color]) => ({ value, color })) },
    mappings: mappings ? [{ type: 'value', options: mappings }] : [],
  };
}
