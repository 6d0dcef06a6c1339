// The handler of each kind of input that works on records, and what a handler can come to.
// Invariant: a handler sees the node only through its transaction and what is held beside records.

import { concludeValidation } from './acme/challenge.ts';
import { administerCa, createBinding } from './acme/commands.ts';
import { noteCompromises } from './acme/compromise.ts';
import { concludeList } from './acme/crl.ts';
import { concludeIssuance, requestProven } from './acme/finalize.ts';
import type { Held } from './acme/held.ts';
import { doChore, takeOver } from './acme/jobs.ts';
import { takeProvenOrders } from './acme/logged-order.ts';
import { takeMailReply } from './acme/mail-reply.ts';
import { handleRequest } from './acme/routes.ts';
import { appendAudit } from './audit/module.ts';
import { administerCaFiles } from './ca/files.ts';
import { recordOwnCertificate } from './ca/own-certificate.ts';
import { administer } from './cluster/commands.ts';
import { type ClientRequest, hearOf, newsKey } from './cluster/forwarding.ts';
import { leave } from './cluster/leave.ts';
import { takeRedemption, toldKey } from './cluster/redeem.ts';
import { answerRedemption } from './cluster/redeem-issuer.ts';
import { isDuty, takeDuty } from './cluster/singleton.ts';
import type { WebResponse } from './contract/effect.ts';
import {
  type CLUSTER_CHORES,
  type Input,
  isClusterChore,
  type JobInput,
} from './contract/input.ts';
import { LIMITS } from './contract/limits.ts';
import type { RecordKey } from './crdt/record.ts';
import { stall } from './crdt/replica.ts';
import type { Gossip, PeerResult } from './gossip/gossip.ts';
import { announce, loadMembers, takeIntroduction } from './gossip/handshake.ts';
import { countPage, purgePage, settleStuck } from './gossip/maintenance.ts';
import { answerAsk, callPeer, REFUSED, takePage, takePush } from './gossip/session.ts';
import { doLogChore, handleLog, isLogChore, lapseSlot } from './issuance-log/module.ts';
import { logStatus } from './issuance-log/status.ts';
import { assert, unreachable } from './lib/assert.ts';
import { noteNotices } from './notifications/sent.ts';
import { flushBacklog } from './object/audit-trail.ts';
import { administerOperators } from './operators/operators.ts';
import { noteOperators, tokenlessAccess } from './operators/tokenless.ts';
import { administerRecalls } from './revocation/recall.ts';
import type { Transaction } from './runtime/transaction.ts';

/** Waited for by chores only, which pause so. */
const INDEXING: RecordKey = { kind: 'index', id: '' };

/** What a handler came to. */
export interface Result {
  readonly response?: WebResponse;
  readonly wait?: { readonly key: RecordKey; readonly ms: number };
  /** What the node is to do after this. */
  readonly next?: Input | undefined;
  /** What follows from an exchange with a peer. */
  readonly peer?: PeerResult | undefined;
}

