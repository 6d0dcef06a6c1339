// The recall and notification jobs of server/jobs/, run against a node's simulated disk, and the
// recalls with deadlines that give them work.
// Invariant: it draws only from its own streams, and plans nothing unless `jobsPerHour` is set.

import { recallOf } from '../../../core/features/acme/records/recall.ts';
import type { Reading } from '../../../core/features/notifications/due.ts';
import { candidateOf, replacedIn } from '../../../core/features/revocation/replacement.ts';
import type { Command, ValueOf } from '../../../core/modules.ts';
import { stream } from '../../lib/prng.ts';
import type { Planner } from '../../plan/plan.ts';
import type { Reply } from '../../world/observation.ts';
import type { World } from '../../world/world.ts';
import { bodyOf } from '../acme/client/exchange-metadata.ts';
import { planActs } from '../operators/plan.ts';

const GAP = stream('job.gap');
const FLOW = stream('job.flow');
const HOUR_MS = 3_600_000;
/** Small enough for the smallest record cache. */
const PAGE = 6;
const KINDS = ['schedule-recall', 'advance-recalls', 'due-notices'] as const;
const WAY = 'webhook';
/** Values on both sides of each threshold. */
const DOWN_MS = [null, 299_999, 300_000];
const FREE_PARTS = [0.09, 0.1, 0.12, 0.13];

type Send = (command: Command, replied: (reply: Reply | undefined) => void) => void;

export function isJob(operation: string): boolean {
  return KINDS.some((kind) => kind === operation);
}

export const planJobs: Planner = planActs(
  ({ jobsPerHour }) => jobsPerHour,
  GAP,
  (draws, { nodes }, count) => {
    const sequence = draws.sequence(FLOW, count);
    const [node, operation] = [sequence.below(nodes), sequence.pick(KINDS)];
    return { node, operation, with: { pick: sequence.below(1000) } };
  },
);

/** Runs a job once. As in the server, a failure is left to the next run. */
export function runJob(world: World, node: number, job: string, pick: number, send: Send): void {
  if (job === 'due-notices') notify(world, node, pick, send);
  else if (job === 'advance-recalls') advance(world, node, pick, send);
  else schedule(world, node, pick, send);
}

/** Recalls certificates, to be revoked in `pick` seconds if that is even, or else once replaced. */
function schedule(world: World, node: number, pick: number, send: Send): void {
  const at = world.nodes[node]!;
  const valid = at.disk.select({ kind: 'certificate', state: 'valid', limit: Infinity });
  const serials = pageOf(valid, pick);
  if (serials.length === 0) return;
  const terms =
    pick % 2 === 0 ? { revokeMs: at.now().wallMs + 1000 * pick } : { revokesReplaced: true };
  send({ kind: 'recall', recall: `recall-${pick % 4}`, serials, reason: 4, ...terms }, () => {});
}

/** Runs are shorter than the grace period, so the job looks `pick % 3` hours ahead. */
function advance(world: World, node: number, pick: number, send: Send): void {
  const at = world.nodes[node]!;
  const { wallMs } = at.now();
  const issued = [...at.disk.records()].filter(({ kind, fields }) => {
    return kind === 'certificate' && fields['made'] !== undefined;
  });
  const recalled = issued.filter((one) => recallOf(one) && one.fields['status'] !== 'revoked');
  const serials = pageOf(recalled, pick);
  if (serials.length === 0) return;
  const replaced = replacedIn(issued.map((one) => candidateOf(one, wallMs)));
  const atMs = wallMs + (pick % 3) * HOUR_MS;
  send({ kind: 'advance-recalls', serials, replaced, atMs }, () => {});
}

function notify(world: World, node: number, pick: number, send: Send): void {
  const readings: { readonly [id: string]: Reading } = {
    log: { kind: 'outage', downMs: DOWN_MS[pick % DOWN_MS.length] ?? null },
    disk: { kind: 'disk', freePart: FREE_PARTS[pick % FREE_PARTS.length]! },
    fault: { kind: 'fault', isPresent: pick % 5 < 2 },
  };
  const note = (what: 'told' | 'over', names: readonly string[]): void => {
    if (names.length === 0) return;
    world.note(`notifications ${what}: ${names.join(', ')}`, { node });
    const ids = names.map((id) => `${WAY}/${id}`);
    send({ kind: 'note-notices', ids, what, atMs: world.nodes[node]!.now().wallMs }, () => {});
  };
  send({ kind: 'due-notices', way: WAY, readings, unsaved: {} }, (reply) => {
    if (reply?.kind !== 'response' || reply.response.status !== 200) return;
    const { due, over } = bodyOf(reply.response) as ValueOf<'due-notices'>;
    const sent = due.map(({ id }) => id);
    note('told', sent);
    note('over', over);
  });
}

function pageOf(records: readonly { readonly id: string }[], pick: number): readonly string[] {
  const first = PAGE * (pick % Math.ceil(records.length / PAGE));
  return records.slice(first, first + PAGE).map(({ id }) => id);
}
