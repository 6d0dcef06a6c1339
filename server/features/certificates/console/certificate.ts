// The page of one certificate: what it contains, who ordered it, and the dialogs that renew and revoke it.
// Invariant: names in a certificate stay text, whatever they hold.

import { MANUAL } from '../../../../core/features/acme/records/records.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { isIdentifierType, NAME_TYPES } from '../../../../core/lib/names/name-types.ts';
import { formatSecond } from '../../../../io/printable.ts';
import {
  certificateButtons,
  copyable,
  pemLink,
  renderCommand,
  renderDialog,
  renderSelect,
} from '../../../console/controls.ts';
import { dateTime, mono, namesText, pemText, relative } from '../../../console/format.ts';
import { heading, may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import { type Detail, renderDetails } from '../../../console/tables.ts';
import type { CaList } from '../../ca/api/authorities.ts';
import { renewalDialogs } from '../manual/dialogs.ts';
import type { CertificateDetails } from '../queries/certificates.ts';
import { shownNames } from '../queries/names.ts';
import { type CertificateRecall, revocationText } from '../queries/recalled.ts';
import type { SameHolder } from '../queries/same-holder.ts';
import { withoutSameKey } from '../queries/same-key.ts';
import { statusBadge } from './certificates.ts';
import { clientRows, eabKeyRow, renderRequester } from './requester.ts';
import {
  renderHolderNotes,
  renderSameHolder,
  renderSameKey,
  renderSharedName,
  sameKeyNotice,
} from './same-holder.ts';
import { addressDialog, holderDialog, keyDialog, REASONS } from './selection-dialogs.ts';

export function certificatePage(
  certificate: CertificateDetails,
  viewer: Viewer,
  caList?: CaList,
  sameHolder?: SameHolder,
): Html {
  const others = sameHolder && withoutSameKey(sameHolder, sameHolder.sameKey);
  const { serial, state, pem, chainPem, reason, coverageGap, recall } = certificate;
  const canRevoke = reason !== 'keyCompromise' && may(viewer, 'POST /admin/revoke');
  const actions = html`${certificateButtons(pem, serial)}
${chainPem && pemLink('Download chain', `${serial}-chain.pem`, chainPem)}
${renewalDialogs(certificate, caList?.items ?? [], viewer)}
${canRevoke ? revocation(certificate, others) : undefined}`;
  return html`${heading(namesText(shownNames(certificate), 1) || serial, { parent: ['/certificates', 'Certificates'], actions })}
${revokedNotice(certificate, viewer, others)}
${recall && recallNotice(recall)}
${others?.sameKey && sameKeyNotice(others.sameKey, viewer)}
${state === 'untrusted' ? html`<p class="notice"><b>Untrusted:</b> part of the chain that it was issued with is revoked, withdrawn or expired.</p>` : undefined}
${coverageGap && coverageNotice(coverageGap)}
${renderDetails(contentsOf(certificate, viewer))}
${followUps(certificate, viewer, others)}
${others?.sameKey && renderSameKey(others.sameKey)}
${renderSameHolder(others)}
${renderSharedName(others)}
<h2>Issuance</h2>
${renderDetails(issuanceOf(certificate, viewer))}
<h2>PEM</h2>
<pre tabindex="0">${pemText(pem)}</pre>`;
}

function followUps(certificate: CertificateDetails, viewer: Viewer, others?: SameHolder) {
  const { key, account, state, person, x509 } = certificate;
  const address = x509?.sans.find(({ type }) => type === 'email' || type === 'upn')?.value;
  const hasAccount = ![SERVER, MANUAL, IMPORTED].includes(account);
  const dialogs = [
    // Any other has a button that blocks its key, or the notice that the key is compromised.
    state === 'valid' || state === 'untrusted' ? keyDialog(viewer, key) : undefined,
    hasAccount ? holderDialog(viewer, account, person && others?.accounts) : undefined,
    address === undefined ? undefined : addressDialog(viewer, address),
  ].filter((dialog) => dialog !== undefined);
  return dialogs.length === 0 ? undefined : html`<div class="acts">${dialogs}</div>`;
}

function revokedNotice(certificate: CertificateDetails, viewer: Viewer, others?: SameHolder) {
  const { serial, revokedMs, revokedBy, reason } = certificate;
  if (revokedMs === null) return undefined;
  const link = html`<a href="${UI}/audit?text=${encodeURIComponent(`"serial":"${serial}"`)}">See its audit entries</a>.`;
  return html`<p class="notice"><b>Revoked</b> on ${dateTime(revokedMs)}${revokedBy && ` by ${revokedBy}`}. Reason: ${reason ?? 'unspecified'}.
${may(viewer, 'GET /admin/audit') ? link : undefined}${renderHolderNotes(others)}</p>`;
}

function coverageNotice(gap: string): Html {
  const fix = html`Import a fresh CRL from the old CA, revoke the certificate, or vouch for it: ${renderCommand('akamu cert vouch')}`;
  const detail = html`<span class="detail">Akamu treats it as valid. ${fix}</span>`;
  return html`<p class="notice"><b>The old CA may have revoked this certificate:</b> ${gap}. ${detail}</p>`;
}

function recallNotice(recall: CertificateRecall): Html {
  const link = html`<a href="${UI}/certificates?recall=${encodeURIComponent(recall.id)}">${recall.id}</a>`;
  return html`<p class="notice warn"><b>Recalled</b> as ${link}, ${revocationText(recall, formatSecond)}.</p>`;
}

function contentsOf(certificate: CertificateDetails, { nowMs }: Viewer): readonly Detail[] {
  const { serial, names, notBeforeMs, notAfterMs, key, x509 } = certificate;
  const sans = x509?.sans.map(({ type, value }) => {
    const label = isIdentifierType(type) ? NAME_TYPES[type].label : type;
    return html`<li><span class="note">${label}</span> ${value}</li>`;
  });
  const sameKey = `${UI}/certificates?key=${encodeURIComponent(key)}`;
  return [
    ['Status', statusBadge(certificate)],
    sans?.length ? ['SANs', html`<ul class="plain">${sans}</ul>`] : ['Names', names.join(', ')],
    ['Subject', x509?.subject],
    ['Issuer', x509?.issuer],
    ['Valid from', dateTime(notBeforeMs)],
    ['Expires', html`${dateTime(notAfterMs)} ${relative(notAfterMs, nowMs)}`],
    ['Serial number', copyable(serial, 'serial number')],
    ['SHA-256 fingerprint', x509 && copyable(x509.fingerprint, 'fingerprint')],
    ['Key type', x509?.keyType],
    [
      'Public key hash',
      html`${copyable(key, 'public key hash')} <a href="${sameKey}">Certificates with this key</a>`,
    ],
    ['Key usage', x509?.keyUsages.join(', ')],
    ['Extended key usage', x509?.extendedKeyUsages.join(', ')],
  ];
}

function issuanceOf(certificate: CertificateDetails, viewer: Viewer): Detail[] {
  const { account, order, ca, profile, issuedMs, renewed, requester, enrollment } = certificate;
  const orderLink = may(viewer, 'GET /admin/orders/{order}')
    ? html`<a class="mono" href="${UI}/orders/${encodeURIComponent(order)}">${order}</a>`
    : mono(order);
  // After a key change, a dot and the key's tag follow the ID of the CA.
  const caId = ca.split('.', 1)[0]!;
  return [
    ['Issued', dateTime(issuedMs)],
    ['Requested by', renderRequester(certificate, viewer)],
    ...clientRows(certificate, '/certificates'),
    eabKeyRow(requester?.binding),
    ['Order', enrollment || [SERVER, MANUAL, IMPORTED].includes(account) ? null : orderLink],
    ['CA', html`<a href="${UI}/cas/${encodeURIComponent(caId)}">${ca}</a>`],
    ['Profile', profile],
    ['Renewed', renewed ? 'Yes, its holder has a newer certificate' : 'No'],
  ];
}

function revocation(certificate: CertificateDetails, others: SameHolder | undefined): Html {
  const { serial, state, renewed, isCa } = certificate;
  const issued = isCa ? ', and every certificate that this CA has issued' : '';
  const warning = renewed ? '' : ' It has not been renewed, so it may still be in use.';
  const effect =
    state === 'expired'
      ? 'It has expired, so clients already reject it. It will not count as a missed renewal.'
      : `Clients that check the CRL or OCSP will reject it${issued}.${warning}`;
  // Key compromise is the only reason that can replace another.
  const isRevoked = state === 'revoked';
  const notes = isRevoked ? undefined : renderHolderNotes(others);
  return renderDialog({
    id: 'revoke',
    kind: 'destructive',
    button: isRevoked ? 'Report key compromise' : 'Revoke',
    title: `${isRevoked ? 'Report the compromised key of' : 'Revoke'} the certificate for ${namesText(shownNames(certificate))}?`,
    text: html`${isRevoked ? 'Its key will be blocked for new certificates and accounts.' : effect} You cannot undo this.${notes}`,
    call: 'POST /admin/revoke',
    fields: html`<input type="hidden" name="serial" value="${serial}">
<label>Reason ${renderSelect('reason:integer', isRevoked ? REASONS.slice(1, 2) : REASONS, '0')}</label>`,
  });
}
