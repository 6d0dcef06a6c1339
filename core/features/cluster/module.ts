// The cluster module: operators' commands about membership, and the answers to forwarded requests.

import type { Module, Transaction } from '../../contract/akamu.ts';
import type { Gossip } from '../../gossip/gossip.ts';
import type { Refusal } from '../../runtime/result.ts';
import { receiveForwarded } from '../acme/forwarding/forwarding.ts';
import { receiveRedemption } from '../acme/forwarding/redeem.ts';
import { answerRedemption } from '../acme/forwarding/redeem-issuer.ts';
import { clusterStatus, registerNode, removeNode, SINGLE_NODE } from './commands.ts';
import { audit } from './events.ts';
import { confirmSecret, rekey, rekeyMembers, rekeyProgress, SECRET_SHARE } from './rekey.ts';
import { announceRotation, mayRotate } from './rotation.ts';

export const cluster = {
  kinds: [SECRET_SHARE],
  commands: {
    status: inCluster((tx, gossip, _: unknown) => clusterStatus(tx, gossip)),
    register: { ...inCluster(registerNode), isAcknowledged: true },
    remove: { ...inCluster(removeNode), isAcknowledged: true },
    'may-rotate': inCluster(mayRotate),
    rotated: inCluster(announceRotation),
    'rekey-members': { run: rekeyMembers },
    rekey: { run: rekey, isAcknowledged: true },
    'confirm-secret': { run: confirmSecret, runsUnready: true },
    'rekey-progress': { run: rekeyProgress, runsUnready: true },
  },
  jobs: {
    'announce-settings': {
      on: ['background', 'configure'],
      run: (tx) => void tx.gossip({ kind: 'settings', settings: tx.policy.fingerprints ?? {} }),
    },
  },
  methods: {
    relay: { ended: receiveForwarded },
    redeem: { incoming: answerRedemption, ended: receiveRedemption },
  },
  membershipChanged: audit,
} satisfies Module;

/** These commands also run on a node that is not ready, because they are how it gets ready. */
function inCluster<I, R>(
  handle: (tx: Transaction, gossip: Gossip, input: I, by: string | undefined) => R,
) {
  const run = (tx: Transaction, input: I, by: string | undefined): R | Refusal => {
    return tx.node.gossip === undefined ? SINGLE_NODE : handle(tx, tx.node.gossip, input, by);
  };
  return { run, runsUnready: true } as const;
}
