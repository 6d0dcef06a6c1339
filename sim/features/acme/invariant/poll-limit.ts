// Checks that a client that counts its polls, as certbot does, learns the result of its challenge
// before they run out, or the reason why it failed.
// Misses: a validation during which any fault was active, or whose lease is shorter than an attempt.

import { Calm } from '../../../check/calm.ts';
import { type Checker, on } from '../../../check/checker.ts';
import { explainRecord } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { CERTBOT } from '../client/certbot.ts';
import { metadataOf } from '../client/exchange-metadata.ts';

const INVARIANT = 'a validation ends before a client runs out of polls';
const OUTLASTED = 'a result arrived after its lease expired';

export function pollLimit(): Checker {
  const calm = new Calm();
  /** By authorization, when its challenge was first requested. */
  const begunUs = new Map<string, number>();
  /** By call, the authorization of a client's last poll. */
  const lastPolls = new Map<number, string>();
  const hooks = on({
    ...calm.hooks,
    // The mark does not name its authorization, so every validation in progress is exempt.
    mark: (seen) => (seen.name === OUTLASTED ? begunUs.clear() : calm.hooks.mark(seen)),
    call: ({ call, web, atUs }, world) => {
      const { route, ids, poll } = metadataOf(web);
      if (route === 'challenge' && !begunUs.has(ids[0]!)) begunUs.set(ids[0]!, atUs);
      if (poll === 1) world.judged();
      if (poll === CERTBOT.polls) lastPolls.set(call, ids[0]!);
    },
    reply: ({ call, node, reply }, world) => {
      const id = lastPolls.get(call);
      if (id === undefined || reply.kind !== 'response') return undefined;
      if (bodyOf(reply.response)['status'] !== 'pending') return undefined;
      if ((begunUs.get(id) ?? -1) < calm.sinceUs(world)) return undefined;
      const end = `n${node} shows it as pending at the client's last poll`;
      const key = { kind: 'authorization', id };
      return { invariant: INVARIANT, nodes: [node], ...explainRecord(world, key, end) };
    },
  });
  return { name: 'poll-limit', assumesHonestPeers: true, ...hooks };
}
