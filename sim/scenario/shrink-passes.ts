// The shrinker's passes, most aggressive first. Each offers candidates to the search and continues
// from any that is accepted. Every candidate is a valid plan with the same seed.

import { unreachable } from '../../core/lib/assert.ts';
import type { Json } from '../../core/lib/json.ts';
import { SECOND } from '../lib/clock.ts';
import { OPTION_NAMES, optionSpec } from '../options/table.ts';
import type { OptionName, Options } from '../plan/options.ts';
import {
  CLIENTS,
  type ClientDecision,
  type Decision,
  endUs,
  happens,
  type OperatorDecision,
  type Plan,
} from '../plan/plan.ts';
import type { Search } from './shrink-search.ts';

type Pass = (search: Search) => void;

export const PASSES: readonly Pass[] = [
  endSooner,
  dropKinds,
  dropDecisions,
  dropNodes,
  dropClients,
  calmOptions,
  squeezeTime,
  shortenFaults,
  simplifyContents,
];

/** Options for the size and length of a run, which `calmOptions` leaves alone. */
const SIZES: ReadonlySet<OptionName> = new Set(['nodes', 'clients', 'safetySecs', 'livenessSecs']);
/** Options that only affect how a plan is generated. */
const PLANNED = /PerHour$|^faultSecs$|^aimedPpm$/;
/** The exceptions: these rates also turn a feature on. */
const SWITCHES: readonly OptionName[] = ['caChangesPerHour', 'operatorsPerHour', 'secretsPerHour'];
const SHORTEST_FAULT_US = 1000;

/** Ends the safety phase earlier, since nothing after the violation is needed. */
function endSooner(search: Search): void {
  const { plan, outcome } = search;
  const safetySecs = Math.max(1, Math.ceil(outcome.brokenAtUs / SECOND));
  if (safetySecs < plan.options.safetySecs) search.try(ending(plan, safetySecs));
  const lastUs = plan.decisions.reduce((last, decision) => Math.max(last, endUs(decision)), 0);
  for (const secs of [Math.ceil(lastUs / SECOND) + 1, halved(search.plan.options.safetySecs)]) {
    if (secs < search.plan.options.safetySecs) search.try(ending(search.plan, secs));
  }
}

function dropKinds(search: Search): void {
  const kinds = new Set(search.plan.decisions.map(nameOf));
  for (const kind of kinds) {
    search.try(keeping(search.plan, (decision) => nameOf(decision) !== kind));
  }
}

function dropDecisions(search: Search): void {
  dropChunks(search, () => true);
}

/** Removes ever smaller chunks of the chosen decisions while the plan still fails. */
export function dropChunks(
  search: Search,
  isChosen: (decision: Decision) => boolean,
  maxEvents?: number,
): void {
  const count = (): number => search.plan.decisions.filter(isChosen).length;
  let size = Math.ceil(count() / 2);
  while (size >= 1 && !search.isOver) {
    for (let from = count() - size; from > -size && !search.isOver; from -= size) {
      let index = -1;
      const rest = keeping(search.plan, (decision) => {
        return !isChosen(decision) || ++index < from || index >= from + size;
      });
      search.try(rest, maxEvents);
    }
    size = size === 1 ? 0 : Math.ceil(size / 2);
  }
}

function dropNodes(search: Search): void {
  for (let node = search.plan.options.nodes - 1; node >= 0 && !search.isOver; node--) {
    if (search.plan.options.nodes > 1) search.try(withoutNode(search.plan, node));
  }
}

function dropClients(search: Search): void {
  const used = search.plan.decisions.flatMap((one) => (one.kind === 'client' ? [one.client] : []));
  const clients = Math.max(0, ...used.map((client) => client + 1));
  search.try(withOptions(search.plan, { clients }));
  for (let client = search.plan.options.clients - 1; client >= 0 && !search.isOver; client--) {
    search.try(withoutClient(search.plan, client));
  }
}

/** Resets options to their defaults: all at once, or else one by one. */
function calmOptions(search: Search): void {
  const planned = changed(search.plan).filter((name) => PLANNED.test(name));
  search.try(withOptions(search.plan, defaultsOf(planned)));
  const rest = changed(search.plan).filter((name) => !SIZES.has(name));
  if (rest.length > 0 && search.try(withOptions(search.plan, defaultsOf(rest)))) return;
  for (const name of rest) search.try(withOptions(search.plan, defaultsOf([name])));
  // Fewer gossip rounds mean fewer events.
  for (const gossipIntervalMs of [60_000, 15_000, 5000]) {
    const isLonger = gossipIntervalMs > search.plan.options.gossipIntervalMs;
    if (isLonger && search.try(withOptions(search.plan, { gossipIntervalMs }))) return;
  }
}

