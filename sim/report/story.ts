// Summarizes a run on one screen: the cluster, its faults, what clients achieved, how long it took
// to converge and what was checked. It only observes the run, and never affects it.

import type { Result } from '../check/verdict.ts';
import { MS, SECOND } from '../lib/clock.ts';
import { LIMIT_NAMES } from '../options/limits.ts';
import { OPTION_NAMES, optionSpec } from '../options/table.ts';
import { PERMANENT_FAULTS } from '../outage.ts';
import { isByzantine, isJoiner } from '../plan/members.ts';
import { flagOf, type OptionName } from '../plan/options.ts';
import type { Plan } from '../plan/plan.ts';
import { failuresOf } from '../trace/failure.ts';
import type { TraceSink } from '../trace/recorder.ts';
import { countText, listRow, row } from './layout.ts';
import { Tally } from './tally.ts';
import { roughDuration, Timeline } from './timeline.ts';

export interface Ending {
  readonly result: Result;
  /** An event limit ended the run early. */
  readonly isCutShort: boolean;
}

/** The timeline gets at least this many lines, even if the rest is unusually long. */
const MIN_TIMELINE = 7;
/** If more internal limits than this are changed, they are only counted. */
const MAX_NAMED_LIMITS = 3;

export class Story {
  readonly #plan: Plan;
  readonly #timeline: Timeline;
  readonly #tally = new Tally();
  #outageUs: number | undefined;
  /** The node of a permanent fault that hits only one. */
  #outageNode: number | undefined;
  #healedUs: number | undefined;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#timeline = new Timeline(plan.options.nodes, (node) => isJoiner(node, plan.options));
  }

  get sink(): TraceSink {
    return (seen) => {
      if (seen.kind === 'phase' && seen.phase === 'liveness') this.#healedUs = seen.atUs;
      if (seen.kind === 'phase' && seen.phase === 'outage') this.#outageUs = seen.atUs;
      if (seen.kind === 'fault' && seen.atUs === this.#outageUs && !seen.isOver)
        this.#outageNode = 'node' in seen.decision ? seen.decision.node : undefined;
      if ((this.#outageUs ?? this.#healedUs) === undefined) this.#timeline.observe(seen);
      this.#tally.observe(seen);
    };
  }

  /** The timeline shrinks so that the story fits into `height` lines. */
  lines(ending: Ending, height: number): readonly string[] {
    const { result } = ending;
    const { options, workload = 'acme' } = this.#plan;
    const before = [
      ...listRow('Cluster', clusterOf(this.#plan)),
      ...listRow('Settings', settingsOf(this.#plan)),
    ];
    const after = [
      ...listRow('Network', [
        `${roughDuration(options.delayUs)} latency`,
        ...this.#tally.messages(),
      ]),
      ...listRow('Clients', this.#tally.clients(workload)),
      ...this.#outage(result),
      ...row('Recovery', this.#recovery(ending)),
      ...row('Checked', checkedText(ending)),
    ];
    const remaining = Math.max(MIN_TIMELINE, height - before.length - after.length);
    const untilUs = this.#outageUs ?? this.#healedUs ?? result.virtualUs;
    return [
      ...before,
      ...this.#timeline.lines(untilUs, remaining, failuresOf(result)[0]),
      ...after,
    ];
  }

  #outage({ virtualUs }: Result): readonly string[] {
    if (this.#outageUs === undefined) return [];
    const fault = PERMANENT_FAULTS[this.#plan.options.permanentFault - 1];
    const time = roughDuration((this.#healedUs ?? virtualUs) - this.#outageUs);
    const end = this.#healedUs === undefined ? 'the run stopped' : 'new clients were served';
    const where = this.#outageNode === undefined ? '' : ` (n${this.#outageNode})`;
    return row('Outage', `a ${fault}${where} for ${time}, until ${end}`);
  }

  #recovery({ result, isCutShort }: Ending): string {
    if (this.#healedUs === undefined) return 'not checked: the run stopped before the faults ended';
    const time = roughDuration(result.virtualUs - this.#healedUs);
    const limit = roughDuration(this.#plan.options.livenessSecs * SECOND);
    if (result.violations.some(({ checker }) => checker.startsWith('liveness:'))) {
      return `did not converge within ${limit} after the faults ended`;
    }
    if (isCutShort || result.verdict !== 'pass')
      return `the run stopped ${time} after the faults ended`;
    if (result.deadEnd !== undefined) return `not required: ${result.deadEnd}`;
    return `converged ${time} after the faults ended (limit: ${limit})`;
  }
}

function clusterOf({ options, workload }: Plan): readonly string[] {
  const { nodes, clients } = options;
  const indexes = Array.from({ length: nodes }, (_, index) => index);
  const byzantine = indexes.filter((index) => isByzantine(index, options)).length;
  const older = Math.min(options.older, nodes);
  return [
    countText(nodes, workload === 'kv' ? 'key-value node' : 'CA node'),
    ...(older > 0 ? [`${older} on an older version`] : []),
    ...(byzantine > 0 ? [`${byzantine} Byzantine`] : []),
    countText(clients, workload === 'kv' ? 'client' : 'ACME client'),
  ];
}

/** The options that shape a run most. `--verbose` prints them all. */
function settingsOf({ options }: Plan): readonly string[] {
  const isChanged = (name: OptionName): boolean => options[name] !== optionSpec(name).default;
  // A limit with swarm values is changed in every run, which is not worth a mention.
  const varied = LIMIT_NAMES.filter((name) => isChanged(name) && !optionSpec(name).swarm);
  const limits = varied.map((name) => `${flagOf(name)} ${options[name]}`);
  const tombstoneTtl = roughDuration(options.tombstoneTtlSecs * SECOND);
  return [
    `gossip every ${roughDuration(options.gossipIntervalMs * MS)}`,
    `leases of ${roughDuration(options.ownershipTtlSecs * SECOND)}`,
    ...(isChanged('tombstoneTtlSecs') ? [`tombstones kept for ${tombstoneTtl}`] : []),
    ...(limits.length > MAX_NAMED_LIMITS ? [`${limits.length} internal limits changed`] : limits),
    ...(options.skewMs > 0 ? [`clock skew up to ${roughDuration(options.skewMs * MS)}`] : []),
    ...OPTION_NAMES.filter((name) => options[name] > 0).flatMap(
      (name) => optionSpec(name).summary ?? [],
    ),
  ];
}

function checkedText({ result, isCutShort }: Ending): string {
  const checkers = Object.keys(result.judged).length;
  const found = result.verdict === 'pass' ? 'no violations' : 'a violation';
  const events = `${isCutShort ? 'the first ' : ''}${countText(result.events, 'event')}`;
  return `${countText(checkers, 'invariant checker')} found ${found} in ${events}`;
}
