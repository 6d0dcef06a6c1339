// The checks of a node's CAs: expiry, revocation, unfinished changes, and a root key on the host.
// Invariant: only the key that issues now is judged, and a retired CA needs no renewal.

import { readdir } from 'node:fs/promises';
import { basename, join, parse } from 'node:path';
import { unlistedSerials } from '../../../core/features/ca/hierarchy.ts';
import { activeIssuer, withSuccessors } from '../../../core/features/ca/rollover.ts';
import type { NextStep } from '../../../core/lib/explanation.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { formatDate, truncateList } from '../../../io/printable.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import { type Check, check, type Finding } from '../../health/check.ts';
import { caOption, hasRootKey, revocationStep, signingOptions } from './next-steps.ts';
import type { CaConfig } from './settings/cas.ts';
import { isInUse } from './start-warnings.ts';
import type { CaWatch } from './watch.ts';

interface Expiry {
  readonly role: 'intermediate' | 'parent' | 'root';
  readonly expiresMs: number;
}

type ChangeCode = 'root-crl-incomplete' | 'ca-key-missing' | 'ca-key-waiting';

export const MAX_WARNING_DAYS = 180;
/** The notification is repeated this many days before the expiry. */
const REMINDER_DAYS = [0, 1, 7, 30, 90];
const MAX_SERIALS_SHOWN = 5;
const OTHER_TEAM =
  'if another team holds the root key, see docs/topics/company-root.md. Otherwise, ';
const INSTALL_KEY = 'list it in next_key_files, and run';
const RELOAD = 'akamu reload';

const validity = check({
  finds: {
    'ca-expiring': {
      severity: 'warning',
      scope: 'cluster',
      doc:
        'A CA certificate expires within 180 days, or sooner than a new certificate with the ' +
        'full `validity_days` would. [Renew it](../guide/keys.md#renew-the-intermediate).',
    },
    'ca-expired': {
      severity: 'error',
      scope: 'cluster',
      doc: 'A CA certificate has expired. [Renew it](../guide/keys.md#renew-the-intermediate).',
    },
    'ca-revoked': {
      severity: 'error',
      scope: 'cluster',
      doc: 'The intermediate was revoked.',
    },
  },
  run: ({ config, authorities, nowMs }) =>
    config.ca.flatMap((settings) => {
      const ca = authorities.get(settings.id);
      if (ca === undefined || !isInUse(config, settings)) return [];
      return validityFindings(settings, ca, nowMs).map(concerning(ca));
    }),
});

const changes = check<ChangeCode>({
  finds: {
    'root-crl-incomplete': {
      severity: 'error',
      scope: 'cluster',
      doc: 'The root CRL is missing a revoked intermediate.',
    },
    'ca-key-missing': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc:
        'A key was added to the CA on another node, and this node does not have it. ' +
        '[Copy it here](rollover.md#replace-a-key-without-replicating-it), list it in ' +
        '`next_key_files`, and reload.',
    },
    'ca-key-waiting': {
      severity: 'warning',
      scope: 'cluster',
      canBeTransient: true,
      doc:
        'A new CA key is not in use yet, because some nodes do not have it. ' +
        '[Copy it](rollover.md#replace-a-key-without-replicating-it) to the nodes that the ' +
        'finding names.',
    },
  },
  run: ({ config, authorities, caWatch }) =>
    config.ca.flatMap((settings) => {
      const ca = authorities.get(settings.id);
      return ca ? unfinishedChanges(settings, ca, caWatch.waitsForNames).map(concerning(ca)) : [];
    }),
});

const rootKey = check({
  finds: {
    'root-key-online': {
      severity: 'advice',
      scope: 'node',
      doc: '[Take the root key offline](../guide/keys.md#take-the-root-key-offline).',
    },
  },
  run: async ({ config }) => {
    const details = [...new Set((await Promise.all(config.ca.map(rootKeyFiles))).flat())];
    if (details.length === 0) return [];
    const fix = 'the server does not need it, so take it offline as docs/guide/keys.md describes';
    return [{ code: 'root-key-online', message: 'The root key is on this host', details, fix }];
  },
});

