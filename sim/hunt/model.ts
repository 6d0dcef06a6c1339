// Predicts a positive quantity from categorical features, as a base value times one factor per
// feature. Iterative proportional fitting estimates the factors. A prior pulls each towards 1, so
// that a feature with few samples has little effect.

export interface Sample {
  readonly features: readonly string[];
  /** Greater than 0. */
  readonly value: number;
}

export type Model = (features: readonly string[]) => number;

const SWEEPS = 8;
/** The weight of the prior, in samples. */
const PRIOR = 6;

/** Without samples, the model predicts 1. */
export function fit(samples: readonly Sample[]): Model {
  // Each sample's value divided by its current prediction.
  const ratios = samples.map(({ value }) => value);
  const rescale = (rows: readonly number[], factor: number, prior: number): number => {
    const sum = rows.reduce((total, row) => total + ratios[row]!, 0);
    const next = (sum * factor + prior) / (rows.length + prior);
    for (const row of rows) ratios[row]! *= factor / next;
    return next;
  };
  const all = samples.map((_, row) => row);
  const rowsByFeature = indexByFeature(samples);
  const factors = new Map<string, number>();
  let base = 1;
  for (let sweep = 0; sweep < SWEEPS && samples.length > 0; sweep++) {
    base = rescale(all, base, 0);
    for (const [feature, rows] of rowsByFeature) {
      factors.set(feature, rescale(rows, factors.get(feature) ?? 1, PRIOR));
    }
  }
  return (features) => features.reduce((value, name) => value * (factors.get(name) ?? 1), base);
}

function indexByFeature(samples: readonly Sample[]): ReadonlyMap<string, readonly number[]> {
  const index = new Map<string, number[]>();
  for (const [row, { features }] of samples.entries()) {
    for (const feature of features) {
      const rows = index.get(feature);
      if (rows === undefined) index.set(feature, [row]);
      else rows.push(row);
    }
  }
  return index;
}
