// Checks that no command fails permanently for want of a record that a member may have. Its sender,
// such as a mail server with a reply, would not try again. history.ts checks the same for clients.
// The node cannot know what a member has, so this fails even if no member has the record.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import type { Checker } from '../../../check/checker.ts';
import { recordFinding } from '../../../check/explanation.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { syncsOf } from '../../../check/syncs.ts';
import { perWrite, type Reply } from '../../../check/writes.ts';
import { isDisplaced } from '../../../invariant/history.ts';
import { authorizationIn } from '../mail.ts';

const INVARIANT = 'a command finds a record missing only after fresh answers from all members';

export function absence(): Checker {
  const hooks = perWrite((node, world, start) => {
    const syncs = syncsOf(start);
    /** The step in which each command arrived. */
    const arrivals = new WeakMap<object, number>();
    return {
      step: (step) => {
        syncs.see(step);
        if (step.input.kind === 'command') arrivals.set(step.input, syncs.now);
      },
      reply: (reply) => {
        const missing = missingRecord(reply);
        if (missing === undefined) return undefined;
        world.judged();
        const arrived = arrivals.get(reply.input)!;
        const skipped = syncs.links.find(({ peer, answered, memberSince }) => {
          return Math.max(answered, memberSince) < arrived && !isDisplaced(peer, world);
        });
        if (skipped === undefined) return undefined;
        const what = `gives up on ${missing}, but ${skipped.peer} has not fully answered a sync request sent after the command`;
        return recordFinding(world, INVARIANT, node, missing, what);
      },
    };
  });
  return { name: 'absence', assumesHonestPeers: true, ...hooks, skipsIdleSteps: false };
}

/** Describes the record that a command's final response reports as missing, if there is one. */
function missingRecord({ input, response, after }: Reply): string | undefined {
  if (input.kind !== 'command') return undefined;
  const { command } = input;
  if (response.status === 404 && bodyOf(response)['code'] === 'not_found')
    return `the target of ${command.kind}`;
  if (command.kind === 'sync' && sameJson(bodyOf(response)['unreachable'] ?? null, []))
    return 'what a search does not find';
  if (command.kind !== 'mail-reply' || response.status !== 200) return undefined;
  const id = authorizationIn(command.token);
  return after({ kind: 'authorization', id }) === undefined ? `authorization/${id}` : undefined;
}
