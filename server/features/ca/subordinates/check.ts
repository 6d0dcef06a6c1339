// The check for subordinate CAs that are about to expire.
// Invariant: the finding ends when the CA is replaced or revoked, and a month after it has expired.

import { DAY_MS } from '../../../../core/lib/time.ts';
import { formatDate, shellWord } from '../../../../io/printable.ts';
import type { OpenedCa } from '../../../ca/ca.ts';
import type { SubordinateCa } from '../../../ca/history/subordinates.ts';
import { check, type Finding } from '../../../health/check.ts';
import { MAX_WARNING_DAYS, reminderDays } from '../checks.ts';
import { caOption, signingOptions } from '../next-steps.ts';
import { type CaConfig, defaultFirst } from '../settings/cas.ts';
import { isWatched, limitsOf, namesakesOf } from './succession.ts';

export const SUBORDINATE_CHECK = check({
  finds: {
    'subordinate-ca-expiring': {
      severity: 'warning',
      scope: 'cluster',
      doc: 'A subordinate CA expires within 180 days or a third of its lifetime, whichever is shorter. [Renew it](subordinate-cas.md#renew-it), or revoke it.',
    },
  },
  run: ({ config, authorities, nowMs }) => {
    const findings = defaultFirst(config.ca).flatMap((settings) => {
      const ca = authorities.get(settings.id);
      if (ca?.history === undefined) return [];
      const all = ca.history.subordinates;
      return all.flatMap((each, index) => {
        return isDue(each, nowMs)
          ? [findingFor(each, all.slice(index + 1), settings, ca, nowMs)]
          : [];
      });
    });
    // Several CAs may share a root.
    return findings.filter((each) => each === findings.find((one) => one.subject === each.subject));
  },
});

function isDue(subordinate: SubordinateCa, nowMs: number): boolean {
  const { notBeforeMs, notAfterMs } = subordinate.certificate;
  const warningMs = Math.min((notAfterMs - notBeforeMs) / 3, MAX_WARNING_DAYS * DAY_MS);
  return isWatched(subordinate, nowMs) && notAfterMs - nowMs < warningMs;
}

function findingFor(
  { record, certificate, state }: SubordinateCa,
  later: readonly SubordinateCa[],
  settings: CaConfig,
  ca: OpenedCa,
  nowMs: number,
): Finding<'subordinate-ca-expiring'> {
  const { serial, subject, notAfterMs } = record;
  const { pathLength, nameConstraints, allowsAnyUri } = limitsOf(certificate);
  const { id } = settings;
  const options = signingOptions(settings, ca);
  const depth = pathLength ? ` --path-length ${pathLength}` : '';
  const names = shellWord(nameConstraints.join(',') || 'none');
  const uris = allowsAnyUri && nameConstraints.length > 0 ? ' --any-uri' : '';
  const [namesake, other] = namesakesOf(later, record, nowMs);
  const successor = other === undefined ? namesake?.record.serial : 'SERIAL';
  const mark = `If a later CA with this subject has replaced it: akamu ca mark-replaced ${serial}${caOption(settings)} --by ${successor}`;
  return {
    code: 'subordinate-ca-expiring',
    subject: serial,
    ca: id,
    page: `/cas/${id}`,
    alertId: `subordinate-ca/${serial}/${reminderDays(notAfterMs, nowMs)}`,
    message: `The subordinate CA ${serial} ${state(nowMs) === 'expired' ? 'expired' : 'expires'} on ${formatDate(notAfterMs)}`,
    details: [
      subject,
      ...(successor === undefined ? [] : [mark]),
      `If it is no longer used: akamu ca root-list${options} --revoke ${serial} --reason superseded`,
    ],
    fix: 'sign a new CSR from that CA',
    command: `akamu ca sign CSR${options} --replaces ${serial}${depth} --name-constraints ${names}${uris}`,
  };
}
