// The dialogs for manual issuance: sign a CSR, or generate a key with its certificate.
// Invariant: no page contains a private key; only the response to its creation does.

import { MTC_PROFILE } from '../../../../core/features/issuance-log/contract.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { type Choice, renderDialog, renderSelect } from '../../../console/controls.ts';
import { may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { DEFAULT_KEY_TYPE, type KeyFormat } from '../../ca/authority/leaves/key-formats.ts';
import type { CaDetails } from '../../ca/queries.ts';

const FORMATS: readonly (readonly [KeyFormat, string])[] = [
  ['pem', 'PEM: separate files'],
  ['pkcs12', 'PKCS#12: one encrypted file'],
  ['pkcs12-legacy', 'PKCS#12 for old devices (3DES)'],
];

const COMMON_NAME = html`<label>Common name, if the profile allows one <input name="commonName" placeholder="Jane Doe" autocomplete="off"></label>`;

export function manualDialogs(cas: readonly CaDetails[], viewer: Viewer): Html | undefined {
  if (!may(viewer, 'POST /admin/certs/sign')) return undefined;
  const terms = termsOf(cas.filter(({ profiles }) => !profiles.includes(MTC_PROFILE)));
  return html`${creation(terms)} ${signing(terms)}`;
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
    fields: html`<label>CSR <textarea name="csr" rows="5" wrap="off" required spellcheck="false" placeholder="-----BEGIN CERTIFICATE REQUEST-----"></textarea></label>
<label>Or load it from a file <input type="file" data-into="csr"></label>
<label>Names to add <input name="names:texts" placeholder="printer.example.com, 192.0.2.7" autocomplete="off"></label>
${COMMON_NAME}
<label><input type="checkbox" name="replaceNames:flag" value="true"> Leave out the names in the CSR</label>
${terms}`,
  });
}

function creation(terms: Html): Html {
  const keyTypes = KEY_TYPES.map((type): Choice => [type, type]);
  return renderDialog({
    id: 'create',
    kind: 'plain',
    button: 'Create with key',
    confirm: 'Create',
    title: 'Create a key and a certificate',
    text: 'For people and devices without a CSR. Akamu does not store the key, so you can download it only once.',
    call: 'POST /admin/certs/create',
    fields: html`<label>Names <input name="names:texts" placeholder="nas.example.com, 192.0.2.8, spiffe://…, UPN:…" autocomplete="off"></label>
${COMMON_NAME}
${terms}
<label>Key type ${renderSelect('keyType', keyTypes, DEFAULT_KEY_TYPE)}</label>
<label>Format ${renderSelect('format', FORMATS, 'pem')}</label>`,
  });
}

/** The fields that both dialogs have. One that offers no choice is left out. */
function termsOf(cas: readonly CaDetails[]): Html {
  const choice = (title: string, name: string, values: readonly string[]): Html => {
    const choices: Choice[] = [['', 'Default'], ...values.map((value): Choice => [value, value])];
    return html`<label>${title} ${renderSelect(name, choices, '')}</label>`;
  };
  const profiles = cas.flatMap((ca) => ca.profiles);
  const ids = cas.filter((ca) => !ca.isRetired).map(({ id }) => id);
  return html`<div class="row">${profiles.length > 0 ? choice('Profile', 'profile', profiles) : undefined}
${ids.length > 1 ? choice('CA', 'ca', ids) : undefined}
<label>Days valid <input type="number" name="days:integer" min="1" placeholder="Maximum"></label></div>`;
}
