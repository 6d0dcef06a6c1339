// The rules of "What a client can rely on" in docs/internals/replication.md, as violations name them.

export const CONTRACT = {
  oneNode: 'a node never answers from less than it had stored',
  sessions: 'a nonce carries its session to every node',
  absence: 'a record is reported missing only after fresh answers from all reachable members',
  acknowledgements: 'what is acknowledged is on two disks',
  switching: 'no node shows an earlier status than another has acknowledged',
} as const;

/** Names that scenario files of earlier releases have in `violates`. */
const FORMER_NAMES = new Map<string, readonly string[]>([
  ['a client reads what it was told', [CONTRACT.oneNode]],
  ['nothing goes back', [CONTRACT.oneNode]],
  ['whoever takes a nonce knows what came with it', [CONTRACT.sessions]],
  ['nobody is refused for want of what a peer would have told', [CONTRACT.absence]],
  ['what a node took with it is not said not to exist', [CONTRACT.absence]],
  ['what is acknowledged survives the loss of a machine', ['nothing acknowledged is lost']],
  [
    'a client never notices that there are several nodes',
    [CONTRACT.oneNode, CONTRACT.sessions, CONTRACT.absence, CONTRACT.switching],
  ],
]);

/** Whether an invariant has this name, or had it. */
export function isNamed(invariant: string, name: string): boolean {
  return invariant === name || FORMER_NAMES.get(name)?.includes(invariant) === true;
}
