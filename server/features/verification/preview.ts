// Predicts which stored certificates a change would break or keep from renewing, for plans,
// `config check` and `reload`.
// Invariant: nothing here blocks a deliberate change.

import { errorMessage } from '../../../core/lib/errors.ts';
import type { Explanation } from '../../../core/lib/explanation.ts';
import type { Reader } from '../../../io/store/reader.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import type { Config } from '../../config/config.ts';
import type { FileWarning } from '../../config/file-settings.ts';
import type { Path } from '../../config/locate.ts';
import { caPolicies } from '../acme/policy.ts';
import { type Authorities, issuerStandings } from '../ca/issuers.ts';
import { peek } from '../ca/stored.ts';
import { findSamples, type Sample } from './groups.ts';
import { type Change, lostRenewals } from './lost-renewals.ts';
import { plannedOffer } from './offer.ts';
import { findProblem, type Problem } from './problems.ts';
import { type Verdict, verify } from './verify.ts';

export interface Breakage extends FileWarning {
  /** The ID of the CA that issued the certificates; absent if the check itself failed. */
  readonly ca?: string;
  /** The settings that are the likely cause, besides that CA's. */
  readonly paths?: readonly Path[];
}

/** No node has created this database's tables yet, or only one of an early release. */
const NO_INDEX = /search_terms/;

/** Never rejects. */
export function previewBreakage(
  reader: Reader,
  change: Change,
  nowMs: number,
): Promise<readonly Breakage[]> {
  return newProblems(reader, change, nowMs).then(async (found) => {
    const lost = await lostRenewals(reader, change, nowMs).catch(uncheckable);
    return [...found.map(describe), ...lost];
  }, uncheckable);
}

/** The same from this host's database, which needs no running server. */
export async function peekBreakage(change: Change, nowMs: number): Promise<readonly Breakage[]> {
  const read = (reader: Reader) => previewBreakage(reader, change, nowMs);
  return (await peek(change.config.database, read).catch(uncheckable)) ?? [];
}

/** For a command that saves a CA's new chain to a file. */
export async function previewCaFiles(
  config: Config,
  before: OpenedCa,
  after: OpenedCa,
): Promise<readonly Explanation[]> {
  const only = (ca: OpenedCa): Authorities => new Map([[ca.id, ca]]);
  const change = { config, before: only(before), after: only(after) };
  return (await peekBreakage(change, Date.now())).map(explainBreakage);
}

export function uncheckable(error: unknown): readonly Breakage[] {
  if (NO_INDEX.test(errorMessage(error))) return [];
  const message = `cannot check the existing certificates: ${errorMessage(error)}`;
  return [{ message, fix: 'run akamu status after the change' }];
}

export function explainBreakage({ message, fix }: Breakage): Explanation {
  return { problem: message, fix };
}

async function newProblems(
  reader: Reader,
  { config, before, after }: Change,
  nowMs: number,
): Promise<readonly Problem[]> {
  const samples = await findSamples(reader, nowMs);
  const judgeWith = (authorities: Authorities) => {
    const offer = plannedOffer(config, caPolicies(config, authorities, nowMs), samples);
    return ({ certificate, isRevoked }: Sample) => verify(certificate, isRevoked, offer, nowMs);
  };
  const judgeBefore = before && judgeWith(before);
  const judgeAfter = judgeWith(after);
  const problems: Problem[] = [];
  for (const sample of samples) {
    const verdict = await judgeAfter(sample);
    if (harmOf(verdict) === 0) continue;
    if (judgeBefore && harmOf(await judgeBefore(sample)) >= harmOf(verdict)) continue;
    // An expiry is not the change's doing.
    const effect = verdict.outcome === 'ok' ? { ...verdict, expiries: [] } : verdict;
    const problem = await findProblem(reader, sample, effect, issuerStandings(after), nowMs);
    if (problem !== undefined) problems.push(problem);
  }
  return problems;
}

/** Ranks verdicts from 0, which is harmless. */
function harmOf(verdict: Verdict): number {
  if (verdict.outcome !== 'ok') return 2;
  return verdict.brokenUrl ? 1 : 0;
}

function describe({ outcome, sample, affected, reason, fix }: Problem): Breakage {
  const clients = outcome === 'broken-url' ? 'some clients' : 'clients';
  const effect = sample.isRevoked ? 'no CRL would list' : `${clients} would reject`;
  return { ca: sample.ca, message: `${effect} ${affected}: ${reason}`, fix };
}
