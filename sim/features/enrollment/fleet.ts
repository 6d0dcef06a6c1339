// The devices of a run, and how their requests reach the nodes. A device works on one request at a
// time. After a lost response or a temporary error, it sends the same request to the next node.
// Invariant: a device never picks a node that runs an earlier release, which has no EST listener.

import { bodyOf } from '../../check/response-body.ts';
import { type Operator, statusIn } from '../operator.ts';
import { creationOf, type DeviceKey } from './keys.ts';
import type { Applicant, Enroll } from './requests.ts';

export interface Issued {
  readonly serial: string;
  readonly der: string;
  /** The machine that issued it. */
  readonly node: number;
  /** How many processes each machine had started by then, and how many disks it had lost. */
  readonly boots: readonly number[];
  readonly disks: readonly number[];
}

export interface Device extends Applicant {
  /** The first one is running. Each calls its argument when it has finished. */
  readonly tasks: ((finish: () => void) => void)[];
  keyPairs: number;
  certificate?: Issued;
}

const MAX_ATTEMPTS = 8;
/** A node that was rolled back while a request was on its way responds with 404. */
const TEMPORARY = [404, 503];
const FLEETS = new WeakMap<Operator, Fleet>();

export function fleetOf(operator: Operator): Fleet {
  const fleet = FLEETS.get(operator) ?? new Fleet(operator);
  FLEETS.set(operator, fleet);
  return fleet;
}

export class Fleet {
  readonly devices = new Map<number, Device>();
  readonly operator: Operator;
  readonly #created = new Set<string>();
  /** By key ID, the callbacks that wait for the key's creation. */
  readonly #waiting = new Map<string, (() => void)[]>();

  constructor(operator: Operator) {
    this.operator = operator;
  }

  /** A device keeps the EAB key with which it first appears. */
  device(index: number, key: DeviceKey): Device {
    const device = this.devices.get(index) ?? { index, key, tasks: [], keyPairs: 0 };
    this.devices.set(index, device);
    return device;
  }

  enqueue({ tasks }: Device, task: Device['tasks'][number]): void {
    const finish = (): void => {
      tasks.shift();
      tasks[0]?.(finish);
    };
    if (tasks.push(task) === 1) task(finish);
  }

  /** Has an operator create the key, unless one has. `next` runs even if the operator gives up. */
  withKey(at: number, key: DeviceKey, next: () => void): void {
    const waiting = this.#waiting.get(key.kid);
    if (this.#created.has(key.kid)) next();
    else if (waiting !== undefined) waiting.push(next);
    else {
      this.#waiting.set(key.kid, [next]);
      this.#create(at, key, 1);
    }
  }

  /** `done` gets undefined if the device is refused, or gives up. */
  send(at: number, command: Enroll, done: (issued?: Issued) => void, attempt = 1): void {
    const { operator } = this;
    const { world } = operator;
    const current = world.cluster.filter(({ release }) => release === undefined);
    const node = current[at % current.length]?.index;
    if (node === undefined) {
      done();
      return;
    }
    operator.command(node, command, (reply) => {
      const status = statusIn(reply) ?? 503;
      if (TEMPORARY.includes(status) && attempt < MAX_ATTEMPTS) {
        if (reply === undefined || reply.kind === 'reset')
          world.mark('a device retried after a lost response', node);
        operator.later(() => this.send(at + 1, command, done, attempt + 1));
        return;
      }
      if (status === 401 || status === 403) world.mark('a device was refused', node);
      if (status === 429) world.mark('a device was throttled', node);
      if (reply?.kind !== 'response' || status !== 200) {
        done();
        return;
      }
      const { serial, der } = bodyOf(reply.response);
      const boots = world.nodes.map(({ boot }) => boot);
      const disks = world.nodes.map(({ index }) => world.ledger.volume(index).past.length);
      done({ serial: String(serial), der: String(der), node, boots, disks });
    });
  }

  #create(at: number, key: DeviceKey, attempt: number): void {
    const { operator } = this;
    operator.command(operator.member(at), creationOf(key), (reply) => {
      const code = reply?.kind === 'response' && bodyOf(reply.response)['code'];
      if (statusIn(reply) === 200 || code === 'already_exists') this.#created.add(key.kid);
      else if (attempt < MAX_ATTEMPTS && operator.world.phase === 'safety') {
        operator.later(() => this.#create(at + 1, key, attempt + 1));
        return;
      }
      const waiting = this.#waiting.get(key.kid) ?? [];
      this.#waiting.delete(key.kid);
      for (const next of waiting) next();
    });
  }
}
