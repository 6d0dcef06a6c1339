// The list of CAs, and the page of one: its URLs, its chain and its downloads.
// Invariant: URLs are shown for copying and are never links, so the console leads to no other host.

import { DAY_MS } from '../../../core/lib/time.ts';
import { NO_EXPIRY_MS } from '../../../io/pki/x509/certificate.ts';
import { certificateButtons, copyable, pemLink } from '../../console/controls.ts';
import { badge, dateTime, day, mono, pluralize, relative } from '../../console/format.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import { type ConsolePage, consolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { type Detail, empty, renderDetails, renderTable } from '../../console/tables.ts';
import type { CaList } from './api/authorities.ts';
import { type CaDetails, type ChainCertificate, type Endpoint, titledChain } from './queries.ts';
import { permittedText, type SubordinateDetails } from './subordinates/succession.ts';

export const CA_PAGES: readonly ConsolePage[] = [
  consolePage({
    path: '/cas',
    title: 'Certificate authorities',
    section: 'Infrastructure',
    routes: ['/admin/ca'],
    render: casPage,
  }),
  consolePage({
    path: '/cas/*',
    title: 'Certificate authority',
    routes: ['/admin/ca/{ca}'],
    render: caPage,
  }),
];

const EXPIRING_MS = 90 * DAY_MS;

function casPage({ items }: CaList, { nowMs }: Viewer): Html {
  const rows = items.map((ca) => [
    linkTo(ca, roleBadge(ca)),
    mono(ca.id),
    expiryBadge(ca.expiresMs, nowMs),
    ca.chain[0]?.keyType,
    expiryDate(ca.expiresMs, nowMs),
    ca.profiles.join(', ') || 'None',
  ]);
  const columns = [
    ['Name', 'wrap'],
    'ID',
    'Status',
    'Key type',
    'Expires',
    ['Profiles', 'wrap'],
  ] as const;
  return html`${heading('Certificate authorities', { lead: 'Open a CA for its directory URL, chain, fingerprints and downloads.' })}
${rows.length === 0 ? empty('No CAs found.') : renderTable(columns, rows)}`;
}

/** For the overview. */
export function caExpiries({ items }: CaList, nowMs: number): Html {
  const rows = items.map((ca) => [
    linkTo(ca),
    expiryBadge(ca.expiresMs, nowMs),
    expiryDate(ca.expiresMs, nowMs),
  ]);
  return renderTable([['Name', 'wrap'], 'Status', 'Expires'], rows);
}

function caPage(ca: CaDetails, { nowMs }: Viewer): Html {
  const { id, chain } = ca;
  const pem = chain.map((each) => each.pem).join('');
  const issued = `${UI}/certificates?ca=${encodeURIComponent(id)}`;
  const actions = html`<a class="button" href="${issued}">View certificates</a>
${pemLink('Download chain', `${id}-chain.pem`, pem)}`;
  const links = titledChain(ca).map(({ title, certificate }, at) => {
    const role = certificate === ca.newRoot ? 'new-root' : certificate.role;
    const file = `${id}-${role}${role === 'intermediate' && at > 0 ? `-${at + 1}` : ''}`;
    return certificateSection(title, file, certificate, nowMs);
  });
  const others = ca.otherKeys.map(({ id: keyId, state, isRevoked, crlUrl, certificate }) => {
    const title = `${state === 'next' ? 'Next' : 'Previous'} key (${keyId})${isRevoked ? ': revoked' : ''}`;
    return certificateSection(title, keyId, certificate, nowMs, ['CRL', copyable(crlUrl, 'URL')]);
  });
  return html`${heading(ca.name, { parent: ['/cas', 'Certificate authorities'], actions })}
${renderDetails([
  ['Needs attention', ca.warnings.join('. ')],
  ['ACME directory URL', copyable(ca.directoryUrl, 'directory URL')],
  ['CRL', endpointOf(ca.crl, 'CRL URL')],
  ['OCSP', endpointOf(ca.ocsp, 'OCSP URL')],
  ['Root certificate', ca.rootUrl && copyable(ca.rootUrl, 'root certificate URL')],
  ['Root CRL', ca.rootCrlUrl && copyable(ca.rootCrlUrl, 'root CRL URL')],
  ['ID', mono(id)],
  ['Used for', usageOf(ca)],
  ['Profiles', ca.profiles.join(', ')],
  ['Default lifetime', pluralize(ca.validityDays, 'day')],
  ['Version', `Akamu ${ca.version}`],
])}
${links}${others}${subordinatesSection(ca.subordinates, nowMs)}`;
}

