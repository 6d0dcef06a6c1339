// The names that earlier releases gave to invariants, probes and trace events. Scenario files that
// use them in `violates`, `shows` or `[golden]` keep working. Add an entry with every rename.

import { CONTRACT } from '../check/contract.ts';
import type { Invariant } from '../check/invariants.ts';

/** By former name, since some invariants have been split. */
const INVARIANTS = new Map<string, readonly Invariant[]>([
  ['a client reads what it was told', [CONTRACT.oneNode]],
  ['whoever takes a nonce knows what came with it', [CONTRACT.sessions]],
  ['nobody is refused for want of what a peer would have told', [CONTRACT.absence]],
  ['what a node took with it is not said not to exist', [CONTRACT.absence]],
  ['what is acknowledged survives the loss of a machine', ['nothing acknowledged is lost']],
  [
    'a client never notices that there are several nodes',
    [CONTRACT.oneNode, CONTRACT.sessions, CONTRACT.absence, CONTRACT.switching],
  ],
  ['what a vector covers is held', ['a node has every write that its version vector covers']],
  ['what is acknowledged is on two disks', [CONTRACT.acknowledgements]],
  ['a node never answers from less than it had stored', [CONTRACT.oneNode]],
  ['answers are those of a correct CA', ['responses match the reference model']],
  ['authorizations follow from probes', ['an authorization needs a successful validation']],
  ['a nonce is good exactly once', ['a nonce is valid exactly once']],
  ['a reported key is certified never again', ['a compromised key is never certified again']],
  [
    'the rules for accounts are kept on every node',
    ['every node enforces the name policy and rate limits'],
  ],
  ['no place of the log has two contents', ['each log index has the same entry on all nodes']],
  [
    'what the log signs is on the disks of a majority',
    ['a signed log entry is on a majority of disks'],
  ],
  [
    'only unrevoked certificates below the watermark go',
    ['only unrevoked certificates below the watermark are pruned'],
  ],
  ['no two lists have one number', ['CRL numbers are unique']],
  ['list numbers only grow', ['CRL numbers increase']],
  [
    'a list holds every revocation before it',
    ['a CRL lists every revocation that its node has acknowledged'],
  ],
  ['everybody ends up the same', ['all nodes converge on the same records']],
  ['the digest is that of the contents', ['the stored digest matches the stored records']],
  ['events have no gaps', ['sequence numbers have no gaps']],
  ['what is shown is durable', ['nothing leaves a node before it is durable']],
  [
    'a new node serves when it knows what others knew',
    ['a new node serves only after its initial sync'],
  ],
  [
    'nobody takes over work before its lease has lapsed',
    ['no node takes over work before its lease expires'],
  ],
  [
    'only who holds the lease begins the work',
    ['only the lease holder starts the work', 'a reachable lease holder works alone'],
  ],
  ['only the lease holder starts the work', ['a reachable lease holder works alone']],
  ['only the lease holder writes the result', ['only the lease holder stores a failure']],
  [
    'only who holds the lease writes what came of the work',
    ['only the lease holder stores a failure'],
  ],
  ['nobody listens to a node that is not a member', ['nodes accept messages only from members']],
  ['nothing goes back', ['a stored record never regresses', CONTRACT.oneNode]],
  ['what is removed never comes back', ['a deleted record never comes back']],
  [
    'a write is stamped later than all that its process has seen',
    ['the hybrid logical clock never goes back'],
  ],
  [
    'a node that its clock has cut off serves no clients',
    ['a node isolated by its clock serves no clients'],
  ],
  ['once all faults are over, everything settles', ['the cluster recovers after the faults end']],
]);