/** Resets as many options as a few runs allow, by halving each group that the failure needs. */
export function resetOptionGroups(search: Search): void {
  const names = changed(search.plan).filter((name) => !SIZES.has(name));
  const planned = names.filter((name) => PLANNED.test(name) && !SWITCHES.includes(name));
  const groups = [planned, names.filter((name) => !planned.includes(name))];
  while (groups.length > 0 && !search.isOver) {
    const group = groups.shift()!;
    if (search.try(withOptions(search.plan, defaultsOf(group))) || group.length < 2) continue;
    const middle = halved(group.length);
    groups.push(group.slice(0, middle), group.slice(middle));
  }
}

/** Compresses the whole timeline, then shortens each gap between decisions. */
function squeezeTime(search: Search): void {
  while (search.try(scaled(search.plan, 2)));
  for (let index = 0; index < search.plan.decisions.length && !search.isOver; index++) {
    const { decisions } = search.plan;
    const gapUs = decisions[index]!.atUs - (decisions[index - 1]?.atUs ?? 0);
    for (const keptUs of [0, SECOND, 10 * SECOND]) {
      if (gapUs > keptUs && search.try(sooner(search.plan, index, gapUs - keptUs))) break;
    }
  }
}

function shortenFaults(search: Search): void {
  for (let index = 0; index < search.plan.decisions.length; index++) {
    for (const divisor of [64, 8, 2]) {
      while (!search.isOver) {
        const shorter = shortened(search.plan.decisions[index]!, divisor);
        if (shorter === undefined || !search.try(replacing(search.plan, index, shorter))) break;
      }
    }
  }
}

/** Simplifies each decision's members, for example to fewer names in an order. */
function simplifyContents(search: Search): void {
  for (let index = 0; index < search.plan.decisions.length && !search.isOver; index++) {
    for (const simpler of simplerOnes(search.plan.decisions[index]!)) {
      search.try(replacing(search.plan, index, simpler));
    }
  }
}

function simplerOnes(decision: Decision): readonly Decision[] {
  if ('host' in decision) {
    const { host: _, ...unmoved } = decision;
    return [unmoved];
  }
  switch (decision.kind) {
    case 'crash':
    case 'destroy':
      return [
        ...(decision.boundary === 0 ? [] : [{ ...decision, boundary: 0 }]),
        ...(decision.unsynced === true ? [{ ...decision, unsynced: false }] : []),
      ];
    case 'client':
    case 'operator':
      return Object.entries(decision.with).flatMap(([name, value]) => {
        const plainer = plainerOf(value);
        if (plainer === undefined) return [];
        return [{ ...decision, with: { ...decision.with, [name]: plainer } }];
      });
    case 'partition':
      return decision.bothWays ? [] : [{ ...decision, bothWays: true, firewall: 'none' }];
    case 'pause':
      return decision.suspend ? [{ ...decision, suspend: false }] : [];
    case 'message':
      return [{ ...decision, atUs: decision.atUs - (decision.atUs % SECOND), skip: 0 }];
    case 'link':
    case 'clock':
    case 'disk':
    case 'restore':
    case 'empty':
    case 'damage':
    case 'clone':
    case 'protocol':
    case 'reload':
    case 'join':
    case 'return':
    case 'kv':
      return [];
    default:
      return unreachable(decision);
  }
}

/** A simpler value of the same type. Members are never dropped, as they may be required. */
function plainerOf(value: Json): Json | undefined {
  if (value === true) return false;
  if (typeof value === 'number' && value !== 0) return 0;
  return Array.isArray(value) && value.length > 1 ? value.slice(0, 1) : undefined;
}

function shortened(decision: Decision, divisor: number): Decision | undefined {
  const shorter = (us: number): number => Math.max(SHORTEST_FAULT_US, Math.floor(us / divisor));
  if ('forUs' in decision) {
    const forUs = shorter(decision.forUs);
    return forUs < decision.forUs ? { ...decision, forUs } : undefined;
  }
  if (!('downUs' in decision)) return undefined;
  const downUs = shorter(decision.downUs);
  return downUs < decision.downUs ? { ...decision, downUs } : undefined;
}

/** Groups decisions by client and operation, or else by kind. */
function nameOf(decision: Decision): string {
  if (decision.kind === 'client') return `client ${decision.client} ${decision.operation}`;
  return decision.kind;
}

function keeping(plan: Plan, isKept: (decision: Decision, index: number) => boolean): Plan {
  return { ...plan, decisions: plan.decisions.filter(isKept) };
}

function replacing(plan: Plan, index: number, by: Decision): Plan {
  return { ...plan, decisions: plan.decisions.with(index, by) };
}

function withOptions(plan: Plan, options: Partial<Options>): Plan {
  return { ...plan, options: { ...plan.options, ...options } };
}

function ending(plan: Plan, safetySecs: number): Plan {
  const kept = keeping(plan, (decision) => happens(decision, { safetySecs }));
  return withOptions(kept, { safetySecs });
}

function halved(count: number): number {
  return Math.max(1, Math.ceil(count / 2));
}