function subordinatesSection(
  items: readonly SubordinateDetails[],
  nowMs: number,
): Html | undefined {
  if (items.length === 0) return undefined;
  const rows = items.map((each) => [
    html`${each.subject}<br>${mono(each.serial)}`,
    each.state === 'valid'
      ? expiryBadge(each.notAfterMs, nowMs)
      : badge(each.state, each.state === 'replaced' ? undefined : 'bad'),
    permittedText(each),
    String(each.pathLength ?? 'any'),
    expiryDate(each.notAfterMs, nowMs),
    pemLink('Download', `${each.serial}.pem`, each.pem),
  ]);
  const columns = [
    ['Subject', 'wrap'],
    'Status',
    ['Names', 'wrap'],
    'Path length',
    'Expires',
    'Certificate',
  ] as const;
  return html`<div class="heading section"><h2>Subordinate CAs</h2></div>
${renderTable(columns, rows)}`;
}

function roleBadge(ca: CaDetails): Html | undefined {
  if (ca.isDefault) return html` ${badge('default')}`;
  return ca.isRetired ? html` ${badge('retired')}` : undefined;
}

function usageOf(ca: CaDetails): string {
  if (ca.isDefault) return 'All orders, unless their profile or directory selects another CA';
  if (ca.isRetired) return 'Revocation only, because it is retired';
  return ca.requiresProfile ? 'Orders with one of its profiles' : 'All orders in its directory';
}

function certificateSection(
  title: string,
  file: string,
  certificate: ChainCertificate,
  nowMs: number,
  ...more: readonly Detail[]
): Html {
  const { role, subject, issuer, serial, keyType, notBeforeMs, notAfterMs } = certificate;
  return html`<div class="heading section"><h2>${title} ${expiryBadge(notAfterMs, nowMs)}</h2>
<div class="acts">${certificateButtons(certificate.pem, file)}</div></div>
${renderDetails([
  ['Subject', subject],
  [
    'Issuer',
    role === 'root'
      ? 'Self-signed. Add this certificate to the trust store of your clients.'
      : issuer,
  ],
  ['Valid from', dateTime(notBeforeMs)],
  ['Expires', expiryDate(notAfterMs, nowMs, dateTime)],
  ['Key type', keyType],
  ['Serial number', copyable(serial, 'serial number')],
  ['SHA-256 fingerprint', copyable(certificate.fingerprint, 'fingerprint')],
  ...more,
])}`;
}

function endpointOf({ url, isInCertificates }: Endpoint, what: string): Html {
  return html`${copyable(url, what)}${isInCertificates ? undefined : html` <span class="note">Not included in certificates</span>`}`;
}

function linkTo({ id, name, newRoot }: CaDetails, role?: Html): Html {
  const rollover = newRoot && html`<span class="detail">Root rollover in progress</span>`;
  return html`<a href="${UI}/cas/${encodeURIComponent(id)}">${name}</a>${role}${rollover}`;
}

function expiryDate(ms: number, nowMs: number, format = day): Html {
  return ms >= NO_EXPIRY_MS ? html`Never` : html`${format(ms)} ${relative(ms, nowMs)}`;
}

function expiryBadge(expiresMs: number, nowMs: number): Html {
  if (expiresMs <= nowMs) return badge('expired', 'bad');
  return expiresMs - nowMs < EXPIRING_MS ? badge('expiring', 'warn') : badge('valid');
}
