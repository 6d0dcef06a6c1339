// Checks a new node that becomes ready although no established peer has sent it everything. Unless
// an operator told it to, it must not know of any data, and must have waited for each listed peer.
// Misses: a peer that only another new node lists.

import type { Dot } from '../../core/crdt/record.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { deltaIn, isCompleteDelta } from '../check/deltas.ts';
import { nodeFinding, vectorOfDisk } from '../check/explanation.ts';
import { storedBy } from '../check/writes.ts';
import { isJoiner } from '../plan/members.ts';
import { ESTABLISHED } from '../world/disk.ts';
import { mayCall } from '../world/peer-urls.ts';
import type { WorldView } from '../world/world.ts';
import { isDisplaced } from './history.ts';

const WAITS = 'a new node waits for every listed peer';
const KNOWS = 'a new node never serves without data that it knows of';
/** More records than nodes exchange when they meet. */
const DOWNLOAD_RECORDS = 25;

/** A process that started with a new database, until something has ended the check. */
interface NewNode {
  isReady: boolean;
  /** The machines of its listed peers that have not sent it a complete delta. */
  readonly silent: Set<number>;
  /** What established peers sent it before it was ready. */
  readonly downloaded: Dot[];
}

export function founding(): Checker {
  const processes = new Map<number, NewNode>();
  const hooks = on({
    start: ({ node }, { nodes, options }) => {
      const silent = new Set([...nodes.keys()].filter((other) => mayCall(node, other, options)));
      processes.delete(node);
      if (nodes[node]!.startedEmpty && silent.size > 0)
        processes.set(node, { isReady: false, silent, downloaded: [] });
    },
    step: (step, world) => {
      const at = processes.get(step.node);
      if (at === undefined || follow(at, step, world)) return at && judgeStep(at, step.node, world);
      processes.delete(step.node);
      return undefined;
    },
    durable: (seen, world) => {
      const at = processes.get(seen.node);
      return at && judgeDownload(at, seen, world);
    },
  });
  return { name: 'founding', assumesHonestPeers: true, ...hooks };
}

/** Returns false once the node may have all the data, or an operator has intervened. */
function follow(at: NewNode, step: Observed<'step'>, { nodes }: WorldView): boolean {
  const { input } = step;
  if (input.kind === 'command' && input.command.kind === 'stop-waiting') return false;
  const delta = deltaIn(input);
  const sender = 'from' in input ? input.from : 'peer' in input ? input.peer : undefined;
  const isEstablished = isJsonObject(delta) && delta['isEstablished'] === true;
  if (isCompleteDelta(input)) {
    if (isEstablished && !at.isReady) return false;
    for (const { index, id } of nodes) if (id === sender) at.silent.delete(index);
  }
  const stored = storedBy(step);
  if (isEstablished && !at.isReady) at.downloaded.push(...stored.map(({ dot }) => dot));
  const isRemoval = stored.some(({ kind, fields }) => {
    return kind === 'node' && fields['status'] === 'removed';
  });
  if (isRemoval || input.kind === 'configure') at.silent.clear();
  return true;
}

function judgeStep(at: NewNode, node: number, world: WorldView): Finding | undefined {
  if (at.isReady || !world.nodes[node]!.isReady) return undefined;
  at.isReady = true;
  world.judged();
  if (isJoiner(node, world.options))
    return nodeFinding(world, KNOWS, node, 'was invited, and is ready without any data');
  // A machine that is gone may no longer be listed.
  const peer = world.cluster.find(({ index, id }) => {
    // A clone is known under another URL, and changes the URL of its source.
    const isCloned = [id, world.nodes[node]!.id].some((one) => isDisplaced(one, world));
    return at.silent.has(index) && !isCloned;
  });
  return peer && nodeFinding(world, WAITS, node, `is ready without any data of n${peer.index}`);
}

function judgeDownload(
  { downloaded }: NewNode,
  { node, changes }: Observed<'durable'>,
  world: WorldView,
): Finding | undefined {
  if (!changes.some(({ metadata }) => metadata.get(ESTABLISHED) === '1')) return undefined;
  const vector = vectorOfDisk(world.nodes[node]!.disk);
  const beyond = downloaded.filter(({ origin, seq }) => seq > (vector.get(origin) ?? 0));
  if (beyond.length < DOWNLOAD_RECORDS) return undefined;
  const what = `starts to serve with ${beyond.length} records of an unfinished download`;
  return nodeFinding(world, KNOWS, node, what);
}