function changed({ options }: Plan): readonly OptionName[] {
  return OPTION_NAMES.filter((name) => {
    // The default of this rate is not 0, so a reset would add faults.
    if (name === 'liesPpm' && options.liars > 0 && options.liesPpm === 0) return false;
    return options[name] !== optionSpec(name).default;
  });
}

function defaultsOf(names: readonly OptionName[]): Partial<Options> {
  return Object.fromEntries(names.map((name) => [name, optionSpec(name).default]));
}

/** Divides all start times and the safety phase by `divisor`. Durations are unchanged. */
function scaled(plan: Plan, divisor: number): Plan {
  const decisions = plan.decisions.map((decision) => {
    return at(decision, Math.floor(decision.atUs / divisor), (us) => Math.floor(us / divisor));
  });
  const safetySecs = Math.max(1, Math.ceil(plan.options.safetySecs / divisor));
  return withOptions({ ...plan, decisions }, { safetySecs });
}

/** Moves the decision at `index`, and all later ones, earlier by `byUs`. */
function sooner(plan: Plan, index: number, byUs: number): Plan {
  const fromUs = plan.decisions[index]!.atUs;
  const shift = (us: number): number => (us >= fromUs ? us - byUs : us);
  const decisions = plan.decisions.map((decision, position) => {
    return position < index ? decision : at(decision, decision.atUs - byUs, shift);
  });
  const safetySecs = Math.max(1, plan.options.safetySecs - Math.floor(byUs / SECOND));
  return withOptions({ ...plan, decisions }, { safetySecs });
}

/** Moves a decision to `atUs`. `move` maps the backup time of a restore. */
function at(decision: Decision, atUs: number, move: (us: number) => number): Decision {
  if (decision.kind !== 'restore') return { ...decision, atUs };
  return { ...decision, atUs, backupUs: Math.min(atUs, move(decision.backupUs)) };
}

/** Removes a client and renumbers the higher ones. */
function withoutClient(plan: Plan, gone: number): Plan {
  const decisions = plan.decisions.flatMap((decision): Decision[] => {
    if (decision.kind !== 'client') return endsWithout(decision, CLIENTS + gone);
    if (decision.client === gone) return [];
    return [{ ...decision, client: below(decision.client, gone) }];
  });
  return withOptions({ ...plan, decisions }, { clients: plan.options.clients - 1 });
}

/** Removes a node and renumbers the higher ones. */
function withoutNode(plan: Plan, gone: number): Plan {
  const decisions = plan.decisions.flatMap((decision): Decision[] => {
    if (decision.kind === 'client') return wantsWithout(decision, gone, plan.options.nodes - 1);
    if (!('node' in decision)) return endsWithout(decision, gone);
    if (decision.node === gone) return [];
    const node = below(decision.node, gone);
    if (decision.kind === 'operator') {
      return wantsWithout({ ...decision, node }, gone, plan.options.nodes - 1);
    }
    if (decision.kind !== 'clone') return [{ ...decision, node }];
    if (decision.source === gone) return [];
    return [{ ...decision, node, source: below(decision.source, gone) }];
  });
  return withOptions({ ...plan, decisions }, { nodes: plan.options.nodes - 1 });
}

/** Renumbers the nodes in a decision's `with`, or drops it if it refers to `gone`. */
function wantsWithout(
  decision: ClientDecision | OperatorDecision,
  gone: number,
  left: number,
): Decision[] {
  if (decision.operation === 'remove' && left < 2) return [];
  const indexes = Object.entries(decision.with).filter(
    ([name]) => name === 'node' || name === 'of',
  );
  if (indexes.some(([, index]) => index === gone)) return [];
  const lower = indexes.map(([name, index]) => [name, below(Number(index), gone)] as const);
  return [{ ...decision, with: { ...decision.with, ...Object.fromEntries(lower) } }];
}

/** Removes an endpoint from a network fault. Drops the fault if a side is empty. */
function endsWithout(decision: Decision, gone: number): Decision[] {
  if (decision.kind === 'link' || decision.kind === 'message') {
    const { from, to } = decision;
    if (from === gone || to === gone) return [];
    return [{ ...decision, from: belowEnd(from, gone), to: belowEnd(to, gone) }];
  }
  if (decision.kind !== 'partition') return [decision];
  const rest = (ends: readonly number[]): readonly number[] => {
    return ends.filter((end) => end !== gone).map((end) => belowEnd(end, gone));
  };
  const from = rest(decision.from);
  const to = rest(decision.to);
  return from.length === 0 || to.length === 0 ? [] : [{ ...decision, from, to }];
}

/** Nodes and clients are numbered separately. */
function belowEnd(end: number, gone: number): number {
  return end >= CLIENTS === gone >= CLIENTS ? below(end, gone) : end;
}

function below(index: number, gone: number): number {
  return index > gone ? index - 1 : index;
}
