// Verifies the node's own certificates with what it serves, and reports those that fail.
// Invariant: a sample is verified again each hour and after each change of the CAs or the config.
// In between, an idle node makes no query.

import type { Policy } from '../../../core/features/acme/policy.ts';
import { CERTIFICATE } from '../../../core/features/acme/records/kinds.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { isLoopbackHost } from '../../../io/own-addresses.ts';
import { formatDate } from '../../../io/printable.ts';
import type { Reader } from '../../../io/store/reader.ts';
import {
  type Check,
  type CheckContext,
  check,
  type Finding,
  listDetails,
} from '../../health/check.ts';
import type { OperatorSide, RequestHandler } from '../../node/engine.ts';
import { caAddresses } from '../ca/addresses.ts';
import { findAuthority } from '../ca/issuers.ts';
import { caOption, signingOptions } from '../ca/next-steps.ts';
import { isRetired } from '../ca/settings/profiles.ts';
import { certificateLine } from '../certificates/checks/certificates.ts';
import { findCertificates } from '../certificates/queries/certificates.ts';
import { crlWarnings, ocspWarnings } from '../revocation/settings.ts';
import { findSamples } from './groups.ts';
import { servedOffer } from './offer.ts';
import { findProblem, type Problem, warningTimeMs } from './problems.ts';
import { type Verdict, verify } from './verify.ts';

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly answer: RequestHandler;
  }
}

/** What the runs since the last change have established. */
interface Round {
  /** The database connection, which a restart replaces. */
  readonly records: OperatorSide['records'];
  readonly policy: Policy;
  readonly startedMs: number;
  dueMs: number;
  /** Those that passed, by group and status. */
  readonly verdicts: Map<string, Verdict>;
  /** The count of changes to certificates when the last complete run began. */
  changes?: number;
}

const HOUR_MS = 3_600_000;
/** A failure can end with time alone, when its certificates expire. */
const RECHECK_MS = 300_000;
const MAX_LISTED = 5;

const OUTCOMES = {
  rejected: { code: 'certificates-rejected', effect: 'Clients reject' },
  unlisted: { code: 'revocations-unlisted', effect: 'The CRL does not list' },
  unpublished: { code: 'revocations-unpublished', effect: 'Clients find no CRL for' },
  'broken-url': { code: 'certificate-url-broken', effect: 'Some clients reject' },
  expiring: { code: 'chain-expiring', effect: 'Clients will soon reject' },
} as const;

type Code = (typeof OUTCOMES)[Problem['outcome']]['code'];

function servedCheck(): Check {
  let round: Round | undefined;
  return check<Code>({
    finds: {
      'certificates-rejected': {
        severity: 'error',
        scope: 'node',
        canBeTransient: true,
        doc:
          'Clients would reject valid certificates, because those ' +
          '[do not verify](../reference/revocation.md#what-a-node-verifies) with the chains and ' +
          'CRLs that this node serves. Undo the change to the CA or the settings that caused ' +
          'this, or renew each certificate. If a host is retired, revoke all its certificates.',
      },
      'revocations-unlisted': {
        severity: 'error',
        scope: 'node',
        doc:
          "A CRL is missing revoked certificates that it should list. Check that the CA's key " +
          "can sign. If you changed the CA's `id` in the config file, change it back.",
      },
      'revocations-unpublished': {
        severity: 'warning',
        scope: 'node',
        canBeTransient: true,
        doc:
          'Some revoked certificates point to a CRL that this node no longer serves, because ' +
          'their CA was removed or its URL has changed. Put the CA or the URL back until those ' +
          'certificates have expired.',
      },
      'certificate-url-broken': {
        severity: 'warning',
        scope: 'node',
        canBeTransient: true,
        doc:
          'An OCSP or issuer URL in valid certificates points to this node, but does not work. ' +
          'Clients that require OCSP, or that download the issuer, reject them. Serve that URL ' +
          'again, or correct the settings, restart, and renew the certificates.',
      },
      'chain-expiring': {
        severity: 'warning',
        scope: 'cluster',
        doc:
          "A CA certificate or a root's CRL expires within 30 days, and clients will then reject " +
          'certificates that are still valid. Replace that CA certificate or CRL.',
      },
    },
    isCostly: true,
    needs: 'ready',
    run: async (context, previous) => {
      const { node, reader, caWatch, nowMs } = context;
      if (reader === undefined) return [];
      // A certificate may have arrived together with the key that signed it.
      await caWatch.refresh();
      round = currentRound(round, node, context.policy(), nowMs);
      const changes = node.changeCount(CERTIFICATE.name);
      if (round.changes === changes) return previous as readonly Finding<Code>[];
      const findings = await verifyGroups(context, reader, round);
      round.changes = changes;
      return findings;
    },
  });
}

const URL_SETTINGS = [
  { code: 'crl-url-unserved', effect: 'Clients may find no CRL', warnings: crlWarnings },
  { code: 'ocsp-url-unserved', effect: 'OCSP requests may fail', warnings: ocspWarnings },
] as const;

