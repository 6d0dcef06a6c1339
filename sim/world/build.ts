// Builds a node for the simulator: how a process starts from a disk, its peers, keys and limits,
// and its signer.
// Invariant: a process starts from the disk and the configuration, with no other past state.
// Effects are performed in shell.ts.

import { changedMetadata, replicaFrom } from '../../core/crdt/metadata.ts';
import { emptyReplica, type ReplicaState } from '../../core/crdt/replica.ts';
import type { Policy } from '../../core/features/acme/policy.ts';
import { DURABILITIES, type Durability } from '../../core/gossip/contract.ts';
import { issuerOf } from '../../core/gossip/descriptor.ts';
import { assert } from '../../core/lib/assert.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { Node } from '../../core/node.ts';
import { Node as Runtime } from '../../core/runtime/node.ts';
import { profilesOf } from '../features/acme/profiles.ts';
import { withRules } from '../features/acme/rules.ts';
import { issueOrLog, withLogCa } from '../features/issuance-log/ca.ts';
import type { SimCrypto } from '../lib/crypto.ts';
import { stream } from '../lib/prng.ts';
import { isJoiner } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import { registryOf } from '../release/modules.ts';
import { nodesWithoutLog, withNewerChallenge } from '../release/policy.ts';
import type { Environment, SimNode } from './environment.ts';
import type { Build, Machine } from './machine.ts';
import { peersOf } from './peer-urls.ts';
import type { NodeView } from './world.ts';

export const BASE_URL = 'https://ca.sim';
/** An EAB key that any number of accounts may use; the others are single-use. */
export const SHARED_KID = 'kid-shared';
const KIDS = ['kid-0', 'kid-1', 'kid-2', 'kid-3', SHARED_KID] as const;
const BOOT = stream('node.boot');
const NONCE_KEY = new Uint8Array(32).fill(7);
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

/** A node's policy, which includes the issuance log unless the node is a legacy peer. */
export function policyOf(index: number, options: Options): Policy {
  const { nodes, logSecs } = options;
  const older = nodesWithoutLog(options);
  const offered = withNewerChallenge(POLICY, options);
  const plain = { ...offered, externalAccountRequired: options.bindings === 1 };
  const policy =
    options.rules === 0 ? plain : { ...withRules(plain), profiles: profilesOf(160, true) };
  if (logSecs === 0 || index < older) return policy;
  const founder = `n${older < nodes && !isJoiner(older, options) ? older : 0}`;
  const logged = { ...policy, log: { id: 'log', founder, intervalMs: logSecs * 1000 } };
  // Legacy peers could not finish orders for the log's CA, a Byzantine voter can stall the log, and
  // the real CA has no log key.
  const isPlain = older > 0 || options.liars > 0 || options.realCrypto === 1;
  return isPlain ? logged : withLogCa(logged);
}

/** The policy with the issuance log switched on or off. */
export function withLog(policy: Policy, index: number, options: Options, keepsIt: boolean): Policy {
  const { log: _, ...rest } = policy;
  const { log } = policyOf(index, options);
  return keepsIt && log !== undefined ? { ...rest, log } : rest;
}

/** Earlier releases wait only for their own disk. */
export function durabilityOf({ release }: NodeView, { durability }: Options): Durability {
  return release === undefined ? DURABILITIES[durability]! : 'local';
}

/** The build without defects. */
export function correctBuild(crypto: SimCrypto): Build {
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
  const tombstoneTtlMs = options.tombstoneTtlSecs * 1000;
  const times = { ownershipTtlMs, clockToleranceMs, tombstoneTtlMs };
  const older = machine.release && { protocol: 0 };
  const durability = durabilityOf(machine, options);
  const nodeOptions = {
    node: machine.id,
    replica: replicaAtStart(machine, env),
    ...(options.nodes > 1 && {
      gossip: {
        self,
        peers,
        ...(options.discovery === 1 && { discovery: true }),
        intervalMs,
        fanOut,
        page,
        digestKey,
        durability,
        ...times,
        ...older,
      },
    }),
    nonces: {
      issuer: issuerOf(machine.id),
      boot: draws.bytes(4, BOOT, machine.index, machine.boot),
      key: NONCE_KEY,
    },
    policy: machine.voteFile.read(machine.policy),
    primitives: crypto.primitives,
    limits: {
      cacheRecords: options.cacheRecords,
      nonceWindow: options.nonceWindow,
      parkedInputs: options.parkedInputs,
    },
  };
  if (env.modules === undefined) return new Node(nodeOptions, registryOf(machine.release));
  return new Runtime(
    env.modules,
    nodeOptions,
    draws.below(2 ** 31, BOOT, machine.index, machine.boot),
  );
}

/** The replica state on the disk; a fresh database gets an origin that was never used. */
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
