// Mutants of cluster cooperation beyond anti-entropy: other nodes' nonces, lease takeovers, sync
// barriers before an error, and the expiry of old records.
// The rules in sim/check/mutant.ts apply.

import { progressOf } from '../../../../core/features/acme/forwarding/forwarding.ts';
import { signedOf } from '../../../../core/features/acme/routes.ts';
import { NonceBook } from '../../../../core/features/acme/web/nonce.ts';
import { ReportedClocks } from '../../../../core/gossip/clocks/reported-clocks.ts';
import { Barrier } from '../../../../core/gossip/consistency/barrier.ts';
import { Link } from '../../../../core/gossip/links/link.ts';
import { Leases } from '../../../../core/lease/leases.ts';
import type { Json } from '../../../../core/lib/json.ts';
import { LIMITS } from '../../../../core/lib/limits.ts';
import type { Relayed } from '../../../../core/lib/web.ts';
import type { EffectOf } from '../../../../core/modules.ts';
import type { Loaded } from '../../../../core/runtime/contract.ts';
import { callEnded } from '../../../../core/runtime/peer-call.ts';
import { Transaction } from '../../../../core/runtime/transaction.ts';
import {
  asObject,
  type Members,
  type Mutant,
  onEffect,
  onInput,
  onStep,
  type Patch,
  patch,
  type Step,
  UNCHANGED,
} from '../../../check/mutant.ts';

/** Clients use any node, so they often send another node's nonce. */
const ANYWHERE = { sticky: 0, flowsPerHour: 2400 } as const;
/** All nodes are legacy peers, which redeem nonces with their issuer instead of forwarding. */
const OLDER = { ...ANYWHERE, older: 32 } as const;
/** Partitions cut nodes off just after they have acknowledged writes. */
const PARTITIONED = {
  ...ANYWHERE,
  clients: 16,
  partitionsPerHour: 240,
  faultSecs: 20,
  livenessSecs: 900,
} as const;
/** Clients are faster than gossip. */
const FAST_CLIENTS = {
  sticky: 0,
  nodes: 4,
  clients: 2,
  flowsPerHour: 20_000,
  safetySecs: 20,
  livenessSecs: 900,
  delayUs: 20_000,
  fanOut: 1,
  gossipIntervalMs: 5000,
} as const;
const USED = 'this nonce has already been used';

