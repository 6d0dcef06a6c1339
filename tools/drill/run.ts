// Runs steps as fast-check commands on a new site, and has the judge check the CA after each.
// Invariant: the search and a replay run a sequence in the same way.

import * as fc from 'fast-check';
import { areTransient, unexpectedExits } from '../rig/failures.ts';
import { freeStablePort } from '../rig/ports.ts';
import type { Holder } from './holders/holder.ts';
import { Judge } from './judge.ts';
import type { Model } from './model.ts';
import type { Setup } from './sequence.ts';
import { setUp } from './setup.ts';
import { type Environment, Site } from './site.ts';
import { ACCESS_STEPS } from './steps/access.ts';
import { ADVICE_STEPS } from './steps/advice.ts';
import { BACKUP_STEPS } from './steps/backups.ts';
import { EDIT_STEPS } from './steps/edits.ts';
import { HOLDER_STEPS } from './steps/holders.ts';
import { IMPORT_STEPS } from './steps/imports.ts';
import { INCIDENT_STEPS } from './steps/incidents.ts';
import { NODE_STEPS } from './steps/nodes.ts';
import { POLICY_STEPS } from './steps/policy.ts';
import { PROTECTION_STEPS } from './steps/protection.ts';
import { RENEWAL_STEPS } from './steps/renewal.ts';
import { REVOCATION_STEPS } from './steps/revocation.ts';
import { ROLLOVER_STEPS } from './steps/rollover.ts';
import { STANDBY_STEPS } from './steps/standby.ts';
import type { Performed, Step } from './steps/step.ts';
import { Violation } from './violation.ts';

export const STEPS: readonly Step[] = [
  ...REVOCATION_STEPS,
  ...RENEWAL_STEPS,
  ...ROLLOVER_STEPS,
  ...PROTECTION_STEPS,
  ...INCIDENT_STEPS,
  ...ACCESS_STEPS,
  ...BACKUP_STEPS,
  ...NODE_STEPS,
  ...STANDBY_STEPS,
  ...EDIT_STEPS,
  ...IMPORT_STEPS,
  ...HOLDER_STEPS,
  ...POLICY_STEPS,
  ...ADVICE_STEPS,
];

export interface System {
  readonly site: Site;
  readonly judge: Judge;
  /** The steps that have been started. */
  readonly steps: string[];
}

export type Command = fc.AsyncCommand<Model<Holder>, System>;

export interface Result {
  /** Without the steps that were not possible. */
  readonly steps: readonly string[];
  readonly failure?: DrillFailure;
}

export interface DrillFailure {
  /** The same for every run that fails in this way. */
  readonly kind: string;
  readonly message: string;
  readonly isTransient: boolean;
  /** All commands with their output, and the end of each node's log. */
  readonly transcript: string;
}

export type Runner = (setup: Setup, commands: Iterable<Command>) => Promise<Result>;

const ON_NODE = ' on node ';
const HARMLESS: Performed = { isHarmless: true, output: '' };

/** `position` counts the current nodes from 1, oldest first, and wraps around. */
export function toCommand(step: Step, position: number): Command {
  return {
    check: (model) => step.isPossible?.(model as Model<Holder>) ?? true,
    run: async (model, system) => {
      const { site, steps } = system;
      const index = (position - 1) % site.nodes.length;
      steps.push(index === 0 ? step.name : `${step.name}${ON_NODE}${index + 1}`);
      site.log(`# ${steps.at(-1)}`);
      const start = site.transcript.length;
      await step.run({ model, site, node: site.nodes[index]! });
      const output = site.transcript.slice(start).join(' ').replace(/\s+/g, ' ');
      await check(model, system, { ...step, output });
      await system.judge.checkStart();
    },
    toString: () => `${step.name}${ON_NODE}${position}`,
  };
}

/** A step in a file must not be skipped silently, so it throws where it is not possible. */
export function parseCommand(line: string): Command {
  const [name, position = '1'] = line.split(ON_NODE);
  const step = STEPS.find((each) => each.name === name);
  if (step === undefined || !/^[1-3]$/.test(position)) throw new Error(`unknown step "${line}"`);
  const command = toCommand(step, Number(position));
  return {
    ...command,
    check: (model) => {
      if (command.check(model) && Number(position) <= model.nodeNames.length) return true;
      throw new Error(`the step "${line}" is not possible at this point`);
    },
  };
}

export async function runSequence(
  environment: Environment,
  setup: Setup,
  commands: Iterable<Command>,
): Promise<Result> {
  const ports = {
    acme: await freeStablePort(),
    admin: await freeStablePort(),
    gossip: await freeStablePort(),
    crl: await freeStablePort(),
    est: await freeStablePort(),
  };
  const site = new Site(environment, ports, setup);
  const steps: string[] = [];
  try {
    const model = await setUp(site, setup, environment.testbed.validation);
    const real = { site, judge: new Judge(model, site), steps };
    await check(model, real, HARMLESS);
    await fc.asyncModelRun(() => ({ model, real }), commands);
    // A restart after each step would hide the faults of a node that keeps running.
    site.log('# every node can still start');
    for (const node of site.nodes) await node.restart();
    await check(model, real, HARMLESS);
    const [exit] = unexpectedExits(site.nodes);
    if (exit !== undefined) throw exit;
    return { steps };
  } catch (error) {
    return { steps, failure: describeFailure(error as Error, site) };
  } finally {
    await site.close();
  }
}

function check(model: Model<Holder>, { site, judge }: System, step: Performed): Promise<void> {
  model.nodeNames = site.nodes.map(({ name }) => name);
  return judge.check(step);
}

function describeFailure(
  error: Error,
  { transcript, nodes, standby, directory }: Site,
): DrillFailure {
  const isViolation = error instanceof Violation;
  const logs = nodes
    .concat(standby ?? [])
    .map((node) => `# the log of ${node.name}\n${node.logTail()}`);
  return {
    kind: error.message.split('\n')[0]!.replace(/\d+/g, 'N'),
    message: error.message.replaceAll(directory, '..'),
    isTransient: areTransient([error, ...unexpectedExits(nodes)]),
    transcript: [...transcript, ...logs, isViolation ? error.message : error.stack].join('\n'),
  };
}