export const CA_CHECKS: readonly Check[] = [validity, changes, rootKey];

/** What an operator has to do before a change to this CA is complete. */
export function unfinishedChanges(
  settings: CaConfig,
  ca: OpenedCa,
  waitsFor: CaWatch['waitsForNames'] | undefined,
): readonly Finding<ChangeCode>[] {
  const findings: Finding<ChangeCode>[] = [];
  const keys = withSuccessors(ca);
  const unlisted = new Set(keys.flatMap((key) => missingFromRootCrl(ca, key)));
  if (unlisted.size > 0) {
    const serials = truncateList([...unlisted], MAX_SERIALS_SHOWN).join(', ');
    findings.push({
      code: 'root-crl-incomplete',
      message: `The root CRL of CA "${ca.id}" does not list the revoked ${serials}`,
      fix: 'sign a new one',
      command: `akamu ca root-list${signingOptions(settings, ca)}`,
    });
  }
  for (const { atMs, key } of ca.history?.missing.filter(({ local }) => local) ?? []) {
    findings.push({
      code: 'ca-key-missing',
      subject: `${ca.id}/${key}`,
      message: `This node lacks the key that was added to CA "${ca.id}" on ${formatDate(atMs)}`,
      fix: `copy it here, ${INSTALL_KEY}`,
      command: RELOAD,
    });
  }
  const newest = ca.history?.successors.at(-1);
  const nodes = (newest && waitsFor?.get(newest.key)) ?? [];
  if (nodes.length > 0) {
    const message = `The new key of CA "${ca.id}" is waiting for ${nodes.join(', ')}`;
    findings.push({
      code: 'ca-key-waiting',
      message,
      fix: `copy it there, ${INSTALL_KEY}`,
      command: RELOAD,
    });
  }
  return findings;
}

export function waitingText(nodes: readonly string[]): string {
  return `the new key is waiting for ${nodes.join(', ')}; copy it there, ${INSTALL_KEY}: ${RELOAD}`;
}

/** The latest reminder of an expiry that is due, in days before it. */
export function reminderDays(expiresMs: number, nowMs: number): number {
  return REMINDER_DAYS.find((days) => expiresMs - nowMs <= days * DAY_MS) ?? MAX_WARNING_DAYS;
}

/** Until Akamu signs a CRL for this root, the parent is free to drop entries, such as expired ones. */
function missingFromRootCrl(
  { history }: OpenedCa,
  { rootCrlKey = '', rootRevoked, rootList }: CertificateAuthority,
): readonly string[] {
  if (history?.crls.get(rootCrlKey)?.some(({ isOwn }) => isOwn)) {
    return unlistedSerials(rootRevoked, rootList);
  }
  const later = rootRevoked.filter(({ atMs }) => rootList && atMs >= rootList.thisUpdateMs);
  return unlistedSerials(later, rootList);
}