/** The handler of each kind of input that works on records. `unready`: why the node serves not. */
export function handle(
  tx: Transaction,
  held: Held,
  cluster: Gossip | undefined,
  input: Input,
  unready: string | undefined,
): Result {
  switch (input.kind) {
    case 'request':
      return request(tx, held, input);
    case 'validated':
      concludeValidation(tx, held, input);
      return {};
    case 'issued':
      concludeIssuance(tx, held, input);
      return {};
    case 'crl-built':
      noteCompromises(tx, input.unnoted ?? []);
      concludeList(tx, held.lists, input.ca, input.number, input.der);
      return {};
    case 'command':
      return command(tx, held, cluster, unready, input);
    case 'job':
      if (mustPause(tx, held, input)) return { wait: { key: INDEXING, ms: LIMITS.jobPauseMs } };
      if (isLogChore(input)) {
        return { next: doLogChore(tx, held.keeper, input, unready === undefined) };
      }
      return { next: doChoreOf(tx, held, cluster, input) };
    case 'unreachable':
      tx.advance({ state: stall(tx.replica, input.peer), put: [], remove: [] });
      return {};
    case 'lease-expired':
      if (isDuty(input.record)) return {};
      if (!lapseSlot(tx, held.keeper, held.leases, input.record)) takeOver(tx, held, input.record);
      return {};
    case 'poll-asked':
    case 'polled':
    case 'unpolled':
      return handleLog(tx, held.keeper, cluster, input, unready === undefined);
    case 'log-signed':
      // First what may have to be read.
      takeProvenOrders(tx, held.keeper, input.order, input.signed, (orders) =>
        requestProven(tx, held, orders),
      );
      return handleLog(tx, held.keeper, cluster, input, unready === undefined);
    case 'call':
    case 'sync-request':
    case 'sync-response':
    case 'handshake':
    case 'relayed':
    case 'unrelayed':
    case 'redeem-asked':
    case 'redeemed':
    case 'unredeemed':
      return cluster === undefined ? {} : blamed(tx, handlePeer(tx, held, cluster, input));
    case 'boot':
    case 'loaded':
    case 'abandon':
    case 'configure':
    case 'handshake-failed':
    case 'tick':
      throw new Error(`${input.kind} is the node's own`);
    default:
      return unreachable(input);
  }
}

/** What is learned after a start is in no hurry: until it is whole the database is asked. */
function mustPause(tx: Transaction, { keeper }: Held, { job: chore, afterId }: JobInput): boolean {
  if (chore === 'log-walk') return !tx.memory.waited || keeper?.log.backlog.isFull === true;
  if (tx.memory.waited) return false;
  if (chore === 'keys') return afterId.includes(' ');
  // Without a digest nothing can be compared.
  return afterId !== '' && (chore === 'index' || (chore === 'count' && tx.replica.hasDigest));
}

function request(tx: Transaction, held: Held, input: ClientRequest): Result {
  const outcome = handleRequest(tx, held, input);
  return 'kind' in outcome ? { wait: outcome } : { response: outcome };
}

/** What an operator wants: of the cluster, or of the CA. */
function command(
  tx: Transaction,
  held: Held,
  cluster: Gossip | undefined,
  unready: string | undefined,
  { command: wanted, by }: Extract<Input, { kind: 'command' }>,
): Result {
  switch (wanted.kind) {
    case 'status':
    case 'register':
    case 'remove':
    case 'may-rotate':
    case 'rotated':
      return { response: administer(tx, cluster, unready, wanted, by) };
    case 'log-status':
      return { response: logStatus(tx, held.keeper, unready) };
    case 'leave':
      return leave(tx, held.keeper, cluster, wanted.to);
    case 'take-duty':
      return { response: takeDuty(tx, held.leases, unready) };
    case 'note-notices':
      return { response: noteNotices(tx, unready, wanted) };
    case 'ca-files':
    case 'add-ca-file':
      return { response: administerCaFiles(tx, wanted, by) };
    case 'operators':
    case 'create-operator':
    case 'change-operator':
    case 'disable-operator':
    case 'delete-operator':
    case 'end-sessions':
    case 'identify':
      return { response: administerOperators(tx, unready, wanted, by) };
    case 'tokenless':
      return { response: tokenlessAccess(tx) };
    case 'audit':
      return { response: appendAudit(tx, unready, wanted) };
    case 'own-certificate':
      return { response: recordOwnCertificate(tx, unready, wanted) };
    case 'recall':
    case 'end-recall':
    case 'note-replaced':
      return { response: administerRecalls(tx, unready, wanted, by) };
    case 'mail-reply':
      return { response: takeMailReply(tx, unready, wanted, by) };
    case 'create-eab':
      return { response: createBinding(tx, held, unready, wanted, by) };
    default:
      return { response: administerCa(tx, held.policy, unready, wanted, by) };
  }
}

