// Mutants of replication: wrong deltas and merges, early acknowledgements, and wasted work.

import { Acknowledgements } from '../../core/gossip/consistency/acknowledgements.ts';
import { Barrier } from '../../core/gossip/consistency/barrier.ts';
import { Link } from '../../core/gossip/links/link.ts';
import { Rounds } from '../../core/gossip/links/rounds.ts';
import type { Json } from '../../core/lib/json.ts';
import { ReverseSync } from '../../core/runtime/host/reverse-sync.ts';
import {
  asObject,
  editRecords,
  incomingDelta,
  type Mutant,
  onCommit,
  onDeltaSent,
  onEffect,
  onRecord,
  onStep,
  patch,
} from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import type { Options } from '../plan/options.ts';
import { partition } from '../timing/script.ts';

/** A sync is nearly always in flight. */
const BARRIERS: Partial<Options> = { delayUs: 100_000, gossipIntervalMs: 200, flowsPerHour: 3600 };
/** Node 1 starts empty, and needs about 20 seconds to download the certificates of node 0. */
const DOWNLOAD = { clients: 0, archive: 120, pageRecords: 2, delayUs: 150_000, safetySecs: 15 };

export const EXCHANGE: readonly Mutant[] = [
  {
    name: 'omits a record from a complete delta',
    what: 'the sender leaves out the last record, but still sends its vector',
    violates: 'a node has every write that its version vector covers',
    seeds: 1,
    build: onDeltaSent((page) => {
      const records = page['records'] as readonly Json[];
      return page['complete'] === null ? page : { ...page, records: records.slice(0, -1) };
    }),
  },
  {
    name: 'drops a field from the records in a delta',
    what: 'accounts are sent without their contacts',
    violates: 'nodes with equal vectors hold equal records',
    seeds: 1,
    build: onDeltaSent((page) => {
      return editRecords(page, (record) => {
        const { contact: _, ...fields } = record.fields;
        return record.kind === 'account' ? { ...record, fields } : record;
      });
    }),
  },
  {
    name: 'keeps the local status in a merge',
    what: 'all other fields of the peer’s version are merged',
    violates: 'a merge stores the join of both versions',
    seeds: 1,
    build: onRecord((record, input, { machine }) => {
      const status =
        incomingDelta(input) && machine.disk.get(record.kind, record.id)?.fields['status'];
      return status ? { ...record, fields: { ...record.fields, status } } : record;
    }),
  },
  {
    name: 'sends a wrong digest in a delta',
    what: 'equal replicas look diverged, and a needless full sync finds nothing',
    violates: 'a healthy replica never needs repair',
    seeds: 1,
    build: onDeltaSent((page) => {
      const complete = asObject(page['complete']);
      const digest = { ...asObject(complete?.['digest']), sum: '1'.repeat(32) };
      return complete === undefined ? page : { ...page, complete: { ...complete, digest } };
    }),
  },
  {
    name: 'does not push a write',
    what: 'peers get each write only in the next round',
    violates: 'every wait of gossip ends within its bound',
    seeds: 3,
    options: { nodes: 3, fanOut: 0, gossipIntervalMs: 15_000 },
    patches: [patch(Rounds, 'schedulePush', () => () => {})],
  },
  {
    name: 'does not invite a reverse sync on a failed link',
    what: 'a node that cannot call a peer responds to its syncs without an invitation',
    violates: 'a node that cannot call a peer invites reverse syncs',
    seeds: 4,
    options: { nodes: 3, partitionsPerHour: 240, exchangeTimeoutMs: 3000 },
    patches: [patch(ReverseSync, 'withInvitation', () => (_, page) => page)],
  },
  {
    name: 'acknowledges writes before a peer has them',
    what: 'no response is held, so acknowledged writes are lost with a destroyed machine',
    violates: 'an acknowledged write is on two disks',
    seeds: 2,
    options: { nodes: 3, destroy: 1 },
    patches: [patch(Acknowledgements, 'mustWait', () => () => false)],
  },
  {
    name: 'counts an in-flight sync toward a new barrier',
    what: 'the response may have been built before the client’s write',
    violates: 'a record is reported missing only after fresh answers from all reachable members',
    seeds: 6,
    options: BARRIERS,
    patches: [
      patch(Barrier, 'begin', (real) => {
        return function (this: Barrier, monoMs, coverage, peers) {
          real.call(this, monoMs, coverage, peers, peers);
        };
      }),
    ],
  },
  {
    name: 'reschedules its timer with no delay',
    what: 'each tick schedules the next one immediately, so virtual time stops',
    violates: 'nodes do not exchange messages or take steps without progress',
    seeds: 1,
    build: onStep((step) => (now, input) => {
      const effects = step(now, input);
      return input.kind === 'tick' ? [...effects, { kind: 'wake', monoMs: now.monoMs }] : effects;
    }),
  },
  {
    name: 'sends sketches that cannot be decoded',
    what: 'every repair falls back to a full sync',
    violates: 'a repair fetches only the records that differ',
    seeds: 1,
    options: { clients: 0, archive: 20, safetySecs: 10 },
    script: [
      { kind: 'damage', atUs: 5 * SECOND, node: 1, loses: 'certificate', pick: 0, downUs: SECOND },
    ],
    build: onDeltaSent((delta) => {
      const cells = asObject(delta['repair'])?.['cells'];
      if (!Array.isArray(cells)) return delta;
      return { ...delta, repair: { kind: 'sketch', cells: ['1', ...cells.slice(1)] } };
    }),
  },
  {
    name: 'does not store its download cursor',
    what: 'a download starts over when the new node restarts',
    violates: 'an interrupted download resumes',
    seeds: 1,
    options: DOWNLOAD,
    script: [{ kind: 'crash', atUs: 8 * SECOND, node: 1, boundary: 0, downUs: SECOND }],
    build: onCommit((apply, changes) => {
      const kept = [...changes.metadata].filter(([name]) => !name.startsWith('cursor/'));
      apply({ ...changes, metadata: new Map(kept) });
    }),
  },
  {
    name: 'waits a minute before it retries a peer',
    what: 'the back-off ignores the gossip interval',
    violates: 'nodes sync soon after the faults end',
    seeds: 1,
    options: { clients: 0, safetySecs: 20, exchangeTimeoutMs: 3000 },
    script: [partition(5, [0], [1], 15)],
    patches: [
      patch(Link, 'noteFailure', (real) => {
        return function (this: Link, event, monoMs) {
          real.call(this, event, monoMs, () => monoMs + 60_000);
        };
      }),
    ],
  },
  {
    name: 'never responds to peers',
    what: 'every response to a peer is dropped',
    violates: 'the cluster recovers after the faults end',
    unsettles: 'convergence',
    seeds: 1,
    options: { clients: 0 },
    build: onEffect(() => (effect) => (effect.kind === 'reply' ? [] : [effect])),
  },
];
