// Mutants of anti-entropy: deltas with missing records or wrong vectors, vectors that advance too
// far, missing responses, and timestamps that differ by receiver.
// The rules in sim/check/mutant.ts apply.

import { HLC_ZERO, nextTimestamp, timestampMs, timestampNode } from '../../core/crdt/hlc.ts';
import type { StoredRecord } from '../../core/crdt/record.ts';
import {
  covers,
  joinVectors,
  type VersionVector,
  vectorToJson,
} from '../../core/crdt/version-vector.ts';
import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { assert } from '../../core/lib/assert.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Effect } from '../../core/modules.ts';
import { ReverseSync } from '../../core/runtime/host/reverse-sync.ts';
import { vectorOfDisk } from '../check/explanation.ts';
import {
  asObject,
  editRecords,
  everyNth,
  incomingDelta,
  type Members,
  type Mutant,
  onDeltaReceived,
  onDeltaSent,
  onEffect,
  onInput,
  onStep,
  type ProcessContext,
  patch,
  type Step,
  UNCHANGED,
} from '../check/mutant.ts';
import { HOUR, MS } from '../lib/clock.ts';
import type { DiskView } from '../world/observation.ts';

export const EXCHANGE: readonly Mutant[] = [
  {
    name: 'marks a partial delta as complete',
    what: "every delta carries the sender's vector, even if more records follow",
    catchers: ['vector', 'convergence'],
    seeds: 2,
    options: { pageRecords: 3 },
    build: onDeltaSent(completedEarly),
  },
  {
    name: 'sends a checkpoint that is ahead of the transfer',
    what: 'a resumed transfer skips one write of each origin',
    catchers: ['vector'],
    seeds: 4,
    options: {
      nodes: 2,
      clients: 0,
      safetySecs: 40,
      archive: 100,
      pageRecords: 1,
      delayUs: 150_000,
      crashesPerHour: 300,
      faultSecs: 1,
    },
    build: onDeltaSent((page) => {
      const next = asObject(page['next']);
      const checkpoint = asObject(next?.['checkpoint']);
      if (checkpoint === undefined) return page;
      const sent = inflated(checkpoint['sent']!);
      return { ...page, next: { ...next, checkpoint: { ...checkpoint, sent } } };
    }),
  },
  {
    name: 'omits a record from a complete delta',
    what: 'the sender leaves out the last record, but still sends its vector',
    catchers: ['vector'],
    seeds: 1,
    build: onDeltaSent((page) => {
      const records = page['records'] as readonly Json[];
      return page['complete'] === null ? page : { ...page, records: records.slice(0, -1) };
    }),
  },
  {
    name: "reads a delta's vector after its records",
    what: 'writes made while the delta was being built count as sent',
    catchers: ['self-repair', 'vector', 'durable-before-visible'],
    seeds: 10,
    failure: 7,
    // A fresh process has no cached recent records, so it reads from disk while writes continue.
    options: { readUs: 200_000, flowsPerHour: 2400, crashesPerHour: 120, partitionsPerHour: 30 },
    build: onDeltaSent(claimsTheLatest),
  },
  {
    name: 'advances its vector past the delta it received',
    what: 'the receiver counts one extra write of each origin as seen',
    catchers: ['vector', 'durable-before-visible', 'convergence', 'liveness: convergence'],
    seeds: 3,
    build: onDeltaReceived((page) => {
      const complete = asObject(page['complete']);
      if (complete === undefined) return page;
      return { ...page, complete: { ...complete, vector: inflated(complete['vector']!) } };
    }),
  },
  {
    name: 'corrupts a received record',
    what: 'a pending order in a delta is stored as invalid',
    catchers: ['dots', 'vector'],
    seeds: 2,
    build: onDeltaReceived((page) => {
      return editRecords(page, (record) => {
        const isOpen = record.kind === 'order' && record.fields['status'] === 'pending';
        return isOpen ? { ...record, fields: { ...record.fields, status: 'invalid' } } : record;
      });
    }),
  },
  {
    name: 'advances its vector without storing the records',
    what: 'the commit of a delta has only the metadata',
    catchers: ['digests', 'vector'],
    seeds: 1,
    build: onEffect(() => (effect, input) => {
      if (effect.kind !== 'persist' || incomingDelta(input) === undefined) return [effect];
      return [{ ...effect, records: [] }];
    }),
  },
  {
    name: 'uses received records before they are durable',
    what: 'deltas are committed only at every tenth tick',
    catchers: ['durable-before-visible', 'vector'],
    seeds: 1,
    failure: 16,
    build: onStep(persistsLate),
  },
  {
    name: 'omits the requested records from a repair',
    what: "the sender skips every record that the requester's vector covers",
    catchers: ['liveness: convergence'],
    seeds: 3,
    options: { damagesPerHour: 200 },
    build: onDeltaSent((page) => {
      if (page['repair'] === undefined) return page;
      const base = decodedVector(page['base']!);
      const records = page['records'] as readonly [string, string, string, number][];
      return {
        ...page,
        records: records.filter(([, , origin, seq]) => !covers(base, { origin, seq })),
      };
    }),
  },
  {
    name: 'omits the sketch from a repair response',
    what: 'the requester waits for a sketch that never arrives',
    catchers: ['repair-waits'],
    seeds: 3,
    options: { damagesPerHour: 200 },
    build: onDeltaSent(({ repair: _, ...page }) => page),
  },
  {
    name: 'never responds to peers',
    what: 'every response to a peer is dropped',
    catchers: ['liveness: convergence', 'liveness: nodes'],
    seeds: 1,
    // A client could be stuck too, and would be reported first.
    options: { clients: 0 },
    build: onEffect(() => (effect) => (effect.kind === 'reply' ? [] : [effect])),
  },
  {
    name: 'assumes that a peer already has all its records',
    what: 'the responder joins its own vector into that of each sync request',
    catchers: ['storms', 'liveness: convergence', 'liveness: nodes', 'liveness: clients', 'vector'],
    seeds: 4,
    // Pushed records still arrive, as long as they fit in one delta.
    options: { pageRecords: 2 },
    build: onInput((input, { machine }) => {
      if (input.kind !== 'sync-request') return input;
      const request = input.ask as Members;
      return { ...input, ask: { ...request, vector: joined(request['vector']!, machine.disk) } };
    }),
  },
  {
    name: 'compares timestamps only by the hour',
    what: 'if two contact updates fall in the same hour, the receiver keeps its own',
    catchers: ['dots', 'vector', 'convergence'],
    seeds: 2,
    failure: 5,
    build: onDeltaReceived((page, { machine }) => {
      return editRecords(page, (record) => {
        return keepsFirst(record, machine.disk.get(record.kind, record.id));
      });
    }),
  },
  {
    name: 'clamps received timestamps to its own clock',
    what: "timestamps ahead of the receiver's wall clock are replaced with its current time",
    catchers: ['merges', 'dots', 'vector', 'convergence'],
    seeds: 3,
    failure: 6,
    options: { skewMs: 600_000 },
    build: onDeltaReceived((page, _, now) => editRecords(page, (record) => clamped(record, now))),
  },
  {
    name: 'replicates certificates without their DER',
    what: 'each certificate in a delta has an empty DER field',
    catchers: ['durable-before-visible', 'dots', 'vector', 'answers'],
    seeds: 1,
    failure: 14,
    build: onDeltaSent((page) => editRecords(page, withoutDer)),
  },
  {
    name: 'drops a field from the records in a delta',
    what: 'accounts are sent without their contacts',
    catchers: ['vector', 'dots'],
    seeds: 1,
    build: onDeltaSent((page) => {
      return editRecords(page, (record) => {
        const { contact: _, ...fields } = record.fields;
        return record.kind === 'account' ? { ...record, fields } : record;
      });
    }),
  },
  {
    name: 'does not invite a reverse sync on a failed link',
    what: 'a node that cannot call a peer responds to its syncs without an invitation',
    catchers: ['reverse-syncs'],
    seeds: 4,
    options: { nodes: 3, partitionsPerHour: 240, exchangeTimeoutMs: 3000 },
    build: UNCHANGED,
    patches: [patch(ReverseSync, 'withInvitation', () => (_, page) => page)],
  },
];