const unservedUrl = check({
  finds: {
    // Only advice, because the node cannot tell whether a proxy serves the URL.
    'crl-url-unserved': {
      severity: 'advice',
      scope: 'node',
      doc: 'This node does not serve the port or path in `crl_url`, so clients may find no CRL. Correct the URL, unless a proxy serves it.',
    },
    'ocsp-url-unserved': {
      severity: 'advice',
      scope: 'node',
      doc: 'This node does not serve the port or path in `ocsp_url`, so clients may get no OCSP response. Correct the URL, unless a proxy serves it.',
    },
  },
  run: ({ config }) =>
    URL_SETTINGS.flatMap(({ code, effect, warnings }) =>
      warnings(config).map(({ message, fix }) => {
        return { code, subject: message, message: `${effect}: ${message}`, fix };
      }),
    ),
});

const crlUrl = check({
  finds: {
    'no-crl-url': {
      severity: 'advice',
      scope: 'node',
      doc: 'New certificates do not say where their [CRL](../guide/revocation.md#crls) is.',
    },
  },
  run: ({ config }) => {
    if (isLoopbackHost(new URL(config.baseUrl).hostname)) return [];
    return config.ca
      .filter((ca) => !isRetired(config, ca) && caAddresses(config, ca).crlUrl === undefined)
      .map(({ id }) => ({
        code: 'no-crl-url',
        subject: id,
        ca: id,
        message: `Certificates from CA "${id}" have no CRL URL, so clients cannot find their revocations`,
        fix: 'set ca_listen_addr, or crl_url if a proxy serves the CRL, and restart',
      }));
  },
});

export function verificationChecks(): readonly Check[] {
  return [servedCheck(), unservedUrl, crlUrl];
}

function currentRound(
  last: Round | undefined,
  { records }: OperatorSide,
  policy: Policy,
  nowMs: number,
): Round {
  const isSame = last?.records === records && last.policy === policy;
  if (isSame && last.startedMs <= nowMs && nowMs < last.dueMs) return last;
  return { records, policy, startedMs: nowMs, dueMs: nowMs + HOUR_MS, verdicts: new Map() };
}

async function verifyGroups(
  context: CheckContext,
  reader: Reader,
  round: Round,
): Promise<readonly Finding<Code>[]> {
  const { config, answer, nowMs } = context;
  const { policy, verdicts } = round;
  const samples = await findSamples(reader, nowMs);
  const offer = servedOffer(config, policy.cas, samples, answer);
  const findings: Finding<Code>[] = [];
  for (const sample of samples) {
    const { group, isRevoked, certificate } = sample;
    const key = `${group} ${isRevoked}`;
    const verdict = verdicts.get(key) ?? (await verify(certificate, isRevoked, offer, nowMs));
    if (verdict.outcome === 'ok') verdicts.set(key, verdict);
    const problem = await findProblem(reader, sample, verdict, policy.issuers ?? [], nowMs);
    if (problem !== undefined) findings.push(await findingOf(problem, reader, context));
    round.dueMs = Math.min(round.dueMs, changeTimeMs(verdict, nowMs));
    if (problem !== undefined) round.dueMs = Math.min(round.dueMs, nowMs + RECHECK_MS);
  }
  return findings;
}

/** When time alone next changes what a verdict means. */
function changeTimeMs(verdict: Verdict, nowMs: number): number {
  const expiries = verdict.outcome === 'ok' ? verdict.expiries : [];
  const times = expiries.flatMap((expiry) => [warningTimeMs(expiry), expiry.untilMs]);
  return Math.min(...times.filter((ms) => ms > nowMs));
}

async function findingOf(
  problem: Problem,
  reader: Reader,
  context: CheckContext,
): Promise<Finding<Code>> {
  const { nowMs } = context;
  const { outcome, sample, search, total, affected, reason, fix } = problem;
  const { code, effect } = OUTCOMES[outcome];
  const { items } = await findCertificates(reader, { ...search, limit: MAX_LISTED }, nowMs);
  const { state, notRenewed, endsAfterMs } = search;
  const endsAfter = endsAfterMs === undefined ? undefined : formatDate(endsAfterMs);
  const options = [notRenewed && '--not-renewed', endsAfter && `--expires-after ${endsAfter}`];
  const query = [notRenewed && 'notRenewed=true', endsAfter && `endsAfter=${endsAfter}`];
  return {
    code,
    subject: sample.group,
    ca: sample.ca,
    message: `${effect} ${affected}: ${reason}`,
    fix: [fix, ...replacementSteps(problem, context), 'List the certificates'].join('. '),
    ...listDetails(items, MAX_LISTED, certificateLine, total),
    command: [`akamu cert list --group ${sample.group} --state ${state}`, ...options]
      .filter(Boolean)
      .join(' '),
    page: [`/certificates?group=${sample.group}&state=${state}`, ...query]
      .filter(Boolean)
      .join('&'),
  };
}

function replacementSteps(
  { replaces, sample }: Problem,
  { config, authorities }: CheckContext,
): readonly string[] {
  if (replaces === undefined) return [];
  const issuer = findAuthority(authorities, sample.ca);
  return config.ca.flatMap((settings) => {
    const ca = authorities.get(settings.id);
    if (ca === undefined || !withSuccessors(ca).some((key) => key === issuer)) return [];
    const options = signingOptions(settings, ca);
    // A renewal under another root keeps the URLs of the old certificate.
    const sign =
      replaces === 'root CRL'
        ? `If you have the root key, run: akamu ca root-list${options}`
        : `If Akamu created the root, run: akamu ca renew${options}`;
    return [
      sign,
      `Otherwise get one from the parent CA, and run: akamu ca import FILE${caOption(settings)}`,
    ];
  });
}
