// Akamu as the engine sees it: how its nodes are built and configured.

import { effectHandlers } from '../../core/effects.ts';
import { withDiskLimits } from '../../core/features/acme/orders/disk-reserve.ts';
import { Rotation } from '../../core/features/cluster/key-rotator.ts';
import { heldPolicy } from '../../core/features/journal/held.ts';
import { nonceIssuerId } from '../../core/gossip/members/descriptor.ts';
import { SCHEMA } from '../../core/modules.ts';
import { Node } from '../../core/node.ts';
import { fillArchive } from '../features/acme/archive.ts';
import { cheapCrypto } from '../features/acme/crypto.ts';
import { withFingerprints } from '../features/acme/fingerprints.ts';
import { policyOf } from '../features/acme/policy.ts';
import { acmePorts, isInternal } from '../features/acme/ports.ts';
import { reloaded } from '../features/acme/profiles.ts';
import { withoutLimits } from '../features/acme/rules.ts';
import { isTokenDown } from '../features/acme/signer.ts';
import { hasCaChanges } from '../features/ca/files.ts';
import { watchCa, withCaKeys } from '../features/ca/watch.ts';
import { rotationPorts } from '../features/cluster/ports.ts';
import { followSecret } from '../features/cluster/rekey.ts';
import { type Restriction, restricted } from '../features/enrollment/restrictions.ts';
import { TOKEN_RULES } from '../features/enrollment/tokens.ts';
import { signLog } from '../features/issuance-log/key.ts';
import { LOG_LIES } from '../features/issuance-log/lies.ts';
import { withLog, withVoteFile } from '../features/issuance-log/policy.ts';
import { settleHeld } from '../features/journal/held.ts';
import { noteLoss } from '../features/journal/lost-periods.ts';
import { rehearse } from '../features/journal/rehearsal.ts';
import { oldExpiries, retentionOf } from '../features/retention/plan.ts';
import { crlPort } from '../features/revocation/build-crl.ts';
import { FEATURE_LIMITS } from '../options/limits.ts';
import { CA_WINDOWS } from '../races/windows.ts';
import { BOOT, runtimeOptions } from '../world/build.ts';
import type { Environment, SimNode } from '../world/environment.ts';
import type { Application, Machine } from '../world/machine.ts';

const NONCE_KEY = new Uint8Array(32).fill(7);

export const APPLICATION: Application = {
  schema: SCHEMA,
  limits: FEATURE_LIMITS,
  pollLies: LOG_LIES,
  windows: CA_WINDOWS,
  crypto: cheapCrypto,
  build: { createNode },
  services: (running, machine, env) => {
    if (env.options.secretsPerHour > 0) followSecret(running, machine, env);
    if (hasCaChanges(env.options)) watchCa(running, machine);
    settleHeld(running, machine, env);
    noteLoss(running, machine, env);
    return {
      effects: effectHandlers({
        ...acmePorts(running, machine, env),
        buildCrl: crlPort(running, machine, env),
        signLog,
        audited: () => {},
      }),
      isInternal: (effect) => isInternal(effect, running),
      lacksSigner: () => isTokenDown(env, machine.index),
      rotation: new Rotation(rotationPorts(running, machine, env)),
    };
  },
  prepare: ([first], { options, crypto, hash }) => {
    const expiries = [...Array<undefined>(options.archive), ...oldExpiries(options)];
    if (expiries.length > 0)
      fillArchive(first!.disk, crypto, options.nodes > 1 ? hash : undefined, expiries);
  },
  rehearse,
  policyOf: (index, options) => ({ ...policyOf(index, options), tokens: TOKEN_RULES }),
  // Standings and held entries are derived, so they are computed again.
  inEffect: ({ issuers: _, held: __, ...policy }, machine, options) => {
    const current = hasCaChanges(options) ? withCaKeys(policy, machine) : policy;
    const label = { name: `n${machine.index}`, version: 'simulated' };
    const complete = withFingerprints({ ...retentionOf(options), ...current });
    const held = heldPolicy(machine.journal?.held.flatMap(({ entries }) => entries) ?? []);
    return { ...complete, ...held, label };
  },
  withSidecar: withVoteFile,
  reloaded: ({ policy, index }, { keepsLog, restriction, site = 0, ...changes }, options) => {
    const edited = reloaded(policy, changes);
    const next = restriction
      ? withDiskLimits(
          restricted(edited, restriction as Restriction, Number(site)),
          edited.rules?.disk,
        )
      : edited;
    return keepsLog === undefined ? next : withLog(next, index, options, keepsLog === true);
  },
  heal: (machine, options) => {
    if (machine.policy.rules !== undefined) machine.reload(withoutLimits(machine.policy));
    const { policy, index } = machine;
    if (policy.log === undefined) machine.reload(withLog(policy, index, options, true));
  },
};

function createNode(machine: Machine, env: Environment): SimNode {
  const common = runtimeOptions(machine, env);
  const boot = env.draws.bytes(4, BOOT, machine.index, machine.boot);
  const options = {
    ...common,
    nonces: { issuer: nonceIssuerId(machine.id), boot, key: NONCE_KEY },
    policy: withVoteFile(machine.policy, machine.sidecar),
    primitives: env.crypto.primitives,
    limits: { ...common.limits, nonceWindow: env.options.nonceWindow },
  };
  return new Node(options);
}
