// Checks manual issuance against docs/guide/manual-issuance.md: an operator gets a certificate exactly when
// the policy in force at that moment allows it, with the requested names and key and after a CAA
// check, and no manual certificate is stored that was not handed to an operator.
// A renewal keeps its profile, and is denied if the node knows that the old certificate is revoked.
// Other checkers cover its audit line, its second disk, the issuance log and CRLs.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Policy } from '../../../../core/features/acme/policy.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec, MANUAL } from '../../../../core/features/acme/records/records.ts';
import type { Profile } from '../../../../core/features/ca/profile.ts';
import { LOG_CA } from '../../../../core/features/issuance-log/contract.ts';
import { type Identifier, identifierKey } from '../../../../core/lib/names/identifier.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import type { Command, Effect } from '../../../../core/modules.ts';
import { type Checker, type Observed, perProcess } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { readField } from '../../../check/read-field.ts';
import { bodyOf } from '../../../check/response-body.ts';
import { type Overlay, overlayOn } from '../../../check/writes.ts';
import type { WorldView } from '../../../world/world.ts';
import { isInvalidCommand } from '../../results.ts';
import { hasIdentityPatterns, hasPattern, hostnameIn, isIdentity } from '../model/identities.ts';
import { mayOrder } from '../model/rules.ts';
import { KEYED } from '../profiles.ts';

const INVARIANT = 'manual issuance follows the policy';
/** An account without an EAB key. */
const ACCOUNT = { kind: 'account', id: MANUAL, fields: {} } as StoredRecord;

type ManualCommand = Extract<Command, { kind: 'issue-manually' | 'preview-manually' }>;

interface Open {
  readonly command: ManualCommand;
  /** The policies in force since it arrived. As for an order, an early one fixes the terms. */
  readonly policies: Policy[];
  /** The signer or a CAA check has refused a certificate since it arrived. */
  wasRefused?: true;
}

/** One process. */
interface AtNode extends Overlay {
  policy: Policy;
  readonly open: Map<number, Open>;
  readonly reported: Set<string>;
}

export function manualIssuance(): Checker {
  /** The serial numbers of the manual certificates that any node has written. */
  const known = new Set<string>();
  return {
    name: 'manual-issuance',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    ...perProcess(
      ({ node, disk }, world): AtNode => {
        const reports = disk.select({ kind: 'compromised-key', limit: Infinity });
        const reported = new Set(reports.map(({ id }) => id));
        return { policy: world.nodes[node]!.policy, open: new Map(), reported, ...overlayOn(disk) };
      },
      (at, step, world) => {
        const wrong = follow(at, known, step, world);
        return wrong ? nodeFinding(world, INVARIANT, step.node, wrong) : undefined;
      },
    ),
  };
}

function follow(
  at: AtNode,
  known: Set<string>,
  { input, effects }: Observed<'step'>,
  world: WorldView,
) {
  if (input.kind === 'configure') {
    at.policy = input.policy;
    for (const { policies } of at.open.values()) policies.push(input.policy);
  }
  if (input.kind === 'issued' && !input.result.ok) {
    for (const open of at.open.values()) open.wasRefused = true;
  }
  if (
    input.kind === 'command' &&
    !isInvalidCommand(input.command) &&
    (input.command.kind === 'issue-manually' || input.command.kind === 'preview-manually')
  ) {
    at.open.set(input.request, { command: input.command, policies: [at.policy] });
  }
  let fresh: StoredRecord | undefined;
  for (const effect of effects) {
    if (effect.kind === 'issue' && lacksCaa(effect)) return 'signs without checking CAA';
    for (const record of effect.kind === 'persist' ? effect.records : []) {
      if (record.kind === 'certificate') at.store({ records: [record], forget: [] });
      if (record.kind === 'compromised-key') at.reported.add(record.id);
      if (!isManual(record) || known.has(record.id)) continue;
      known.add(record.id);
      fresh = record;
    }
    const open = effect.kind === 'respond' ? at.open.get(effect.request) : undefined;
    if (effect.kind !== 'respond' || open === undefined) continue;
    at.open.delete(effect.request);
    world.judged();
    const wrong = wrongAnswer(at, open, effect.response, fresh);
    if (wrong !== undefined) return wrong;
    fresh = undefined;
  }
  return fresh && `stores the certificate ${fresh.id}, which no operator gets`;
}

