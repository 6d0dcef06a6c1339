// `akamu ca show`: one CA of the running server, with its chain and URLs. Invariant: it only reads.
// Never here: collecting the data (server/features/ca/queries.ts).

import { DAY_MS, pluralize } from '../../../../core/lib/time.ts';
import { NO_EXPIRY_MS } from '../../../../io/pki/x509/certificate.ts';
import type { CertificateSummary } from '../../../../io/pki/x509/summary.ts';
import { formatDate } from '../../../../io/printable.ts';
import { problemText } from '../../../../io/problem-text.ts';
import { AdminFailure, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';
import { WIDTH } from '../../../cli/layout.ts';
import { formatDetails, formatFingerprint } from '../../../cli/search-results.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import { caOption } from '../next-steps.ts';
import { type CaDetails, type Endpoint, titledChain } from '../queries.ts';
import { permittedText } from '../subordinates/succession.ts';
import { exposedKeysText } from './exposed-keys.ts';

export async function showCa(values: OptionValues, context: Context): Promise<void> {
  const server = await findServer(values, context);
  const { items } = await callRoute(server, 'GET /admin/ca', {}, 'items');
  const wanted = textOption(values, 'ca');
  const ca = chooseCa(items, wanted);
  const others = wanted === undefined ? items.slice(1).map(({ id }) => id) : [];
  const hint =
    others.length > 0 ? `\nOther CAs: ${others.join(', ')}. Show one with --ca ID.\n` : '';
  show(values, context, ca, (shown) => caText(shown, Date.now()) + hint);
}

/** The CA with this ID, or else the first, which is the default. */
export function chooseCa(items: readonly CaDetails[], wanted: string | undefined): CaDetails {
  const ca = items.find(({ id }) => wanted === undefined || id === wanted);
  if (ca !== undefined) return ca;
  const ids = items.map(({ id }) => id).join(', ');
  const fix = ids === '' ? 'ask an administrator for access to one' : `choose one of: ${ids}`;
  throw new AdminFailure({ problem: 'no such CA', fix });
}

function stateText(ca: CaDetails): string | null {
  if (ca.isRetired) return `retired${ca.isRevoked ? ' and revoked' : ''}; issues no certificates`;
  return ca.isRevoked ? `revoked; run: akamu ca renew --new-key${caOption(ca)}` : null;
}

function caText(ca: CaDetails, nowMs: number): string {
  const head = formatDetails([
    ['CA', `${ca.id}${ca.isDefault && ca.id !== 'default' ? ' (default)' : ''}`],
    ['name', ca.name],
    ['state', stateText(ca)],
    ['directory', ca.directoryUrl],
    ['profiles', ca.profiles.join(', ')],
    ['CRL', endpointText(ca.crl)],
    ['OCSP', endpointText(ca.ocsp)],
    ['root', ca.rootUrl],
    ['root CRL', ca.rootCrlUrl],
    ['version', `akamu ${ca.version}`],
  ]);
  const chain = titledChain(ca).map(({ title, certificate }, at) => {
    return `${title}${revokedMark(at === 0 && ca.isRevoked)}\n${certificateText(certificate, nowMs)}`;
  });
  const others = ca.otherKeys.map(({ id, state, isRevoked, crlUrl, certificate }) => {
    const title = `${state === 'next' ? 'Next' : 'Previous'} key (${id})${revokedMark(isRevoked)}`;
    return `${title}\n${certificateText(certificate, nowMs, ['  CRL', crlUrl])}`;
  });
  const subordinates = ca.subordinates.map((each) => {
    const title = `Subordinate CA${each.state === 'valid' ? '' : `: ${each.state}`}`;
    const names = ['  names', permittedText(each)] as const;
    const pathLength = ['  path length', String(each.pathLength ?? 'any')] as const;
    return `${title}\n${certificateText(each, nowMs, names, pathLength)}`;
  });
  const warnings = ca.explanations.map((warning) =>
    problemText({ severity: 'warning', ...warning }, WIDTH),
  );
  const parts = [
    head,
    ...chain,
    ...others,
    ...subordinates,
    ...warnings,
    exposedKeysText(ca, nowMs),
  ];
  return parts.filter((part) => part !== '').join('\n');
}

function revokedMark(isRevoked: boolean): string {
  return isRevoked ? ': revoked' : '';
}

/** Such as `2027-01-31 (in 36 days)`. */
export function expiryText(ms: number, nowMs: number): string {
  if (ms >= NO_EXPIRY_MS) return 'never';
  const days = Math.floor((ms - nowMs) / DAY_MS);
  const long = days < 730 ? pluralize(days, 'day') : `${Math.round(days / 365.25)} years`;
  const left = `in ${days === 0 ? 'less than a day' : long}`;
  return `${formatDate(ms)} (${ms <= nowMs ? 'expired' : left})`;
}

function endpointText({ url, isInCertificates }: Endpoint): string {
  return isInCertificates ? url : `${url} (not in certificates)`;
}

function certificateText(
  { subject, serial, keyType, notBeforeMs, notAfterMs, fingerprint }: CertificateSummary,
  nowMs: number,
  ...more: readonly (readonly [name: string, value: string])[]
): string {
  return formatDetails([
    ['  subject', subject],
    ['  serial', serial],
    ['  key', keyType],
    ['  issued', formatDate(notBeforeMs)],
    ['  expires', expiryText(notAfterMs, nowMs)],
    ['  SHA-256', formatFingerprint(fingerprint)],
    ...more,
  ]);
}
