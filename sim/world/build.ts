// The build of a node as it runs in a simulated world: how a process begins on a disk, with which
// peers, keys and limits, and who signs.
// Invariant: a process begins with the disk and the configuration, and nothing else of the past.
// Never here: effects (shell.ts).

import type { Policy } from '../../core/contract/policy.ts';
import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { emptyReplica, type ReplicaState } from '../../core/crdt/replica.ts';
import { issuerOf } from '../../core/gossip/descriptor.ts';
import { assert } from '../../core/lib/assert.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { Node } from '../../core/node.ts';
import { Node as Runtime } from '../../core/runtime/node.ts';
import type { SimCrypto } from '../lib/crypto.ts';
import { stream } from '../lib/prng.ts';
import { isJoiner } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { Build, Environment, SimNode } from './environment.ts';
import { issueOrLog, withLogCa } from './log-ca.ts';
import type { Machine } from './machine.ts';
import { profilesOf } from './profiles.ts';
import { withRules } from './rules.ts';

export const BASE_URL = 'https://ca.sim';
/** An external account key that is good for any number of accounts; the others are good for one. */
export const SHARED_KID = 'kid-shared';
const KIDS = ['kid-0', 'kid-1', 'kid-2', 'kid-3', SHARED_KID] as const;
const BOOT = stream('node.boot');
const NONCE_KEY = new Uint8Array(32).fill(7);
const SEALING_KEY = new Uint8Array(32).fill(9);
/** Incarnations a node can take between two fresh databases. */
const INCARNATIONS = 1000;

export const POLICY: Policy = {
  baseUrl: BASE_URL,
  formerBaseUrls: [],
  cas: [
    {
      id: 'default',
      chainPem: '-----BEGIN CERTIFICATE-----\nY2hhaW4=\n-----END CERTIFICATE-----\n',
      fullChainPem: '-----BEGIN CERTIFICATE-----\nZnVsbA==\n-----END CERTIFICATE-----\n',
      rootPem: '-----BEGIN CERTIFICATE-----\ncm9vdA==\n-----END CERTIFICATE-----\n',
      keyHashes: ['ca-key'],
      keyId: 'Y2EtaWQ',
      validityMs: 90 * DAY_MS,
      validFromMs: 0,
      validUntilMs: 253_402_300_799_000,
      crlNextUpdateMs: DAY_MS,
      caaIdentities: ['ca.sim'],
      nameConstraints: [],
      isForServers: true,
      isForMail: true,
    },
  ],
  challengeTypes: ['http-01', 'dns-01', 'tls-alpn-01'],
  attestation: { roots: {} },
  mail: {
    from: 'acme@ca.example',
    domains: ['mail.example'],
    mailsPerMailboxHour: 1000,
    mailsPerAccountHour: 1000,
  },
  orderExpiryMs: DAY_MS,
  authorizationExpiryMs: DAY_MS,
  validationRetryMs: 60_000,
  externalAccountRequired: false,
  eabKeys: new Map(KIDS.map((kid, index) => [kid, new Uint8Array(32).fill(index + 1)])),
  sharedEabKeys: new Set([SHARED_KID]),
  renewalRetryAfterSecs: 21_600,
  renewalExplanationUrl: `${BASE_URL}/renewal`,
  termsOfServiceUrl: `${BASE_URL}/terms`,
  websiteUrl: `${BASE_URL}/`,
  profiles: profilesOf(160),
  autoRenewal: { minLifetimeMs: 10_000, maxDurationMs: DAY_MS },
};

/** The policy of a node: with the issuance log, unless it is too old to know of one. */
export function policyOf(index: number, options: Options): Policy {
  const { older, nodes, logSecs } = options;
  const plain = { ...POLICY, externalAccountRequired: options.bindings === 1 };
  const policy =
    options.rules === 0 ? plain : { ...withRules(plain), profiles: profilesOf(160, true) };
  if (logSecs === 0 || index < older) return policy;
  const founder = `n${older < nodes && !isJoiner(older, options) ? older : 0}`;
  const logged = { ...policy, log: { id: 'log', founder, intervalMs: logSecs * 1000 } };
  // Older nodes could not finish such orders, a voter that lies can stop the log, and the real CA has
  // no key of one.
  const isPlain = older > 0 || options.liars > 0 || options.realCrypto === 1;
  return isPlain ? logged : withLogCa(logged);
}