function wrongAnswer(
  at: AtNode,
  { command: sent, policies, wasRefused }: Open,
  response: WebResponse,
  stored: StoredRecord | undefined,
): string | undefined {
  const { serial, code, error } = bodyOf(response);
  const old =
    sent.renews === undefined ? undefined : at.held({ kind: 'certificate', id: sent.renews });
  const command = {
    ...sent,
    profile: sent.profile ?? readField(CERTIFICATE, old, 'made')?.profile,
  };
  const denial = denialOf(at, command, old);
  const hadTerms = policies.map((policy) => hasTerms(policy, command));
  if (response.status !== 200) {
    if (stored !== undefined) return `answers ${code}, but stores the certificate ${stored.id}`;
    // reasons-for-503.ts judges a 503, and model/results.ts a renewal of a missing certificate.
    if (response.status === 503 || code === 'not_found') return undefined;
    const isJustified = denial !== undefined || hadTerms.includes(false) || wasRefused;
    return code === 'issuance_denied' && isJustified ? undefined : `refuses with "${error}"`;
  }
  if (command.kind === 'preview-manually') {
    const isAllowed = denial === undefined && hadTerms.includes(true);
    if (stored !== undefined) return `stores the certificate ${stored.id} for a preview`;
    return isAllowed ? undefined : 'previews a certificate that the policy denies';
  }
  if (stored === undefined || stored.id !== serial) return `hands out ${serial} without storing it`;
  if (denial !== undefined) return `issues ${serial}, although ${denial}`;
  if (!hadTerms.includes(true)) return `issues ${serial} on terms that were never offered`;
  const { identifiers, spkiHash, profile, notBeforeMs, notAfterMs } = certificateSpec(stored);
  const [got, requested] = [identifiers, command.identifiers].map((names) => {
    return names.map(identifierKey).sort().join();
  });
  const matchesRequest =
    got === requested &&
    spkiHash === command.key.spkiHash &&
    profile === command.profile &&
    notAfterMs - notBeforeMs <= (command.days ?? Infinity) * DAY_MS;
  return matchesRequest
    ? undefined
    : `issues ${serial} for ${got}, which is not what was requested`;
}

/** Why the request must be denied now; undefined if it must not. */
function denialOf(
  { policy, reported }: AtNode,
  { identifiers, key, profile: name }: ManualCommand,
  old: StoredRecord | undefined,
): string | undefined {
  if (old?.fields['status'] === 'revoked') return `it renews ${old.id}, which is revoked`;
  const profile = policy.profiles?.get(name ?? '');
  const unmatched = identifiers.find((one) => lacksPattern(profile, one));
  if (unmatched !== undefined) return `no pattern allows ${identifierKey(unmatched)}`;
  const closed = identifiers
    .map((one) => hostnameIn(one, profile) ?? one)
    .find((one) => !mayOrder({ policy, get: () => ACCOUNT }, MANUAL, one));
  if (closed !== undefined) return `the name policy denies ${closed.value}`;
  if (reported.has(key.spkiHash)) return 'its key was reported as compromised';
  if (name === undefined) return undefined;
  const isUnhealthy =
    profile === undefined ||
    profile.allowedBindings.length > 0 ||
    profile.terms.keyTypes?.includes(key.keyType) === false ||
    (name === KEYED && identifiers.some(({ type }) => type !== 'dns'));
  return isUnhealthy ? `the profile ${name} does not allow it` : undefined;
}

/** In a profile that limits hostnames, a common name that passes for one must match as one too. */
function lacksPattern(profile: Profile | undefined, name: Identifier): boolean {
  if (!hasIdentityPatterns(profile)) return isIdentity(name);
  const limitsHosts = profile.allowedIdentifiers.some((pattern) => pattern.startsWith('dns:'));
  const host = limitsHosts ? hostnameIn(name, profile) : undefined;
  return !hasPattern(profile, name) || (host !== undefined && !hasPattern(profile, host));
}

/** Whether the validity is allowed, and the certificate is not a Merkle Tree certificate. */
function hasTerms({ profiles, cas }: Policy, { profile, days = 0 }: ManualCommand): boolean {
  const terms = profiles?.get(profile ?? '')?.terms;
  return terms?.ca !== LOG_CA && days * DAY_MS <= (terms ?? cas[0]).validityMs;
}

/** Every simulated CA has a CAA identity. */
function lacksCaa({ request, caa }: Extract<Effect, { kind: 'issue' }>): boolean {
  const hosts = request.identifiers.filter((name) => {
    return name.type === 'dns' || name.type === 'email' || hostnameIn(name) !== undefined;
  });
  return request.isManual === true && caa.length !== hosts.length;
}

function isManual(record: StoredRecord): boolean {
  const isIssued = record.kind === 'certificate' && record.fields['made'] !== undefined;
  return isIssued && certificateSpec(record).account === MANUAL;
}
