// The description of one option of a run. All values are integers within their bounds.

export interface OptionSpec {
  readonly default: number;
  readonly min: number;
  readonly max: number;
  /** The values that a seed draws from. Repeat one to make it more likely. */
  readonly swarm?: readonly number[];
  /** For an internal limit: the values that a seed draws from if it varies this limit. */
  readonly variants?: readonly number[];
  readonly about: string;
  /** What a run's summary says if this option is not 0. */
  readonly summary?: string;
}
