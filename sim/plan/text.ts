// Describes decisions for traces, HTML pages and reports, and formats and parses durations such as
// `1m30s`. `durationUs(durationText(x))` equals x.

import { unreachable } from '../../core/lib/assert.ts';
import type { Decision } from './plan.ts';
import { endpointName } from './plan.ts';

/** A decision's subject, action and parameters. */
export interface DecisionText {
  readonly who: string;
  readonly what: string;
  readonly details: string;
}

const UNITS: readonly (readonly [name: string, us: number])[] = [
  ['d', 86_400_000_000],
  ['h', 3_600_000_000],
  ['m', 60_000_000],
  ['s', 1_000_000],
  ['ms', 1000],
  ['us', 1],
];

/** What reports and pages call a kind of fault, where that differs from traces and scenario files. */
const FAULT_NAMES: { readonly [kind: string]: string } = {
  destroy: 'destroyed machine',
  clock: 'clock fault',
  disk: 'disk fault',
  empty: 'disk wipe',
  damage: 'lost record',
  protocol: 'protocol change',
  link: 'bad link',
  message: 'message fault',
  stop: 'exit',
  remove: 'removal',
};

export function faultName(kind: string): string {
  return FAULT_NAMES[kind] ?? kind;
}

/** Formats whole microseconds exactly, as in `1h30m`, `250ms` or `-1d`. */
export function durationText(us: number): string {
  if (us === 0) return '0s';
  let rest = Math.abs(us);
  const parts = UNITS.flatMap(([name, size]) => {
    const count = Math.floor(rest / size);
    rest -= count * size;
    return count === 0 ? [] : [`${count}${name}`];
  });
  return (us < 0 ? '-' : '') + parts.join('');
}

/** Parses a duration such as `1h30m`. Returns undefined if it is invalid. */
export function durationUs(text: string): number | undefined {
  const match = /^(-?)((?:\d+(?:d|h|ms|us|m|s))+)$/.exec(text);
  if (match === null) return undefined;
  const parts = [...match[2]!.matchAll(/(\d+)(ms|us|d|h|m|s)/g)];
  const us = parts.reduce((sum, [, count, name]) => {
    return sum + Number(count) * UNITS.find(([unit]) => unit === name)![1];
  }, 0);
  if (!Number.isSafeInteger(us)) return undefined;
  return match[1] === '-' && us !== 0 ? -us : us;
}

export function describeDecision(decision: Decision): DecisionText {
  const who =
    'node' in decision
      ? `n${decision.node}`
      : decision.kind === 'client'
        ? `c${decision.client}`
        : '';
  const place = 'anyNode' in decision && decision.anyNode ? ' at any node' : '';
  const window = 'when' in decision ? `, when ${decision.when}${place}` : '';
  return { who, what: verbText(decision), details: detailsText(decision) + window };
}

function verbText(decision: Decision): string {
  switch (decision.kind) {
    case 'client':
    case 'operator':
    case 'kv':
      return `${decision.kind}: ${decision.operation}`;
    case 'message':
      return `message ${decision.fate}`;
    case 'pause':
      return decision.suspend ? 'suspend' : 'pause';
    case 'disk':
      if (decision.hangs) return 'disk hangs';
      return decision.fails ? 'disk fails' : 'disk is slow';
    default:
      return decision.kind;
  }
}

function detailsText(decision: Decision): string {
  switch (decision.kind) {
    case 'crash':
      return `at boundary ${decision.boundary}, down for ${durationText(decision.downUs)}`;
    case 'destroy':
      return `at boundary ${decision.boundary}`;
    case 'pause':
      return `for ${durationText(decision.forUs)}`;
    case 'clock':
      return clockText(decision);
    case 'disk':
      if (decision.hangs) return `for ${durationText(decision.forUs)}`;
      return `${decision.slowdown}x slower for ${durationText(decision.forUs)}`;
    case 'restore':
      return `backup of ${durationText(decision.backupUs)}, down for ${durationText(decision.downUs)}`;
    case 'damage':
      return `${decision.loses} record ${decision.pick}, down for ${durationText(decision.downUs)}`;
    case 'empty':
      return `down for ${durationText(decision.downUs)}`;
    case 'clone':
      return `of n${decision.source}, down for ${durationText(decision.downUs)}`;
    case 'protocol':
      return `to ${decision.newer ? 'a newer' : 'an older'} one for ${durationText(decision.forUs)}`;
    case 'partition': {
      const sides = [nodesText(decision.from), nodesText(decision.to)];
      const { bothWays, firewall = 'none', forUs } = decision;
      const how = firewall === 'none' ? '' : ` (a firewall ${firewall}s calls)`;
      return `${sides.join(bothWays ? ' | ' : ' ↛ ')}${how} for ${durationText(forUs)}`;
    }
    case 'link':
      return linkText(decision);
    case 'message':
      return messageText(decision);
    case 'join':
    case 'return':
      return '';
    case 'reload':
      return JSON.stringify(decision.policy) + (decision.peers === 'one' ? ' with one peer' : '');
    case 'client':
    case 'operator':
      return JSON.stringify(decision.with);
    case 'kv':
      return decision.operation === 'put' ? `${decision.key} ${decision.value}` : decision.key;
    default:
      return unreachable(decision);
  }
}

function clockText(decision: Extract<Decision, { kind: 'clock' }>): string {
  const { wallByUs, monoByUs, wallPpm, monoPpm, forUs } = decision;
  const parts: string[] = [];
  if (wallByUs !== 0) parts.push(`wall ${wallByUs > 0 ? '+' : ''}${durationText(wallByUs)}`);
  if (monoByUs !== 0) parts.push(`mono +${durationText(monoByUs)}`);
  if (wallPpm !== 0) parts.push(`wall drifts ${wallPpm} ppm`);
  if (monoPpm !== 0) parts.push(`mono drifts ${monoPpm} ppm`);
  if (wallPpm !== 0 || monoPpm !== 0) parts.push(`for ${durationText(forUs)}`);
  return parts.join(', ');
}

function linkText(decision: Extract<Decision, { kind: 'link' }>): string {
  const { from, to, delayUs, lossPpm, duplicatePpm, corruptPpm, forUs } = decision;
  const rates = [
    ['lost', lossPpm],
    ['twice', duplicatePpm],
    ['damaged', corruptPpm],
  ] as const;
  const bad = rates.flatMap(([name, ppm]) => (ppm === 0 ? [] : [`${ppm} ppm ${name}`]));
  const what = [`${durationText(delayUs)} slow`, ...bad].join(', ');
  return `${endpointName(from)} → ${endpointName(to)}: ${what}, for ${durationText(forUs)}`;
}

function messageText(decision: Extract<Decision, { kind: 'message' }>): string {
  const { from, to, type, skip, delayUs, lie } = decision;
  return [
    `${endpointName(from)} → ${endpointName(to)}${type === 'any' ? '' : ` ${type}`}`,
    ...(skip === 0 ? [] : [`after ${skip} more`]),
    ...(delayUs === 0 ? [] : [`${durationText(delayUs)} late`]),
    ...(lie === 'none' ? [] : [lie]),
  ].join(', ');
}

function nodesText(nodes: readonly number[]): string {
  return nodes.map(endpointName).join(' ');
}