export const CLUSTER: readonly Mutant[] = [
  {
    name: 'lets peers redeem a spent nonce',
    what: 'the issuer reports a used nonce as successfully redeemed',
    catchers: ['nonce-single-use'],
    seeds: 2,
    options: { ...OLDER, duplicatePpm: 100_000 },
    build: onEffect(() => (effect) => {
      if (effect.kind !== 'reply') return [effect];
      const { verdicts, ...page } = effect.page as Members;
      if (!Array.isArray(verdicts)) return [effect];
      const lenient = verdicts.map((each) => {
        return each.verdict === USED ? { verdict: 'spent', upTo: null } : each;
      });
      return [{ ...effect, page: { ...page, verdicts: lenient } }];
    }),
  },
  {
    name: "accepts a peer's nonce without redeeming it",
    what: 'a node accepts any authentic nonce of a peer, and never calls that peer',
    catchers: ['nonce-single-use', 'history'],
    seeds: 2,
    failure: 17,
    options: { ...OLDER, duplicatePpm: 100_000 },
    build: onStep(redeemsAlone),
  },
  {
    name: 'discards the delta in a nonce redemption',
    what: "a node keeps only the verdict from the issuer's response",
    catchers: ['history'],
    seeds: 2,
    options: OLDER,
    build: onInput((input) => {
      if (!('answer' in input) || input.method !== 'redeem' || asObject(input.answer) === undefined)
        return input;
      const answer = input.answer as Members;
      const verdicts = (answer['verdicts'] as readonly Members[]).map((each) => {
        return { ...each, upTo: null };
      });
      return { ...input, answer: { ...answer, verdicts, page: null } };
    }),
  },
  {
    name: 'mixes up the responses to forwarded requests',
    what: 'a client gets the response to the previous forwarded request',
    catchers: ['answers'],
    seeds: 4,
    options: { ...ANYWHERE, clients: 60, flowsPerHour: 1500 },
    build: onStep((step) => {
      let last: Relayed | undefined;
      return (now, input) => {
        if (!('answer' in input) || input.method !== 'relay') return step(now, input);
        const answer = last ?? input.answer;
        last = input.answer;
        return step(now, { ...input, answer });
      };
    }),
  },
  {
    name: "does not forward requests to the object's creator",
    what: 'the node that spent the nonce serves the request, although the creator is reachable',
    catchers: ['history'],
    seeds: 4,
    options: { ...ANYWHERE, clients: 20 },
    build: onStep(servesItself),
  },
  {
    name: 'skips the sync barrier before an error',
    what: 'a barrier ends as soon as a request enters it, without contacting any peer',
    catchers: ['history'],
    seeds: 32,
    options: FAST_CLIENTS,
    build: UNCHANGED,
    patches: emptyBarriers(),
  },
  {
    name: 'skips the sync barrier in a mixed-version cluster',
    what: 'as above, but an older node keeps requests from being forwarded to the creator',
    catchers: ['history'],
    seeds: 32,
    options: { ...FAST_CLIENTS, older: 1 },
    build: UNCHANGED,
    patches: emptyBarriers(),
  },
  {
    name: 'reports an account missing if its creator is unreachable',
    what: 'the barrier before an error covers only the reachable members',
    catchers: ['history'],
    seeds: 8,
    options: PARTITIONED,
    build: UNCHANGED,
    patches: [
      patch(Transaction, 'syncBarrier', (real) => {
        return function (this: Transaction, before) {
          return real.call(this, before, 'reachable');
        };
      }),
    ],
  },
  {
    name: 'returns 404 for an order whose creator is unreachable',
    what: 'a node forgets that it is standing in for the creator',
    catchers: ['history'],
    seeds: 8,
    options: PARTITIONED,
    build: UNCHANGED,
    patches: [answersForCreator],
  },
  {
    name: 'does not spend the nonce of a forwarded request',
    what: "the nonce's issuer reports it as spent, but does not record that",
    catchers: ['nonce-single-use'],
    seeds: 8,
    options: { ...ANYWHERE, duplicatePpm: 100_000 },
    build: UNCHANGED,
    patches: spendingOnlyHere(),
  },
  {
    name: 'writes a result after losing the lease',
    what: 'a node stores the result of work that another node has taken over',
    catchers: ['leases'],
    seeds: 24,
    options: { ...ANYWHERE, ownershipTtlSecs: 7, serverFailPpm: 950_000 },
    build: UNCHANGED,
    patches: [
      patch(Leases, 'stateOf', (real) => {
        return function (this: Leases, record, monoMs) {
          const state = real.call(this, record, monoMs);
          return state === 'foreign' ? 'free' : state === 'overdue' ? 'held' : state;
        };
      }),
    ],
  },
  {
    name: 'sweeps expired records by its own clock alone',
    what: 'a node deletes records without checking that they have expired on its peers',
    catchers: ['expiry-votes', 'durability'],
    seeds: 4,
    options: {
      nodes: 3,
      clients: 3,
      safetySecs: 200_000,
      livenessSecs: 7200,
      flowsPerHour: 1,
      gossipIntervalMs: 600_000,
      skewMs: 250_000_000,
    },
    build: UNCHANGED,
    patches: [patch(ReportedClocks, 'agreedMs', () => (ownMs) => ownMs)],
  },
  {
    name: 'applies a pushed delta without checking its base',
    what: "a push advances the receiver's vector, even if that does not cover the delta's base",
    catchers: ['vector'],
    seeds: 16,
    options: {
      livenessSecs: 900,
      nodes: 5,
      restoresPerHour: 400,
      faultSecs: 1,
      delayUs: 150_000,
      reorderPpm: 500_000,
      ownershipTtlSecs: 10,
    },
    build: onInput((input) => {
      if (input.kind !== 'sync-request' || input.push === null) return input;
      return { ...input, push: { ...(input.push as Members), base: [] } };
    }),
  },
  {
    name: 'skips an origin when it rebuilds the digest',
    what: 'the digest of a database that had none omits the records of one origin',
    catchers: ['digests', 'convergence', 'answers', 'monotonicity-stored'],
    seeds: 3,
    options: { crashesPerHour: 600, faultSecs: 1 },
    basis: (base) => ({
      ...base,
      createNode: (machine, env) => {
        const kept = [...machine.disk.metadata.keys()].filter((name) =>
          /^replica\/digest/.test(name),
        );
        const metadata = new Map(kept.map((name) => [name, null] as const));
        if (machine.boot > 1) machine.disk.apply({ records: [], forget: [], metadata });
        return base.createNode(machine, env);
      },
    }),
    build: onStep(countsShort),
  },
];

