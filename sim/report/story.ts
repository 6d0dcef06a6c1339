// Summarizes a run on one screen: the cluster, its faults, what clients achieved, how long it took
// to converge and what was checked. It only observes the run, and never affects it.

import type { Result } from '../check/verdict.ts';
import { EPOCH_MS, MS, SECOND } from '../lib/clock.ts';
import { LIMIT_NAMES } from '../options/limits.ts';
import { OPTION_NAMES, optionSpec } from '../options/table.ts';
import { PERMANENT_FAULTS } from '../outage.ts';
import { isByzantine, isJoiner } from '../plan/members.ts';
import { flagOf, type OptionName } from '../plan/options.ts';
import type { Plan } from '../plan/plan.ts';
import type { Diagram } from '../trace/diagram.ts';
import { failuresOf } from '../trace/failure.ts';
import type { TraceSink } from '../trace/recorder.ts';
import type { WorldView } from '../world/world.ts';
import { Divergence, firstAgreementUs } from './divergence.ts';
import { countText, listRow, numberText, row } from './layout.ts';
import { Replication } from './replication.ts';
import { Tally } from './tally.ts';
import { roughDuration } from './time-axis.ts';
import { Timeline } from './timeline.ts';

export interface Ending {
  readonly result: Result;
  /** An event limit ended the run early. */
  readonly isCutShort: boolean;
}

/** If more internal limits than this are changed, they are only counted. */
const MAX_NAMED_LIMITS = 3;

export class Story {
  readonly divergence: Divergence = new Divergence();
  readonly #plan: Plan;
  readonly #timeline: Timeline;
  readonly #tally = new Tally();
  readonly #replication = new Replication();
  #skewMs = 0;
  #outageUs: number | undefined;
  /** The node of a permanent fault that hits only one. */
  #outageNode: number | undefined;
  #healedUs: number | undefined;

  constructor(plan: Plan) {
    this.#plan = plan;
    this.#timeline = new Timeline(plan.options.nodes, (node) => isJoiner(node, plan.options));
  }

  get sink(): TraceSink {
    return (seen, _index, _hash, world) => {
      if (seen.kind === 'phase' && seen.phase === 'safety') this.#skewMs = initialSkewMs(world);
      if (seen.kind === 'phase' && seen.phase === 'liveness') this.#healedUs = seen.atUs;
      if (seen.kind === 'phase' && seen.phase === 'outage') this.#outageUs = seen.atUs;
      if (seen.kind === 'fault' && seen.atUs === this.#outageUs && !seen.isOver)
        this.#outageNode = 'node' in seen.decision ? seen.decision.node : undefined;
      this.#timeline.observe(seen);
      this.#tally.observe(seen);
      this.#replication.observe(seen, world);
      this.divergence.observe(seen, world);
    };
  }

  lines(ending: Ending): readonly string[] {
    const { result } = ending;
    return [
      ...listRow('Cluster', clusterOf(this.#plan, this.#skewMs)),
      ...listRow('Settings', settingsOf(this.#plan)),
      ...this.#timeline.lines(result.virtualUs, this.divergence.series, failuresOf(result)[0]),
      ...this.#activity().flatMap(([label, items]) => listRow(label, items)),
      ...this.#outage(result),
      ...row('Recovery', this.#recovery(ending)),
      ...row('Checked', checkedText(ending)),
    ];
  }

  /** The rows that the `--html` page repeats. */
  facts(): Diagram['facts'] {
    const rows = [['Cluster', clusterOf(this.#plan, this.#skewMs)] as const, ...this.#activity()];
    return rows.map(([label, items]) => [label.toLowerCase(), items.join('\n')]);
  }

  #activity(): readonly (readonly [label: string, items: readonly string[]])[] {
    const { options, workload = 'acme' } = this.#plan;
    const counts = this.#replication;
    const wait = `longest wait ${roughDuration(counts.longestWaitUs)}`;
    return Object.entries({
      Network: [`${roughDuration(options.delayUs)} latency`, ...this.#tally.messages()],
      Gossip: [
        `${roughDuration(options.gossipIntervalMs * MS)} interval`,
        `${countText(counts.syncs, 'sync')} completed`,
        `${numberText(counts.failedSyncs)} failed`,
      ],
      Merges: [
        `${countText(counts.merges, 'update')} from peers`,
        `${countText(counts.concurrentWrites, 'concurrent write')} merged`,
      ],
      Leases: [
        `${roughDuration(options.ownershipTtlSecs * SECOND)} TTL`,
        countText(counts.claims, 'claim'),
        countText(counts.renewals, 'renewal'),
        countText(counts.takeovers, 'takeover'),
        ...(counts.takeovers === 0 ? [] : [wait]),
      ],
      Clients: this.#tally.clients(workload),
    });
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
      return `did not recover within ${limit} after the faults ended`;
    }
    if (isCutShort || result.verdict !== 'pass')
      return `the run stopped ${time} after the faults ended`;
    if (result.deadEnd !== undefined) return `not required: ${result.deadEnd}`;
    return `${this.#convergence(this.#healedUs)}; all work finished in ${time}`;
  }

  #convergence(healedUs: number): string {
    const atUs = firstAgreementUs(this.divergence.series, healedUs);
    if (atUs === undefined) return 'some records still differ';
    if (atUs < healedUs) return 'converged before the faults ended';
    return `converged ${roughDuration(atUs - healedUs)} after the faults ended`;
  }
}

/** The spread of the nodes' clocks at the start. A single node is compared with true time. */
function initialSkewMs({ nodes }: WorldView): number {
  const clocks = nodes.map((node) => node.now().wallMs);
  if (clocks.length === 1) clocks.push(EPOCH_MS);
  return Math.max(...clocks) - Math.min(...clocks);
}

function clusterOf({ options, workload }: Plan, skewMs: number): readonly string[] {
  const { nodes, clients } = options;
  const indexes = Array.from({ length: nodes }, (_, index) => index);
  const byzantine = indexes.filter((index) => isByzantine(index, options)).length;
  return [
    countText(nodes, workload === 'kv' ? 'key-value node' : 'CA node'),
    ...(byzantine > 0 ? [`${byzantine} Byzantine`] : []),
    countText(clients, workload === 'kv' ? 'client' : 'ACME client'),
    ...(skewMs > 0 ? [`${roughDuration(skewMs * MS)} clock skew`] : []),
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
    ...(isChanged('tombstoneTtlSecs') ? [`tombstones kept for ${tombstoneTtl}`] : []),
    ...(limits.length > MAX_NAMED_LIMITS ? [`${limits.length} internal limits changed`] : limits),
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
