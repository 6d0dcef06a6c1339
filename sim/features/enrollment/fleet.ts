// The devices of a run, and how their requests reach the nodes. Workloads and people are devices with tokens.
// After a lost response or a temporary error, a device sends the same request to the next node.

import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { readField } from '../../check/read-field.ts';
import { bodyOf } from '../../check/response-body.ts';
import type { World } from '../../world/world.ts';
import { type Operator, statusIn } from '../operator.ts';
import type { CommandOf } from '../results.ts';
import { creationOf, type DeviceKey } from './keys.ts';

export interface Issued {
  readonly serial: string;
  readonly der: string;
  readonly account: string | undefined;
  readonly names: readonly Identifier[] | undefined;
  /** The machine that issued it. */
  readonly node: number;
  /** How many processes each machine had started by then, and how many disks it had lost. */
  readonly boots: readonly number[];
  readonly disks: readonly number[];
}

/** Calls its argument when it has finished. */
export type Task = (finish: () => void) => void;

export interface Device {
  readonly index: number;
  /** A workload uses only its site. */
  readonly key: DeviceKey;
  /** The profile for which a workload gets its tokens. */
  readonly tokenProfile: string | undefined;
  readonly tasks: Task[];
  requests: number;
  /** The number of the request for which it generated its latest key pair. */
  keyPair: number;
  certificate?: Issued;
  predecessor?: Issued | undefined;
}

interface Fleet {
  readonly devices: Map<number, Device>;
  /** By key ID. */
  readonly creations: Map<string, { readonly tasks: Task[]; isDone?: true }>;
}

const MAX_ATTEMPTS = 8;
const FLEETS = new WeakMap<Operator, Fleet>();

export function fleetOf(operator: Operator): Fleet {
  const fleet = FLEETS.get(operator) ?? { devices: new Map(), creations: new Map() };
  FLEETS.set(operator, fleet);
  return fleet;
}

/** Only the first task of a queue is running. */
export function enqueue(tasks: Task[], task: Task): void {
  const finish = (): void => {
    tasks.shift();
    tasks[0]?.(finish);
  };
  if (tasks.push(task) === 1) task(finish);
}

/** Has an operator create the key, unless one has. `next` runs even if the operator gives up. */
export function withKey(operator: Operator, at: number, key: DeviceKey, next: () => void): void {
  const { creations } = fleetOf(operator);
  const creation = creations.get(key.kid) ?? { tasks: [] };
  creations.set(key.kid, creation);
  const create = (attempt: number, finish: () => void): void => {
    const isOver = attempt === MAX_ATTEMPTS || operator.world.phase !== 'safety';
    if (creation.isDone || isOver) {
      next();
      finish();
      return;
    }
    operator.command(operator.member(at + attempt), creationOf(key), (reply) => {
      const code = reply?.kind === 'response' && bodyOf(reply.response)['code'];
      if (statusIn(reply) === 200 || code === 'already_exists') creation.isDone = true;
      if (creation.isDone) create(attempt, finish);
      else operator.later(() => create(attempt + 1, finish));
    });
  };
  enqueue(creation.tasks, (finish) => create(0, finish));
}

/** `done` gets undefined if the device is refused, or gives up. */
export function send(
  operator: Operator,
  at: number,
  command: CommandOf<'enroll'>,
  done: (issued?: Issued) => void,
  attempt = 1,
): void {
  const { world } = operator;
  const node = world.cluster[at % world.cluster.length]?.index;
  if (node === undefined) {
    done();
    return;
  }
  operator.command(node, command, (reply) => {
    const status = statusIn(reply) ?? 503;
    const body = reply?.kind === 'response' ? bodyOf(reply.response) : undefined;
    if (status === 503 && attempt < MAX_ATTEMPTS) {
      if (body === undefined) world.mark('a device retried after a lost response', node);
      operator.later(() => send(operator, at + 1, command, done, attempt + 1));
      return;
    }
    if (status === 401 || status === 403) world.mark(`${senderOf(command)} was refused`, node);
    const isLimited = body?.['problem'] === 'rateLimited';
    if (status === 429 && !isLimited && command.credential.type === 'password')
      world.mark('a device was throttled', node);
    if (isLimited) world.mark(`${senderOf(command)} reached a rate limit`, node);
    done(
      status === 200 ? issuedBy(world, node, `${body?.['serial']}`, `${body?.['der']}`) : undefined,
    );
  });
}

export function senderOf({
  credential,
}: CommandOf<'enroll'>): 'a device' | 'a workload' | 'a person' {
  if (credential.type === 'login') return 'a person';
  return credential.type === 'token' ? 'a workload' : 'a device';
}

function issuedBy({ nodes, ledger }: World, node: number, serial: string, der: string): Issued {
  const [write] = ledger.writesOf({ kind: 'certificate', id: serial });
  const spec = readField(CERTIFICATE, write?.record, 'made');
  const boots = nodes.map(({ boot }) => boot);
  const disks = nodes.map(({ index }) => ledger.volume(index).past.length);
  return { serial, der, account: spec?.account, names: spec?.identifiers, node, boots, disks };
}
