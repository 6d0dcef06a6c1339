// Checks both directions of the guard that follows a rekey, for every generation of the secret. A
// process without one gets no response to its requests and handshakes, and its own responses are
// dropped, unless the receiver knows its share to be pending. A member is not refused for secrets
// that it has yet to confirm.
// Misses: join requests, which are not simulated; messages to a paused node; duplicates.

import { shareId } from '../../../core/channel/secrets.ts';
import { SECRET_SHARE } from '../../../core/features/cluster/rekey.ts';
import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { type Checker, on } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { isEnforced } from '../../world/cluster-secret.ts';
import type { Content } from '../../world/message.ts';
import type { NodeView, WorldView } from '../../world/world.ts';

const INVARIANT = 'a rekey shuts out old copies, and no healthy member';

type Verdict = 'refuse' | 'admit';

/** What the processes have done, which may be ahead of their disks. */
class Shares {
  /** The shares that their nodes have begun to confirm. */
  readonly confirmed = new Set<string>();
  /** The shares that each process has written. */
  readonly written = new Set<string>();
  /** The nodes that any process has removed. */
  readonly removed = new Set<string>();

  /** `secrets` are those that count for this kind of message, newest first. */
  verdict(
    receiver: NodeView,
    sender: string,
    secrets: readonly string[],
    theirs: readonly string[],
  ): Verdict | undefined {
    const proven = secrets.findIndex((each) => theirs.includes(each));
    const newer = proven < 0 ? secrets : secrets.slice(0, proven);
    if (newer.some((each) => !this.#mayBePending(receiver, shareId(sender, each)))) return 'refuse';
    const missing = secrets.filter((each) => !theirs.includes(each));
    const isPending = (each: string) => this.#isPending(receiver, shareId(sender, each));
    return receiver.isReady && missing.length > 0 && missing.every(isPending) ? 'admit' : undefined;
  }

  #mayBePending({ index, boot, disk }: NodeView, id: string): boolean {
    const share = disk.get(SECRET_SHARE.name, id);
    if (share === undefined) return this.written.has(`${index} ${boot} ${id}`);
    return share.fields['confirmed'] === undefined;
  }

  #isPending({ disk }: NodeView, id: string): boolean {
    return disk.get(SECRET_SHARE.name, id) !== undefined && !this.confirmed.has(id);
  }
}

export function outdatedCopies(): Checker {
  /** The secrets that the sender of each message had. */
  const secrets = new WeakMap<Content, readonly string[]>();
  /** What the receivers must do, by request. */
  const verdicts = new Map<string, Verdict>();
  /** The deltas in responses that must be dropped. */
  const outdated = new WeakSet<object>();
  const shares = new Shares();
  const hooks = on({
    step: ({ node, input, effects }, world) => {
      const { id, boot } = world.nodes[node]!;
      if (input.kind === 'command' && input.command.kind === 'confirm-secret')
        shares.confirmed.add(shareId(id, input.command.fingerprint));
      for (const effect of effects) {
        if (effect.kind !== 'persist') continue;
        for (const record of effect.records) {
          if (record.kind === SECRET_SHARE.name) shares.written.add(`${node} ${boot} ${record.id}`);
          if (record.kind === NODE.name && NODE.read(record, 'status') === 'removed')
            shares.removed.add(record.id);
        }
      }
      if (input.kind !== 'sync-response' || !outdated.has(input.page as object)) return;
      const what = `accepts a response from ${input.from}, whose secret is outdated`;
      return nodeFinding(world, INVARIANT, node, what);
    },
    delivered: ({ message: { from, senderId, to, content } }, world) => {
      const theirs = secrets.get(content);
      if (theirs === undefined || 'call' in content) return;
      // Only the first delivery is judged, because a response does not say which one it follows.
      secrets.delete(content);
      const receiver = world.nodes[to]!;
      if (receiver.isPaused) return;
      const { inUse } = receiver.secret!;
      const isHandshake = content.kind === 'introduce';
      const required = isHandshake ? inUse : inUse.filter(isEnforced);
      const verdict = shares.verdict(receiver, senderId!, required, theirs);
      if (verdict === undefined) return;
      // A removed node needs no secret to get its removal notice, and to respond to it.
      if ((isHandshake || content.kind === 'page') && shares.removed.has(senderId!)) return;
      if (isHandshake && verdict === 'admit' && !isMemberAt(receiver, senderId!, world)) return;
      if (content.kind !== 'page')
        verdicts.set(`${from} ${content.boot} ${content.exchange}`, verdict);
      else if (verdict === 'refuse' && content.page instanceof Object) {
        world.judged();
        outdated.add(content.page);
      }
    },
    sent: ({ message: { from, to, content } }, world) => {
      if ('call' in content) return;
      const isRequest = content.kind === 'ask' || content.kind === 'introduce' || 'fast' in content;
      if (isRequest || 'envelope' in content)
        secrets.set(content, world.nodes[from]!.secret!.inUse);
      if (isRequest || verdicts.size === 0) return;
      const request = `${to} ${content.boot} ${content.exchange}`;
      const verdict = verdicts.get(request);
      if (!verdicts.delete(request)) return;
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

/** A pending share excuses only a member from a secret in its handshakes. */
function isMemberAt({ disk }: NodeView, node: string, { ledger }: WorldView): boolean {
  return (
    disk.get(NODE.name, node)?.fields['descriptor'] !== undefined && !ledger.wasDisplaced(node)
  );
}