/** By current name, or by the prefix of a family of probes. */
const PROBES: { readonly [name: string]: string } = {
  'a sync request pushed a delta': 'a call carried what the peer lacked',
  'orphaned records were adopted': 'records were settled',
  'a scrub finished': 'records were counted',
  'a sync barrier ran before pruning': 'the cluster was asked before pruning',
  'a sync barrier ran before a refusal': 'the cluster was asked before a refusal',
  'a sync barrier ran before a key is bound': 'the cluster was asked before a key is bound',
  'a sync barrier ran before a read that may be stale':
    'the cluster was asked before an object that another node has served is shown',
  'a retry found the lease held': 'a lease was refused to a retry',
  'a result arrived after its lease expired': 'a result came after its lease',
  'a result arrived for a replaced CSR': 'a result came after its lease',
  'an order was handed to the log replicas': 'an order was left to nodes that keep the log',
  'an order got its inclusion proof': 'the log proved the entry of an order',
  'a log replica caught up': 'a node learned what stands in the log',
  'the write slot of the log was released': 'the write slot of the log was left',
  'too many log voters lost their votes': 'too many voters of the log had forgotten their votes',
  'a challenge email was sent twice': 'a mail came twice',
  'an email reply was accepted': 'an answer came by mail',
  'a member record got a wrong key': 'somebody wrote down a wrong key',
  'a KEM key was rotated': 'a key was replaced',
  'a KEM key rotation was postponed': 'a key was not replaced yet',
  'a restored node got a new KEM key': 'a restored node got another key',
  'an unconfirmed write was pushed to all peers': 'a held answer was pushed to all peers',
  'a rebuilt node replaced its old ID': 'a rebuilt node replaced its former self',
  'a message was refused: retired KEM key': 'a message was refused: sealed to a key that is gone',
  'a version vector was resent in full': 'a vector had to be said in full again',
  'a sync needed several deltas': 'a page was not the last',
  'a node crashed between commit and response': 'a crash fell between commit and answer',
  'a node crashed in the middle of a step': 'a crash fell in the middle of a step',
  'a backup was restored': 'a backup was put back',
  'a node restarted with an empty disk': 'a node came back empty',
  'the scrub found a digest mismatch': 'a count found other records',
  'a request waited for a disk read': 'a request was parked for rows',
  'a request was forwarded to the issuer of its nonce': 'the issuer of a nonce answered',
  'a request was forwarded to the creator of its object': 'the maker of an object answered',
  'a request was handed back to the creator of its object':
    'a request came back to the maker of its object',
  'a request was served without the creator of its object':
    'a request was served in the place of the maker',
  'a client retried after a lost response': 'a client retried after a lost answer',
  'a client timed out': 'a client gave up waiting for an answer',
  'a client recovered from an unconfirmed key change':
    'a client found out which key its account has',
  'issuance waited for a CAA lookup': 'a certificate had to wait for name servers',
  'work was resumed after a restart': 'work was taken up after a start',
  'a STAR certificate was renewed': 'a certificate was renewed without being asked',
  'an operator was authenticated': 'an operator was let in',
  'an operator command returned 404': 'an operator named what a node did not know',
  'an authorization was reused': 'an authorization was used again',
  'an operator command succeeded': 'an operator was obeyed',
  'a server task succeeded': 'a server was answered',
};
const RENAMED_PROBE = new RegExp(Object.keys(PROBES).join('|'), 'g');

/** Applied in this order. A message follows its receiver, as in `n0 → n1 sync-request 7`. */
const EVENTS: readonly (readonly [current: RegExp, former: string])[] = [
  [/probe-peers/g, 'measure-clocks'],
  [/sync-request from/g, 'asked by'],
  [/sync-response from/g, 'told by'],
  [/sync-request(?: to)?/g, 'ask'],
  [/(→ n\d+) (?:sync|poll|redeem)-response/g, '$1 page'],
  [/(?:sync|poll|redeem)-response/g, 'tell'],
  [/(poll|redeem)-request from/g, '$1-asked by'],
  [/handshake-request(?: to)?/g, 'introduce'],
  [/handshake-response/g, 'introduction'],
  [/handshake-completed/g, 'introduced'],
  [/handshake-failed/g, 'unintroduced'],
  [/(step +)command/g, '$1administer'],
  [/metadata key/g, 'fact'],
];

/** Whether an invariant has this name, or had it. */
export function isNamed(invariant: string, name: string): boolean {
  return invariant === name || INVARIANTS.get(name)?.some((one) => one === invariant) === true;
}

/** The trace hash covers these names, so that renaming a probe does not change it. */
export function withFormerProbes(text: string): string {
  return text.replace(RENAMED_PROBE, (name) => PROBES[name]!);
}

/** Trace text as earlier releases printed it. */
export function formerTraceText(text: string): string {
  return EVENTS.reduce(
    (all, [current, former]) => all.replace(current, former),
    withFormerProbes(text),
  );
}
