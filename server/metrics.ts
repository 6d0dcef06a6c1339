// Every metric of the server: those of the host, and those that the features declare.

import { METRICS, type MetricTable } from '../io/metrics.ts';
import { FEATURES } from './features.ts';

export const ALL_METRICS: MetricTable = Object.assign(
  {},
  METRICS,
  ...FEATURES.map(({ metrics }) => metrics),
);