function completedEarly(page: Members, { machine }: ProcessContext): Members {
  if (page['complete'] !== null) return page;
  const vector = vectorToJson(vectorOfDisk(machine.disk));
  return { ...page, next: null, complete: { vector, digest: { day: 1_000_000, sum: null } } };
}

function claimsTheLatest(page: Members, { machine }: ProcessContext): Members {
  const complete = asObject(page['complete']);
  if (complete === undefined) return page;
  const vector = vectorToJson(vectorOfDisk(machine.disk));
  return { ...page, complete: { ...complete, vector } };
}

/** Advances each origin by one event. */
function inflated(vector: Json): Json {
  return vectorToJson(
    new Map([...decodedVector(vector)].map(([origin, seq]) => [origin, seq + 1])),
  );
}

/** Joins the disk's vector into this one. A diff that was decoded from the wire counts as empty. */
function joined(vector: Json, disk: DiskView): Json {
  return vectorToJson(joinVectors(originalVector(vector) ?? new Map(), vectorOfDisk(disk)));
}

/** A vector with its delta encoding resolved. */
function decodedVector(vector: Json): VersionVector {
  const found = originalVector(vector);
  assert(found !== undefined, 'a version vector from an honest node must be decodable');
  return found;
}

function persistsLate(step: Step): Step {
  const isDue = everyNth(10);
  let late: Effect[] = [];
  return (now, input) => {
    const effects = step(now, input);
    if (input.kind === 'tick' && isDue()) return [...late.splice(0), ...effects];
    if (incomingDelta(input) === undefined) return effects;
    late = [...late, ...effects.filter(({ kind }) => kind === 'persist')];
    return effects.filter(({ kind }) => kind !== 'persist');
  };
}

function keepsFirst(record: StoredRecord, held: StoredRecord | undefined): StoredRecord {
  const theirs = record.fields['contact'];
  const ours = held?.fields['contact'];
  if (record.kind !== 'account' || theirs === undefined || ours === undefined) return record;
  if (hourOf(theirs) !== hourOf(ours)) return record;
  return { ...record, fields: { ...record.fields, contact: ours } };
}

function hourOf(register: Json): number {
  return Math.floor(timestampMs(String(asObject(register)?.['at'])) / (HOUR / MS));
}

function clamped(record: StoredRecord, now: Now): StoredRecord {
  const fields = Object.entries(record.fields).map(([name, value]) => {
    const at = asObject(value)?.['at'];
    if (typeof at !== 'string' || timestampMs(at) <= now.wallMs) return [name, value];
    const [stamp] = nextTimestamp(HLC_ZERO, now.wallMs, timestampNode(at));
    return [name, { ...asObject(value), at: stamp }];
  });
  return { ...record, fields: Object.fromEntries(fields) as Members };
}

function withoutDer(record: StoredRecord): StoredRecord {
  const register = asObject(record.fields['made']);
  const value = asObject(register?.['value']);
  if (record.kind !== 'certificate' || value === undefined) return record;
  return {
    ...record,
    fields: { ...record.fields, made: { ...register, value: { ...value, der: '' } } },
  };
}