function emptyBarriers(): readonly Patch[] {
  const entered = new WeakSet<Barrier>();
  return [
    patch(Barrier, 'enter', () => {
      return function (this: Barrier) {
        entered.add(this);
      };
    }),
    patch(Barrier, 'takeEnded', () => {
      return function (this: Barrier) {
        return entered.delete(this) ? { key: this.nextKey, coverage: 'all', late: [] } : undefined;
      };
    }),
  ];
}

/** Affects only requests whose signature was verified: the account is known, the object is not. */
function answersForCreator(): () => void {
  return patch(Transaction, 'syncBarrier', (real) => {
    return function (this: Transaction, before, circle) {
      if (signedOf(this.memory).request === undefined) return real.call(this, before, circle);
      progressOf(this.memory).forwarding &&= { isInstead: false };
      return real.call(this, before, 'reachable');
    };
  })();
}

/** A nonce is not marked spent when its request is forwarded to the creator. */
function spendingOnlyHere(): readonly Patch[] {
  let isForCreator = false;
  return [
    patch(Link, 'canForward', (real) => {
      return function (this: Link) {
        isForCreator = real.call(this);
        return isForCreator;
      };
    }),
    patch(NonceBook, 'read', (real) => {
      return function (this: NonceBook, nonce, monoMs) {
        isForCreator = false;
        return real.call(this, nonce, monoMs);
      };
    }),
    patch(NonceBook, 'spend', (real) => {
      return function (this: NonceBook, counter) {
        if (!isForCreator) real.call(this, counter);
      };
    }),
  ];
}

/** Fakes the issuer's response to each nonce redemption. */
function redeemsAlone(step: Step): Step {
  const alone: Step = (now, input) => {
    return step(now, input).flatMap((effect) => {
      if (effect.kind !== 'call' || effect.method !== 'redeem') return [effect];
      const answer: Json = { verdicts: [{ verdict: 'spent', upTo: null }], page: null };
      return alone(now, callEnded(effect, { answer }));
    });
  };
  return alone;
}

/** Treats every creator as unreachable, so that requests are served locally. */
function servesItself(step: Step): Step {
  const alone: Step = (now, input) => {
    return step(now, input).flatMap((effect) => {
      if (effect.kind !== 'call' || effect.method !== 'relay' || !effect.body.isSpent)
        return [effect];
      return alone(now, callEnded(effect, { why: 'not taken', reason: 'unreachable' }));
    });
  };
  return alone;
}

/** Drops the first origin's rows from each load of a scrub. */
function countsShort(step: Step): Step {
  const counts = new Set<number>();
  return (now, input) => {
    const isCount = input.kind === 'loaded' && counts.delete(input.load);
    const read = isCount ? { ...input, loaded: withoutFirst(input.loaded) } : input;
    const effects = step(now, read);
    for (const effect of effects) {
      if (effect.kind === 'load' && isOfCount(effect)) counts.add(effect.load);
    }
    return effects;
  };
}

function isOfCount({ keys, ranges }: EffectOf<'load'>): boolean {
  const max = Math.ceil(LIMITS.selectionPage / Math.max(1, ranges.length));
  return keys.length === 0 && ranges.length > 0 && ranges.every(({ limit }) => limit === max);
}

function withoutFirst(loaded: Loaded): Loaded {
  return { ...loaded, ranges: loaded.ranges.map((rows, at) => (at === 0 ? [] : rows)) };
}
