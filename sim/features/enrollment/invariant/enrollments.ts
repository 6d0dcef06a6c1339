// Checks every request of a device, a workload or a person against the reference model (../model.ts):
// when the node asks its signer, when it stores the certificate, and when it refuses (refusals.ts).
// Other checkers cover the rest: the second disk (history, durability), the survival of audit lines
// (kept-audit-lines), 503s (reasons-for-503), the limit on new accounts (rules) and CAA (manual-issuance).

import { registerMember } from '../../../../core/crdt/fields.ts';
import { ACCOUNT, CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { CertificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { Now } from '../../../../core/lib/time.ts';
import type { EffectOf } from '../../../../core/modules.ts';
import type { Checker } from '../../../check/checker.ts';
import { difference } from '../../../check/difference.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import type { Invariant } from '../../../check/invariants.ts';
import type { MarkName } from '../../../check/marks.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { type Syncs, syncsOf } from '../../../check/syncs.ts';
import { type Held, perWrite, type Reply, type WriteJudge } from '../../../check/writes.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { configuredId } from '../../acme/configured-id.ts';
import { unansweredLink } from '../../acme/invariant/history.ts';
import { isCounted, keysFor, keysOf, Usage } from '../../acme/invariant/usage.ts';
import { renewalWindow } from '../../acme/model/documents.ts';
import { nameKeys } from '../../acme/model/names.ts';
import { linesIn } from '../../audit/lines.ts';
import { senderOf } from '../fleet.ts';
import {
  ADMITTED,
  type Applicant,
  applicantOf,
  DEACTIVATED,
  type Denial,
  denial,
  denialsOf,
  type Enrolled,
  issuerOf,
  mayHaveProfile,
  OBEYS_POLICY,
  WITHDRAWN,
  WITHIN_GRANTS,
} from '../model.ts';
import { Guesses, type Open, wrongRefusal } from './refusals.ts';

const TOGETHER = "a device's certificate commits with its account and its audit lines";
const SERVED = 'a device is refused only for a reason';
const ONE_ACCOUNT = 'each device and each subject has one account of its own';
const SYNCED = 'a node syncs with its reachable peers before it accepts a credential';
const CONTACT = "a person's account has the addresses of their latest certificate";

type Wrong = readonly [Invariant, string] | undefined;

/** What the judges of all processes share. */
interface Run extends Enrolled {
  readonly marks: Map<MarkName, number>;
}

export function enrollments(): Checker {
  const run: Run = { certificates: new Map(), accounts: new Map(), marks: new Map() };
  const hooks = perWrite((node, world, start) => {
    return judgeOf(world.nodes[node]!, world, syncsOf(start), run);
  });
  const marks = () => run.marks;
  return { name: 'enrollments', assumesHonestPeers: true, ...hooks, skipsIdleSteps: false, marks };
}

function judgeOf(node: NodeView, world: WorldView, syncs: Syncs, run: Run): WriteJudge {
  const requests = new Map<number, Open>();
  const guesses = new Guesses();
  const usage = new Usage();
  let { policy } = node;
  let nowMs = 0;
  let monoMs = 0;
  /** By serial number, the limit that had been reached when a certificate of this step was stored. */
  const exceeded = new Map<string, string>();
  /** The latest commit of this step. */
  let commit: EffectOf<'persist'> | undefined;
  const mark = (name: MarkName) => run.marks.set(name, (run.marks.get(name) ?? 0) + 1);
  const found = (wrong: Wrong) => wrong && nodeFinding(world, wrong[0], node.index, wrong[1]);
  const denialsIn = (held: Held, { command }: Pick<Open, 'command'>) =>
    denialsOf(command, { world, nowMs, policy, before: (kind, id) => held({ kind, id }) }, run);

  const wrongSuccess = (open: Open, reply: Reply): Wrong => {
    if (syncs.links.some(({ isDown }) => isDown))
      mark(`${senderOf(open.command)} was served while a peer was unreachable`);
    const denied = wrongDespite(denialsIn(reply.before, open), 'issues a certificate');
    return denied ?? wrongCertificate(open, reply, commit, run) ?? wrongExcess(open, reply);
  };

  /** A peer may have withdrawn the credential. The node waits for each one until it times out. */
  const wrongHaste = ({ arrived, arrivedMonoMs }: Open): Wrong => {
    if (monoMs - arrivedMonoMs >= world.options.barrierMs) return undefined;
    const link = unansweredLink(syncs, arrived, false, world);
    return link && [SYNCED, `asks the signer before ${link.peer} has answered a new sync request`];
  };

  const isDueRenewal = ({ command }: Open, held: Held): boolean => {
    const id = applicantOf(command, run)?.renewed?.serial ?? '';
    const record = held({ kind: 'certificate', id });
    return record !== undefined && renewalWindow(record, policy, nowMs).startMs <= nowMs;
  };

  const wrongExcess = (open: Open, { response, before }: Reply): Wrong => {
    const reached = exceeded.get(String(bodyOf(response)['serial']));
    if (reached === undefined) return undefined;
    if (!isDueRenewal(open, before))
      return [OBEYS_POLICY, `issues a certificate, although ${reached}`];
    mark('a due renewal exceeded a rate limit');
    return undefined;
  };

  const mayBeOverLimit = (open: Open, held: Held, now: Now): boolean => {
    if (isDueRenewal(open, held) && policy.rules?.disk !== 'full') return false;
    const { command } = open;
    const { id, names } = subjectsOf(command, run);
    const queued = [...requests.values()].flatMap((other) => {
      const { id: account, names: values } = subjectsOf(other.command, run);
      return keysFor(
        account,
        values.map((value) => ({ value })),
        other.command.client,
      );
    });
    const requester = { account: held({ kind: 'account', id }), client: command.client, names };
    return usage.mayBeFull(policy, requester, queued, now);
  };

  const wrongFailure = (open: Open, { response, after }: Reply, now: Now): Wrong => {
    const denials = denialsIn(after, open);
    for (const { invariant } of open.signer === 'signed' ? denials : []) {
      if (invariant === WITHDRAWN) mark("a device's credential was withdrawn during signing");
      if (invariant === DEACTIVATED) mark('a subject was deactivated during signing');
      if (open.policies.length > 1 && (invariant === OBEYS_POLICY || invariant === ADMITTED))
        mark('a reload shut out a request during signing');
    }
    if (!open.wasWithdrawn && open.signer === undefined && denials.some(isWithdrawal))
      mark('a withdrawal reached a node after the request that it refuses');
    const stray = commit?.records.find((record) => {
      const spec = record.kind === 'certificate' && readField(CERTIFICATE, record, 'made');
      return spec && spec.spkiHash === open.command.key.spkiHash && !run.certificates.has(spec.der);
    });
    if (stray) return [TOGETHER, `refuses, but stores the certificate ${stray.id}`];
    const issuers = issuersOf(open, applicantOf(open.command, run));
    const hasIssuer = issuers.every((each) => each && each.profile === issuers[0]?.profile);
    const reasons = hasIssuer ? denials : [...denials, denial('no issuer is offered')];
    const wrong =
      guesses.count(open.command, response, now.monoMs) ??
      wrongRefusal(open, response, reasons, () => mayBeOverLimit(open, after, now), syncs, world);
    return wrong === undefined ? undefined : [SERVED, wrong];
  };

  return {
    step: (step, held) => {
      const { input } = step;
      syncs.see(step);
      ({ wallMs: nowMs, monoMs } = step.now);
      exceeded.clear();
      commit = undefined;
      if (input.kind === 'configure') policy = input.policy;
      if (input.kind === 'command' && input.command.kind === 'enroll') {
        const { command, request } = input;
        const arrival = { arrived: syncs.now, arrivedMonoMs: monoMs };
        const wasWithdrawn = denialsIn(held, { command }).some(isWithdrawal);
        requests.set(request, { command, ...arrival, wasWithdrawn, policies: [policy] });
      }
      for (const open of requests.values()) {
        if (input.kind === 'configure') open.policies.push(policy);
        if (input.kind === 'issued' && input.csr === open.command.csr)
          open.signer = input.result.ok && open.signer !== 'refused' ? 'signed' : 'refused';
        guesses.seeOpen(open.command, world);
      }
    },
    write: ({ records }, held, { now }) => {
      for (const record of policy.rules ? records : []) {
        if (!isCounted(record, held)) continue;
        const id = readField(CERTIFICATE, record, 'made')?.account;
        const reached =
          id && usage.reachedLimit(policy, keysOf(record), held({ kind: 'account', id }), now);
        if (reached) exceeded.set(record.id, reached);
        usage.count(record, now);
      }
      return undefined;
    },
    effect: (effect, held) => {
      if (effect.kind === 'persist') commit = effect;
      if (effect.kind !== 'issue') return undefined;
      const open = [...requests.values()].find(({ command }) => command.csr === effect.request.csr);
      if (open === undefined) return undefined;
      world.judged();
      return found(wrongDespite(denialsIn(held, open), 'asks the signer') ?? wrongHaste(open));
    },
    reply: (reply, { now }) => {
      const open = requests.get(reply.input.request);
      if (open === undefined) return undefined;
      requests.delete(reply.input.request);
      world.judged();
      const isIssued = reply.response.status === 200;
      return found(isIssued ? wrongSuccess(open, reply) : wrongFailure(open, reply, now));
    },
  };
}

/** The account of a request, which is empty before its first certificate, and its names. */
function subjectsOf(command: Open['command'], enrolled: Enrolled) {
  const { identity = '', names = [] } = applicantOf(command, enrolled) ?? {};
  const values = names.map((name) => name.slice(name.indexOf(':') + 1));
  return { id: enrolled.accounts.get(identity) ?? '', names: values };
}

function isWithdrawal({ invariant }: Denial): boolean {
  return invariant === WITHDRAWN || invariant === DEACTIVATED;
}

function wrongDespite([first]: readonly Denial[], action: string): Wrong {
  return first && [first.invariant, `${action}, although ${first.reason}`];
}

/** Compares a new certificate with its request and with the earlier ones, and remembers it. */
function wrongCertificate(
  open: Open,
  reply: Reply,
  commit: EffectOf<'persist'> | undefined,
  enrolled: Enrolled,
): Wrong {
  const { serial, der } = bodyOf(reply.response);
  const record = commit?.records.find(({ id }) => id === serial);
  const spec = readField(CERTIFICATE, record, 'made');
  if (!commit || !record || !spec || spec.der !== der)
    return [TOGETHER, `returns ${serial} without storing it`];
  const applicant = applicantOf(open.command, enrolled)!;
  const { identity, names, key, workload } = applicant;
  const { accounts, certificates } = enrolled;
  const isOwn = accounts.has(identity)
    ? accounts.get(identity) === spec.account
    : ![...accounts.values()].includes(spec.account);
  if (!isOwn) return [ONE_ACCOUNT, `issues ${serial} to ${spec.account}, and not to ${identity}`];
  accounts.set(identity, spec.account);
  certificates.set(spec.der, { serial: record.id, spec, applicant });
  const issuer = { ca: configuredId(spec.ca), profile: spec.profile };
  const issuers = issuersOf(open, applicant).map((each) => difference('issuer', issuer, each));
  const { type } = open.command.credential;
  const [source, enrollment] = type === 'login' ? [type, type] : ['est', `est-${type}`];
  const terms =
    (issuers.includes(undefined) ? undefined : issuers[0]) ??
    difference('names', nameKeys(spec.identifiers), names) ??
    difference('key', spec.spkiHash, open.command.key.spkiHash) ??
    difference('order', spec.order.split('/')[0], source) ??
    difference('workload', registerMember(record, 'made', 'workload'), workload);
  if (terms) return [key ? WITHIN_GRANTS : ADMITTED, `issues ${serial}: ${terms}`];
  const policy = open.policies.at(-1)!;
  if (!mayHaveProfile(applicant, spec.profile, policy))
    return [OBEYS_POLICY, `issues ${serial}, although the policy rules out its profile`];
  // Otherwise it would not count against the limits of its address.
  const client = policy.rules?.clientOrdersPerHour === undefined ? undefined : open.command.client;
  const account = reply.before({ kind: 'account', id: spec.account })
    ? []
    : commit.records.filter(({ id }) => id === spec.account);
  const stray = [record, ...account].find(
    (each) => registerMember(each, 'made', 'client') !== client,
  );
  if (stray)
    return [OBEYS_POLICY, `stores the wrong client address in the ${stray.kind} ${stray.id}`];
  const unmarked = [record, ...account].find(
    (each) => registerMember(each, 'made', 'enrollment') !== enrollment,
  );
  if (unmarked)
    return [TOGETHER, `does not mark the ${unmarked.kind} ${unmarked.id} as ${enrollment}`];
  const missing = missingCompanion(record.id, spec, applicant, linesIn(commit), reply);
  if (missing !== undefined) return [TOGETHER, `stores ${serial} without ${missing}`];
  return wrongContact(spec.account, type === 'login' ? names : [], reply);
}

/** Only a new address may cause a write. `audited-actions` requires its audit line. */
function wrongContact(id: string, names: readonly string[], { before, after }: Reply): Wrong {
  const [old, stored] = [before, after].map((held) => held({ kind: 'account', id }));
  const contact = names
    .filter((name) => name.startsWith('email:'))
    .map((name) => `mailto:${name.slice(6)}`);
  const isKept =
    old && (contact.length === 0 || `${readField(ACCOUNT, old, 'contact')}` === `${contact}`);
  const wrong = isKept
    ? difference('contact', stored?.fields['contact'], old.fields['contact'])
    : difference('contact', readField(ACCOUNT, stored, 'contact'), contact);
  return wrong === undefined ? undefined : [CONTACT, `stores the account ${id}: ${wrong}`];
}

/** What the commit of a certificate lacks, if anything. */
function missingCompanion(
  serial: string,
  { account: id, order }: CertificateSpec,
  { key, workload }: Applicant,
  lines: readonly string[],
  { before, after }: Reply,
): string | undefined {
  const account = after({ kind: 'account', id });
  const isTheirs =
    account !== undefined &&
    registerMember(account, 'eab', 'kid') === key?.kid &&
    !difference('workload', registerMember(account, 'made', 'workload'), workload);
  if (!isTheirs) return `its account ${id}`;
  const wanted = [
    ['certificate issued', serial],
    workload
      ? ['names authorized by a token', serial, `"${workload['subject']}"`]
      : ['names authorized by a grant', order],
    ...(before(account) === undefined ? [['account created', id]] : []),
  ];
  const lacking = wanted.find((parts) => {
    return !lines.some((line) => parts.every((part) => line.includes(part)));
  });
  return lacking && `the audit line "${lacking[0]}"`;
}

/** Under each policy since the request arrived. As for an order, an early one fixes the terms. */
function issuersOf({ command, policies }: Open, applicant: Applicant | undefined) {
  return policies.map((policy) => applicant && issuerOf(command, applicant, policy));
}