/** A policy under which a node keeps the issuance log from now on, or does so no more. */
export function withLog(policy: Policy, index: number, options: Options, keepsIt: boolean): Policy {
  const { log: _, ...rest } = policy;
  const { log } = policyOf(index, options);
  return keepsIt && log !== undefined ? { ...rest, log } : rest;
}

/** The build without defects. */
export function soundBuild(crypto: SimCrypto): Build {
  return {
    createNode: (machine, env) => createNode(machine, env, crypto),
    issue: (request) => issueOrLog(crypto, request),
  };
}

export function createNode(machine: Machine, env: Environment, crypto: SimCrypto): SimNode {
  const { options, draws } = env;
  const peers = peersOf(machine.index, env);
  const { digestKey } = env;
  const page = { records: options.pageRecords, bytes: options.pageBytes };
  const { gossipIntervalMs: intervalMs, fanOut } = options;
  const self = machine.descriptor;
  const ownershipTtlMs = options.ownershipTtlSecs * 1000;
  const clockToleranceMs = options.clockToleranceSecs * 1000;
  const times = { ownershipTtlMs, clockToleranceMs };
  const nodeOptions = {
    node: machine.id,
    replica: replicaAtStart(machine, env),
    ...(options.nodes > 1 && {
      gossip: { self, peers, intervalMs, fanOut, page, digestKey, ...times },
    }),
    nonces: {
      issuer: issuerOf(machine.id),
      boot: draws.bytes(4, BOOT, machine.index, machine.boot),
      key: NONCE_KEY,
    },
    sealingKey: SEALING_KEY,
    policy: machine.voteFile.read(machine.policy),
    primitives: crypto.primitives,
    limits: {
      cacheRecords: options.cacheRecords,
      nonceWindow: options.nonceWindow,
      parkedInputs: options.parkedInputs,
    },
  };
  if (env.modules === undefined) return new Node(nodeOptions);
  return new Runtime(
    env.modules,
    nodeOptions,
    draws.below(2 ** 31, BOOT, machine.index, machine.boot),
  );
}

/**
 * The URLs in the configuration of a node. Where there are rules, all nodes have one configuration, and
 * each finds itself in it.
 */
export function peersOf(own: number, env: Environment, isReloaded = false): readonly string[] {
  const { options } = env;
  return Array.from({ length: options.nodes }, (_, index) => index)
    .filter((index) => {
      if (index === own) return options.rules === 1;
      // Whoever has joined is written down with the next change of the configuration.
      return mayCall(own, index, options) || (isReloaded && env.bootOf(index) > 0);
    })
    .map((index) => `http://${env.nodeName(index)}`);
}

/** Whom a node has in its configuration: one who joins knows node 0, and nobody knows him. */
export function mayCall(own: number, other: number, options: Options): boolean {
  if (own === other || isJoiner(other, options)) return false;
  return other === 0 || !isJoiner(own, options);
}

/** What the disk knows of the replica; a fresh database gets an origin never used before. */
function replicaAtStart({ disk, id, index, boot }: Machine, { schema }: Environment): ReplicaState {
  const name = `${id}-${index}-${boot}`;
  const known = replicaFrom(schema, disk.metadata, name);
  if (known !== undefined) {
    assert('origin' in known, `the facts of ${id} cannot be read`);
    return known;
  }
  const fresh = emptyReplica(schema, `${id}.${boot * INCARNATIONS}`, name);
  disk.apply({ records: [], forget: [], metadata: changedMetadata(undefined, fresh) });
  return fresh;
}
