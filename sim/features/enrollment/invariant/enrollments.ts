// Checks every request of a device against the reference model (../model.ts): when the node asks its
// signer, when it stores the certificate, and when it refuses (refusals.ts).
// Other checkers cover the rest: the second disk (history, durability), the survival of audit lines
// (kept-audit-lines), 503s (reasons-for-503) and rate limits (rules).

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { ACCOUNT, CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import type { CertificateSpec } from '../../../../core/features/acme/records/records.ts';
import type { Effect, EffectOf } from '../../../../core/modules.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { difference } from '../../../check/difference.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import type { Invariant } from '../../../check/invariants.ts';
import type { MarkName } from '../../../check/marks.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { Syncs } from '../../../check/syncs.ts';
import { type Held, perWrite, type Reply, type WriteJudge } from '../../../check/writes.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { nameKeys } from '../../acme/model/names.ts';
import { linesIn } from '../../audit/lines.ts';
import { isUnknownCommand } from '../../results.ts';
import { keyWithId } from '../keys.ts';
import {
  configuredCa,
  denialsOf,
  type Enrolled,
  identityOf,
  issuerOf,
  type View,
  WITHDRAWN,
  WITHIN_GRANTS,
} from '../model.ts';
import type { Enroll } from '../requests.ts';
import { type Open, Refusals, SERVED } from './refusals.ts';

const TOGETHER = "a device's certificate commits with its account and its audit lines";

type Wrong = readonly [Invariant, string] | undefined;

export function enrollments(): Checker {
  const enrolled: Enrolled = { certificates: new Map(), accounts: new Map() };
  const marks = new Map<string, number>();
  const mark = (name: MarkName): void => void marks.set(name, (marks.get(name) ?? 0) + 1);
  const hooks = perWrite((node, world) => new Judge(world.nodes[node]!, world, enrolled, mark));
  // `Syncs` counts idle steps too.
  return {
    name: 'enrollments',
    assumesHonestPeers: true,
    ...hooks,
    skipsIdleSteps: false,
    marks: () => marks,
  };
}

/** Follows one process. */
class Judge implements WriteJudge {
  readonly #node: NodeView;
  readonly #world: WorldView;
  readonly #enrolled: Enrolled;
  readonly #mark: (name: MarkName) => void;
  readonly #open = new Map<number, Open>();
  readonly #syncs = new Syncs();
  readonly #refusals: Refusals;
  #policy: NodeView['policy'];
  #nowMs = 0;
  /** The commit since the last response of this step. */
  #commit: EffectOf<'persist'> | undefined;

  constructor(
    node: NodeView,
    world: WorldView,
    enrolled: Enrolled,
    mark: (name: MarkName) => void,
  ) {
    this.#node = node;
    this.#world = world;
    this.#enrolled = enrolled;
    this.#mark = mark;
    this.#policy = node.policy;
    this.#refusals = new Refusals(world, this.#syncs);
  }

  step(step: Observed<'step'>): void {
    const { input } = step;
    this.#syncs.see(step);
    this.#nowMs = step.now.wallMs;
    this.#commit = undefined;
    if (input.kind === 'configure') this.#policy = input.policy;
    if (input.kind === 'command' && input.command.kind === 'enroll') {
      const { command, request } = input;
      if (isUnknownCommand(this.#node, command)) return;
      this.#open.set(request, { command, arrived: this.#syncs.now, policies: [this.#policy] });
    }
    for (const open of this.#open.values()) {
      if (input.kind === 'configure') open.policies.push(input.policy);
      if (input.kind === 'issued' && input.csr === open.command.csr)
        open.signer = input.result.ok && open.signer !== 'refused' ? 'signed' : 'refused';
      this.#refusals.noteOpen(open.command);
    }
  }

  effect(effect: Effect, held: Held): Finding | undefined {
    if (effect.kind === 'persist') this.#commit = effect;
    if (effect.kind !== 'issue') return undefined;
    const { request, caa } = effect;
    const open = [...this.#open.values()].find(({ command }) => command.csr === request.csr);
    if (open === undefined) return undefined;
    this.#world.judged();
    const [denial] = denialsOf(open.command, this.#view(held), this.#enrolled);
    if (denial)
      return this.#found([denial.invariant, `asks the signer, although ${denial.reason}`]);
    const isChecked = caa.length === request.identifiers.length;
    return isChecked ? undefined : this.#found([WITHIN_GRANTS, 'signs without checking CAA']);
  }

  reply(reply: Reply, { now }: Observed<'step'>): Finding | undefined {
    const { input, response, after } = reply;
    const open = this.#open.get(input.request);
    if (open === undefined) return undefined;
    this.#open.delete(input.request);
    this.#world.judged();
    if (response.status === 200) return this.#found(this.#wrongSuccess(open, reply));
    const denials = denialsOf(open.command, this.#view(after), this.#enrolled);
    if (open.signer === 'signed' && denials.some(({ invariant }) => invariant === WITHDRAWN))
      this.#mark("a device's credential was withdrawn during signing");
    const stray = this.#commit?.records.find((record) => isStray(record, open, this.#enrolled));
    if (stray) return this.#found([TOGETHER, `refuses, but stores the certificate ${stray.id}`]);
    const hasIssuer = issuersOf(open, this.#enrolled).every(Boolean);
    const wrong = this.#refusals.wrong(open, response, { denials, hasIssuer, monoMs: now.monoMs });
    return this.#found(wrong === undefined ? undefined : [SERVED, wrong]);
  }

  #wrongSuccess(open: Open, reply: Reply): Wrong {
    const { serial, der } = bodyOf(reply.response);
    const record = this.#commit?.records.find(({ id }) => id === serial);
    const spec = readField(CERTIFICATE, record, 'made');
    if (!record || !spec || spec.der !== der)
      return [TOGETHER, `returns ${serial} without storing it`];
    if (this.#syncs.links.some(({ isDown }) => isDown))
      this.#mark('a device was served while a peer was unreachable');
    const [denial] = denialsOf(open.command, this.#view(reply.before), this.#enrolled);
    if (denial) return [denial.invariant, `issues ${serial}, although ${denial.reason}`];
    const terms = wrongTerms(open, record.id, spec, this.#enrolled);
    if (terms) return [WITHIN_GRANTS, `issues ${serial}: ${terms}`];
    const missing = missingCompanion(record.id, spec, this.#commit!, reply);
    return missing === undefined ? undefined : [TOGETHER, `stores ${serial} without ${missing}`];
  }

  #view(held: Held): View {
    return { world: this.#world, nowMs: this.#nowMs, before: (kind, id) => held({ kind, id }) };
  }

  #found(wrong: Wrong): Finding | undefined {
    return wrong && nodeFinding(this.#world, wrong[0], this.#node.index, wrong[1]);
  }
}

/** Compares a new certificate with its request and its predecessor, and remembers it. */
function wrongTerms(open: Open, serial: string, spec: CertificateSpec, enrolled: Enrolled) {
  const { command } = open;
  const { key, old } = descentOf(command, enrolled)!;
  const { accounts, certificates } = enrolled;
  const identity = identityOf(command, key);
  const account = old?.account ?? accounts.get(identity);
  if (account === undefined && [...accounts.values()].includes(spec.account))
    return `the account ${spec.account} belongs to another device`;
  if (old === undefined) accounts.set(identity, spec.account);
  certificates.set(spec.der, { serial, spec, key });
  const ca = configuredCa(spec);
  const isOffered = issuersOf(open, enrolled).some((issuer) => {
    return issuer?.ca === ca && issuer.profile === spec.profile;
  });
  if (!isOffered) return `it must not have the CA ${ca} and the profile ${spec.profile}`;
  return (
    difference('names', nameKeys(spec.identifiers), nameKeys(command.identifiers)) ??
    difference('key', spec.spkiHash, command.key.spkiHash) ??
    difference('account', spec.account, account ?? spec.account)
  );
}

/** What the commit of a certificate lacks, if anything. */
function missingCompanion(
  serial: string,
  { account: id, order }: CertificateSpec,
  commit: EffectOf<'persist'>,
  { before, after }: Reply,
): string | undefined {
  const account = { kind: 'account', id };
  if (readField(ACCOUNT, after(account), 'eab') === undefined) return `its account ${id}`;
  const lines = linesIn(commit);
  const wanted = [
    ['certificate issued', serial],
    ['names authorized by a grant', order],
    ...(before(account) === undefined ? [['account created', id]] : []),
  ];
  const lacking = wanted.find((parts) => {
    return !lines.some((line) => parts.every((part) => line.includes(part)));
  });
  return lacking && `the audit line "${lacking[0]}"`;
}

/** Under each policy since the request arrived. As for an order, an early one fixes the terms. */
function issuersOf({ command, policies }: Open, enrolled: Enrolled) {
  const descent = descentOf(command, enrolled);
  return policies.map((policy) => descent && issuerOf(command, descent.key, descent.old, policy));
}

function descentOf({ credential }: Enroll, { certificates }: Enrolled) {
  if (credential.type === 'password') return { key: keyWithId(credential.kid)!, old: undefined };
  const old = credential.type === 'certificate' ? certificates.get(credential.der) : undefined;
  return old && { key: old.key, old: old.spec };
}

/** Whether this is a certificate for the request's key that no response has carried. */
function isStray(record: StoredRecord, { command }: Open, { certificates }: Enrolled): boolean {
  const spec = record.kind === 'certificate' ? readField(CERTIFICATE, record, 'made') : undefined;
  return spec?.spkiHash === command.key.spkiHash && !certificates.has(spec.der);
}
