// Plans the lives of devices. Each enrolls, and then renews a few times, at any node. Some compete
// with another device or an ACME client for a single-use key.
// Invariant: it draws only from its own streams, and plans nothing unless `manualPerHour` is set.

import type { JsonObject } from '../../../core/lib/json.ts';
import { SECOND } from '../../lib/clock.ts';
import { type Sequence, stream } from '../../lib/prng.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';
import { planActs } from '../operators/plan.ts';
import type { KeyKind } from './keys.ts';
import { WITHDRAWALS } from './operations.ts';
import { ENROLLMENT_MISTAKES, LABELS, RENEWAL_MISTAKES } from './requests.ts';

const GAP = stream('device.gap');
const LIFE = stream('device.life');
const KINDS: readonly KeyKind[] = ['single', 'single', 'shared', 'shared', 'profile'];
/** How many consecutive devices have the same shared key. */
const SITE_SIZE = 6;
const STEPS = 4;
const MAX_PAUSE_US = 10 * SECOND;

/** Only the times of its decisions are used. */
const planArrivals = planActs(
  ({ manualPerHour }) => manualPerHour / 2,
  GAP,
  () => ({ node: 0, operation: 'enroll', with: {} }),
);

export const planDevices: Planner = (draws, options) =>
  planArrivals(draws, options)
    .flatMap(({ atUs }, count) => lifeOf(draws.sequence(LIFE, count), options.nodes, count, atUs))
    .filter(({ atUs }) => atUs < options.safetySecs * SECOND)
    .sort((a, b) => a.atUs - b.atUs);

/** Each life has two device numbers, an even and an odd one. The second is for a rival. */
function lifeOf(draw: Sequence, nodes: number, count: number, startUs: number) {
  const decisions: OperatorDecision[] = [];
  let atUs = startUs;
  const add = (operation: string, members: JsonObject, node = draw.below(nodes)): void => {
    decisions.push({ kind: 'operator', atUs, node, operation, with: members });
  };
  const kind = draw.pick(KINDS);
  const key = { site: kind === 'shared' ? Math.floor(count / SITE_SIZE) : count, key: kind };
  const devices = [2 * count + (count % 2)];
  const first = draw.below(nodes);
  const enrollment = { device: devices[0]!, ...key };
  add('enroll', { ...enrollment, ...variation(draw, nodes, ENROLLMENT_MISTAKES, ['key']) }, first);
  const rival = kind === 'shared' ? undefined : draw.pick(['device', 'acme', 'none', 'none']);
  if (rival === 'acme') add('register-device-key', key, (first + 1) % nodes);
  if (rival === 'device') {
    devices.push(devices[0]! ^ 1);
    add('enroll', { device: devices[1]!, ...key }, (first + 1) % nodes);
  }
  for (let step = 0; step < STEPS; step++) {
    atUs += draw.below(MAX_PAUSE_US);
    const device = draw.pick(devices);
    const action = draw.below(8);
    if (action === 0) add('enroll', { device, ...key });
    else if (action === 1) add('impersonate', { device, pick: draw.below(3) });
    else
      add('reenroll', {
        device,
        ...variation(draw, nodes, RENEWAL_MISTAKES, WITHDRAWALS.slice(1)),
      });
  }
  return decisions;
}

function variation(
  draw: Sequence,
  nodes: number,
  mistakes: readonly string[],
  withdrawals: readonly string[],
): JsonObject {
  const isWithdrawn = draw.chance(60_000 * withdrawals.length);
  return {
    ...(draw.chance(300_000) && { label: draw.pick(LABELS.slice(1)) }),
    ...(draw.chance(300_000) && { mistake: draw.pick(mistakes.slice(1)) }),
    ...(isWithdrawn && { withdraws: draw.pick(withdrawals), of: draw.below(nodes) }),
  };
}