type PeerInput = Extract<
  Input,
  {
    kind:
      | 'call'
      | 'sync-request'
      | 'sync-response'
      | 'handshake'
      | 'relayed'
      | 'unrelayed'
      | 'redeem-asked'
      | 'redeemed'
      | 'unredeemed';
  }
>;

/** What comes from other nodes, or goes to them. */
function handlePeer(tx: Transaction, held: Held, cluster: Gossip, input: PeerInput): Result {
  const { membership } = cluster;
  // A removed node gossips no more, whatever is still under way.
  if (membership.isRemoved) return {};
  if ('from' in input && membership.removed.has(input.from)) return ignored(input);
  switch (input.kind) {
    case 'call':
      callPeer(tx, cluster, input);
      return {};
    case 'sync-request':
      return asked(tx, cluster, input);
    case 'sync-response': {
      const exchanged = takePage(tx, cluster, input.from, input.page);
      tx.notify(toldKey(input.from));
      return { peer: { ...exchanged, name: input.from, isAnswer: true } };
    }
    case 'handshake':
      takeIntroduction(tx, membership, input.url, input.descriptor);
      return {};
    case 'relayed':
    case 'unrelayed':
      hearOf(tx, cluster, input);
      return {};
    case 'redeem-asked':
      return { peer: answerRedemption(tx, cluster, held.nonces, input) };
    case 'redeemed':
      return { peer: takeRedemption(tx, cluster, input) };
    case 'unredeemed':
      tx.notify(newsKey(input.request));
      return {};
    default:
      return unreachable(input);
  }
}

/** Nothing that a removed node says is taken in; a call to it may have ended with this. */
function ignored(input: Extract<PeerInput, { readonly from: string }>): Result {
  if (input.kind !== 'sync-response') return {};
  return { peer: { ...REFUSED, name: input.from, isAnswer: true } };
}

function asked(
  tx: Transaction,
  cluster: Gossip,
  input: Extract<Input, { kind: 'sync-request' }>,
): Result {
  const peer = { name: input.from, isAnswer: false };
  const { exchange, from, ask, push } = input;
  if (push === null) {
    cluster.rounds.called(from, tx.now.monoMs);
    return { peer: { ...answerAsk(tx, cluster, exchange, from, ask), ...peer } };
  }
  // What was handed over is merged first; then the answer is made of the state after it.
  const taken = takePush(tx, cluster, exchange, from, push);
  const isTaken = taken.followUp !== 'refuse' && taken.followUp !== 'lost';
  const next = isTaken ? ({ ...input, push: null } as const) : undefined;
  return { peer: { ...taken, ...peer }, next };
}

/** Who sends what cannot be taken is named, so that operators know whom to look at. */
function blamed(tx: Transaction, result: Result): Result {
  const { peer } = result;
  if (peer?.followUp === 'refuse') {
    tx.log('warn', 'gossip', 'rejected invalid data from peer', { peer: peer.name });
  }
  return result;
}

function doChoreOf(
  tx: Transaction,
  held: Held,
  cluster: Gossip | undefined,
  chore: JobInput,
): JobInput | undefined {
  if (chore.job === 'purge') {
    return purgePage(tx, cluster?.tombstoneTtlMs ?? LIMITS.tombstoneTtlMs, chore);
  }
  if (chore.job === 'ready') {
    flushBacklog(tx);
    noteOperators(tx);
    return undefined;
  }
  if (!isClusterChore(chore)) return doChore(tx, held, chore);
  assert(cluster !== undefined, 'a chore of clusters');
  const name: (typeof CLUSTER_CHORES)[number] = chore.job;
  switch (name) {
    case 'members':
      return loadMembers(tx, cluster.membership, chore);
    case 'announce':
      announce(tx, cluster.membership.self);
      return undefined;
    case 'count':
      return countPage(tx, cluster, chore);
    case 'settle':
      settleStuck(tx, cluster, cluster.stuck);
      return undefined;
    case 'establish':
      tx.advance({ state: { ...tx.replica, isEstablished: true }, put: [], remove: [] });
      return undefined;
    default:
      return unreachable(name);
  }
}