function validityFindings(
  settings: CaConfig,
  ca: OpenedCa,
  nowMs: number,
): readonly Finding<'ca-expiring' | 'ca-expired' | 'ca-revoked'>[] {
  const { id, validityDays } = settings;
  const issuing = activeIssuer(ca, nowMs);
  if (issuing.revocation !== undefined) {
    return [
      {
        code: 'ca-revoked',
        alertId: `ca/${id}/revoked`,
        message: `The intermediate certificate of CA "${id}" was revoked`,
        details: ['No certificates are issued.'],
        ...revocationStep(settings, ca),
      },
    ];
  }
  const due = expiriesOf(issuing).filter(({ role, expiresMs }) => {
    const daysLeft = (expiresMs - nowMs) / DAY_MS;
    // Clients need time to install a root, however short the intermediate's lifetime is.
    const lifetimeDays = role === 'root' ? Infinity : (expiresMs - issuing.startsMs) / DAY_MS;
    return daysLeft < Math.min(lifetimeDays / 3, Math.max(MAX_WARNING_DAYS, validityDays));
  });
  return due.map((expiry) => {
    const { role, expiresMs } = expiry;
    const daysLeft = (expiresMs - nowMs) / DAY_MS;
    const hasExpired = daysLeft <= 0;
    const reminder = reminderDays(expiresMs, nowMs);
    const isShortening = !hasExpired && daysLeft < validityDays;
    return {
      code: hasExpired ? 'ca-expired' : 'ca-expiring',
      subject: `${id}/${role}`,
      alertId: `ca/${id}/${role === 'intermediate' ? 'issuing' : role}/${expiresMs}/${reminder}`,
      message: `The ${role} certificate of CA "${id}" ${hasExpired ? 'expired' : 'expires'} on ${formatDate(expiresMs)}`,
      details: isShortening ? ['New certificates do not last their full validity_days.'] : [],
      ...expiryStep(expiry, due, settings, ca, issuing),
    };
  });
}

function expiriesOf(issuing: CertificateAuthority): readonly Expiry[] {
  const { expiresMs, rootExpiresMs } = issuing;
  const expiries: Expiry[] = [{ role: 'intermediate', expiresMs }];
  const { parents } = issuing.chains;
  const parentMs = Math.min(issuing.chainExpiresMs, ...parents.map(({ notAfterMs }) => notAfterMs));
  if (parentMs < Math.min(expiresMs, rootExpiresMs))
    expiries.push({ role: 'parent', expiresMs: parentMs });
  return parents.length === 0
    ? expiries
    : [...expiries, { role: 'root', expiresMs: rootExpiresMs }];
}

/** `due`: all the certificates of the chain that expire soon. */
function expiryStep(
  { role }: Expiry,
  due: readonly Expiry[],
  settings: CaConfig,
  ca: OpenedCa,
  issuing: CertificateAuthority,
): Required<NextStep> {
  const hasNewRoot = (issuing.alternate?.expiresMs ?? 0) > issuing.rootExpiresMs;
  if (role === 'root' && hasNewRoot) {
    const command = `akamu ca switch-root${caOption(settings)}`;
    return { fix: 'once all clients trust the new root, run', command };
  }
  const [parent] = issuing.chains.parents;
  const isUnderRoot = parent !== undefined && isSelfIssued(parent);
  if (role === 'parent' || (role === 'root' && !isUnderRoot)) {
    const command = `akamu ca import CERT_FILE --chain FILE${caOption(settings)}`;
    return { fix: 'have it renewed, then run', command };
  }
  const command = `akamu ca renew${signingOptions(settings, ca)}`;
  const otherwise = hasRootKey(settings, ca) ? '' : OTHER_TEAM;
  // An intermediate cannot outlast its root.
  if (isUnderRoot && !hasNewRoot && due.some((each) => each.role === 'root')) {
    const fix = `${otherwise}renew the root and the intermediate, then have clients trust the new root certificate`;
    return { fix, command: `${command} --renew-root` };
  }
  return { fix: `${otherwise}renew it`, command };
}

function concerning({ id }: OpenedCa) {
  return <Code extends string>(finding: Finding<Code>): Finding<Code> => {
    return { subject: id, ca: id, page: `/cas/${id}`, ...finding };
  };
}

/** `root_key_file`, and later root keys beside it with names such as `root-key-2.pem`. */
async function rootKeyFiles({ rootKeyFile, keyFile }: CaConfig): Promise<readonly string[]> {
  if (rootKeyFile === keyFile) return [];
  const { dir, base, name, ext } = parse(rootKeyFile);
  const isLater = (file: string): boolean =>
    file.startsWith(name) && /^-\d+$/.test(basename(file, ext).slice(name.length));
  const files = await readdir(dir || '.').catch(() => []);
  return files.filter((file) => file === base || isLater(file)).map((file) => join(dir, file));
}
