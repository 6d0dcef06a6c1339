// Plans the lives of devices and workloads. Each enrolls, and then renews a few times, at any node.
// Some compete with a rival for a single-use key, or for the account of a subject.
// Invariant: it draws only from its own streams, and plans nothing unless `manualPerHour` is set.

import type { JsonObject } from '../../../core/lib/json.ts';
import { SECOND } from '../../lib/clock.ts';
import { type Sequence, stream } from '../../lib/prng.ts';
import type { OperatorDecision, Planner } from '../../plan/plan.ts';
import { PEOPLE, WORKLOADS } from '../acme/profiles.ts';
import { planActs } from '../operators/plan.ts';
import type { KeyKind } from './keys.ts';
import { LABELS, PASSWORD_MISTAKES, RENEWAL_MISTAKES, TOKEN_MISTAKES } from './requests.ts';

const GAP = stream('device.gap');
const LIFE = stream('device.life');
const KINDS: readonly KeyKind[] = ['single', 'single', 'shared', 'shared', 'profile'];
/** How many consecutive devices have the same shared key or subject. */
const SITE_SIZE = 6;
const STEPS = 4;
const MAX_PAUSE_US = 10 * SECOND;

const WITHDRAWALS = ['key', 'certificate', 'account'] as const;

/** How the requests with each credential vary. `ppm` is the chance of each withdrawal. */
const VARIATIONS = {
  password: { mistakes: PASSWORD_MISTAKES, withdrawals: ['key'], ppm: 60_000, labelPpm: 300_000 },
  token: { mistakes: TOKEN_MISTAKES, withdrawals: ['account'], ppm: 200_000, labelPpm: 50_000 },
  renewal: { mistakes: RENEWAL_MISTAKES, withdrawals: WITHDRAWALS, ppm: 60_000, labelPpm: 300_000 },
} as const;

/** Only the times of its decisions are used. A third of them are workloads. */
const planArrivals = planActs(
  ({ manualPerHour }) => (manualPerHour * 3) / 4,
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
  const token = draw.below(3) === 0 && draw.pick([WORKLOADS, WORKLOADS, PEOPLE]);
  const site = kind === 'shared' ? Math.floor(count / SITE_SIZE) : count;
  const key = token ? { site, token } : { site, key: kind };
  const enrollment = () => ({ ...key, ...variation(draw, nodes, token ? 'token' : 'password') });
  const devices = [2 * count + (count % 2)];
  const first = draw.below(nodes);
  add('enroll', { device: devices[0]!, ...enrollment() }, first);
  const rival = kind === 'shared' ? 'none' : draw.pick(['device', 'acme', 'none', 'none']);
  if (rival === 'acme' && !token) add('register-device-key', key, (first + 1) % nodes);
  else if (rival !== 'none') {
    devices.push(devices[0]! ^ 1);
    add('enroll', { device: devices[1]!, ...key }, (first + 1) % nodes);
  }
  for (let step = 0; step < STEPS; step++) {
    atUs += draw.below(MAX_PAUSE_US);
    const device = draw.pick(devices);
    const action = draw.below(8);
    if (action === 0) add('impersonate', { device, pick: draw.below(3) });
    else if (action <= (token ? 6 : 1)) add('enroll', { device, ...enrollment() });
    else add('reenroll', { device, ...variation(draw, nodes, 'renewal') });
  }
  return decisions;
}

function variation(draw: Sequence, nodes: number, of: keyof typeof VARIATIONS): JsonObject {
  const { mistakes, withdrawals, ppm, labelPpm } = VARIATIONS[of];
  const isWithdrawn = draw.chance(ppm * withdrawals.length);
  return {
    ...(draw.chance(labelPpm) && { label: draw.pick(LABELS) }),
    ...(draw.chance(300_000) && { mistake: draw.pick(mistakes) }),
    ...(isWithdrawn && { withdraws: draw.pick(withdrawals), of: draw.below(nodes) }),
  };
}
