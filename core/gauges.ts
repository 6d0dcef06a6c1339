// Sizes of a node, for metrics.

export interface Gauges {
  readonly cached: number;
  readonly parked: number;
  readonly position: number;
  /** Pieces of work under way in the whole cluster, as far as known here. */
  readonly leases: number;
  /** By member: events it is known to have that this node lacks. */
  readonly lags: ReadonlyMap<string, number>;
  /** Why the issuance log stands still, if it does. */
  readonly logStopped: string | undefined;
}
