// Checks both directions of the guard that follows a rekey: a process without a secret that its node
// has confirmed is not served, and a member is not refused for a secret that it has yet to confirm.
// Misses: responses from an outdated process; nodes whose disks do not have the share.

import { SECRET_SHARE } from '../../../core/features/cluster/rekey.ts';
import { type Checker, on } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { isEnforced } from '../../world/cluster-secret.ts';
import type { Content } from '../../world/message.ts';
import { hasFeature } from '../../world/release.ts';

const INVARIANT = 'a rekey shuts out old copies, and no healthy member';

export function outdatedCopies(): Checker {
  /** The secrets that the sender of each request had. */
  const secrets = new WeakMap<Content, readonly string[]>();
  /** What the receivers must do, by request. */
  const verdicts = new Map<string, 'refuse' | 'admit'>();
  /** The shares that their nodes have begun to confirm. */
  const confirmed = new Set<string>();
  const hooks = on({
    step: ({ node, input }, { nodes }) => {
      if (input.kind === 'command' && input.command.kind === 'confirm-secret')
        confirmed.add(`${nodes[node]!.id}/${input.command.fingerprint}`);
    },
    delivered: ({ message: { from, senderId, to, content } }, { nodes }) => {
      const theirs = secrets.get(content);
      if (theirs === undefined || 'call' in content) return;
      const request = `${from} ${content.boot} ${content.exchange}`;
      const receiver = nodes[to]!;
      const { current, inUse } = receiver.secret!;
      // Only the first delivery is judged, because a response does not say which one it follows.
      secrets.delete(content);
      const missing = inUse.filter((each) => isEnforced(each) && !theirs.includes(each));
      if (missing.length === 0 || receiver.isPaused || !hasFeature(receiver, 'secret-proofs'))
        return;
      const shareOf = (secret: string) =>
        receiver.disk.get(SECRET_SHARE.name, `${senderId}/${secret}`);
      if (missing.includes(current) && shareOf(current)?.fields['confirmed'] !== undefined)
        verdicts.set(request, 'refuse');
      const isPending = (each: string) => shareOf(each) && !confirmed.has(`${senderId}/${each}`);
      if (receiver.isReady && missing.every(isPending)) verdicts.set(request, 'admit');
    },
    sent: ({ message: { from, to, content } }, world) => {
      if ('call' in content) return;
      if (content.kind === 'ask' || 'fast' in content) {
        secrets.set(content, world.nodes[from]!.secret!.inUse);
        return;
      }
      if (verdicts.size === 0) return;
      const request = `${to} ${content.boot} ${content.exchange}`;
      const verdict = verdicts.get(request);
      if (content.kind === 'introduce' || !verdicts.delete(request)) return;
      world.judged();
      if (verdict === 'refuse' && content.kind !== 'unreachable')
        return nodeFinding(world, INVARIANT, from, `serves n${to}, whose secret is outdated`);
      const isRefused = content.kind === 'unreachable' && content.rejection?.refusal === 'secret';
      if (verdict !== 'admit' || !isRefused) return;
      return nodeFinding(world, INVARIANT, from, `refuses n${to}, which has yet to get its share`);
    },
  });
  return { name: 'outdated-copies', skipsIdleSteps: true, assumesHonestPeers: true, ...hooks };
}
