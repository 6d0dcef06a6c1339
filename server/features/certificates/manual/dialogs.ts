// The dialogs for manual issuance: sign a CSR, generate a key with its certificate, or renew.
// Invariant: no page contains a private key; only the response to its creation does.

import { isOperatorManaged } from '../../../../core/features/acme/records/same-holder.ts';
import { MTC_PROFILE } from '../../../../core/features/issuance-log/contract.ts';
import { KEY_TYPES, type KeyType } from '../../../../io/pki/x509/key-type.ts';
import { keyTypeIn } from '../../../ca/leaves/key-bundle.ts';
import { DEFAULT_KEY_TYPE, type KeyFormat } from '../../../ca/leaves/key-formats.ts';
import { type Choice, renderDialog, renderSelect } from '../../../console/controls.ts';
import { pemText } from '../../../console/format.ts';
import { may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import type { CaDetails } from '../../ca/queries.ts';
import type { CertificateDetails } from '../queries/certificates.ts';

const FORMATS: readonly (readonly [KeyFormat, string])[] = [
  ['pem', 'PEM: separate files'],
  ['pkcs12', 'PKCS#12: one encrypted file'],
  ['pkcs12-legacy', 'PKCS#12 for old devices (3DES)'],
];

const CSR_TEXT = html`<textarea name="csr" rows="5" wrap="off" required spellcheck="false" placeholder="-----BEGIN CERTIFICATE REQUEST-----"></textarea>`;
const CSR = html`<label>CSR ${CSR_TEXT}</label>
<label>Or load it from a file <input type="file" data-into="csr"></label>`;
const COMMON_NAME = html`<label>Common name, if the profile allows one <input name="commonName" placeholder="Jane Doe" autocomplete="off"></label>`;

export function manualDialogs(cas: readonly CaDetails[], viewer: Viewer): Html | undefined {
  if (!may(viewer, 'POST /admin/certs/sign')) return undefined;
  const terms = termsOf(cas, 'Default');
  return html`${creation(terms)} ${signing(terms)}`;
}

export function renewalDialogs(
  { serial, pem, profile, revokedMs, isCa, person, account }: CertificateDetails,
  cas: readonly CaDetails[],
  viewer: Viewer,
): Html | undefined {
  const isRenewable = revokedMs === null && !isCa && !person && profile !== MTC_PROFILE;
  if (!isRenewable || !may(viewer, 'POST /admin/certs/sign')) return undefined;
  const terms = html`<input type="hidden" name="renews" value="${serial}">${termsOf(cas, 'As before')}`;
  const rest = isOperatorManaged(account)
    ? ''
    : ' It still counts as unrenewed, until its own client renews it or you revoke it.';
  const text = `The new certificate has the same names, and this one is not revoked.${rest}`;
  const shared = {
    kind: 'plain',
    confirm: 'Renew',
    preview: 'POST /admin/certs/preview',
    needsPreview: true,
  } as const;
  const withKey = renderDialog({
    ...shared,
    id: 'renew',
    button: 'Renew',
    title: 'Renew with a new key',
    text: `${text} You can download the new key only once.`,
    call: 'POST /admin/certs/create',
    fields: html`${terms}${keyFields(keyTypeIn(pemText(pem)))}`,
  });
  const withCsr = renderDialog({
    ...shared,
    id: 'renew-csr',
    button: 'Renew with CSR',
    title: 'Renew with a CSR',
    text: `${text} Only the key is taken from the CSR.`,
    call: 'POST /admin/certs/sign',
    fields: html`${CSR}${terms}`,
  });
  return html`${withKey} ${withCsr}`;
}

function signing(terms: Html): Html {
  return renderDialog({
    id: 'sign',
    kind: 'primary',
    button: 'Sign a CSR',
    confirm: 'Sign',
    title: 'Sign a CSR',
    text: 'For people and devices that cannot use ACME. There is no challenge, so preview the names before you sign.',
    call: 'POST /admin/certs/sign',
    preview: 'POST /admin/certs/preview',
    fields: html`${CSR}
<label>Names to add <input name="names:list" placeholder="printer.example.com, 192.0.2.7" autocomplete="off"></label>
${COMMON_NAME}
<label><input type="checkbox" name="replaceNames:flag" value="true"> Leave out the names in the CSR</label>
${terms}`,
  });
}

function creation(terms: Html): Html {
  return renderDialog({
    id: 'create',
    kind: 'plain',
    button: 'Create with key',
    confirm: 'Create',
    title: 'Create a key and a certificate',
    text: 'For people and devices without a CSR. Akamu does not store the key, so you can download it only once.',
    call: 'POST /admin/certs/create',
    fields: html`<label>Names <input name="names:list" placeholder="nas.example.com, 192.0.2.8, spiffe://…, UPN:…" autocomplete="off"></label>
${COMMON_NAME}
${terms}
${keyFields()}`,
  });
}

function keyFields(keyType: KeyType = DEFAULT_KEY_TYPE): Html {
  const keyTypes = KEY_TYPES.map((type): Choice => [type, type]);
  return html`<label>Key type ${renderSelect('keyType', keyTypes, keyType)}</label>
<label>Format ${renderSelect('format', FORMATS, 'pem')}</label>`;
}

/** The fields that all dialogs have. One that offers no choice is left out. */
function termsOf(all: readonly CaDetails[], defaultLabel: string): Html {
  const cas = all.filter(({ profiles }) => !profiles.includes(MTC_PROFILE));
  const choice = (title: string, name: string, values: readonly string[]): Html => {
    const choices: Choice[] = [
      ['', defaultLabel],
      ...values.map((value): Choice => [value, value]),
    ];
    return html`<label>${title} ${renderSelect(name, choices, '')}</label>`;
  };
  const profiles = cas.flatMap((ca) => ca.profiles);
  const ids = cas.filter((ca) => !ca.isRetired).map(({ id }) => id);
  return html`<div class="row">${profiles.length > 0 ? choice('Profile', 'profile', profiles) : undefined}
${ids.length > 1 ? choice('CA', 'ca', ids) : undefined}
<label>Days valid <input type="number" name="days:integer" min="1" placeholder="Maximum"></label></div>`;
}
