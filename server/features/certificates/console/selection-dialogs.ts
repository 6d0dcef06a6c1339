// The dialogs that ask for the terms of a revocation or a recall of a search's matches.
// Invariant: they change nothing, and only lead to the preview (server/features/revocation).

import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { type Choice, formDialog, renderSelect } from '../../../console/controls.ts';
import { may, type Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';

type Filters = URLSearchParams | Record<string, string>;

export const REASONS: readonly Choice[] = (
  [
    ['unspecified', 'Unspecified'],
    ['keyCompromise', 'Key compromise: the private key may have leaked'],
    ['superseded', 'Superseded: a newer certificate replaces it'],
    ['cessationOfOperation', 'Cessation of operation: the host is retired'],
    ['affiliationChanged', 'Affiliation changed: the names have a new owner'],
    ['privilegeWithdrawn', 'Privilege withdrawn: no longer authorized'],
  ] as const
).map(([name, text]) => [String(REVOCATION_REASONS[name]), text]);

const RECALL_FIELDS = html`<label><input type="checkbox" name="revokeReplaced" value="true"> Revoke each one an hour after it is replaced</label>
<label>Revoke the rest after this many days <input type="number" name="revokeIn" min="0" max="9999" placeholder="Never"></label>
<label>Name of the recall <input name="as" pattern="[\\w\\-]{1,64}" title="Up to 64 letters, digits, _ and -" placeholder="The date and time"></label>
<label>Page that explains it to clients <input type="url" name="explanation" pattern="https?://.*" placeholder="None"></label>`;

/** Whether a search selects less than everything. */
export function hasFilter(query: URLSearchParams): boolean {
  return [...query].some(
    (pair) => !/^(?:soonest=|source=(?:users|all)$|\w+=false$)/.test(pair.join('=')),
  );
}

export function searchDialogs(viewer: Viewer, query: URLSearchParams): Html {
  return html`${revokeDialog(viewer, 'Revoke matches', query)} ${recallDialog(viewer, query)}`;
}

export function keyDialog(viewer: Viewer, key: string): Html | undefined {
  return revokeDialog(
    viewer,
    'Revoke all with this key',
    { key },
    REVOCATION_REASONS.keyCompromise,
  );
}

export function addressDialog(viewer: Viewer, exactName: string): Html | undefined {
  return revokeDialog(viewer, 'Revoke all with this address', { exactName });
}

/** A person has an account for each profile. */
export function holderDialog(viewer: Viewer, account: string, ofPerson?: readonly string[]) {
  const button = `Revoke all of this ${ofPerson ? 'person' : 'account'}`;
  return revokeDialog(viewer, button, {
    account: [...new Set([account, ...(ofPerson ?? [])])].join(),
  });
}

function revokeDialog(
  viewer: Viewer,
  button: string,
  filters: Filters,
  reason: number = REVOCATION_REASONS.unspecified,
): Html | undefined {
  if (!may(viewer, 'POST /admin/revoke')) return undefined;
  const text = 'Clients that check the CRL or OCSP will reject these certificates.';
  return termsDialog('revoke', button, text, filters, reason);
}

function recallDialog(viewer: Viewer, filters: Filters): Html | undefined {
  if (!may(viewer, 'POST /admin/recalls/{recall}')) return undefined;
  const text =
    'A recall asks ACME clients to renew now, and can revoke the old certificates later.';
  const reason = REVOCATION_REASONS.superseded;
  return termsDialog('recall', 'Recall matches', text, filters, reason, RECALL_FIELDS);
}

function termsDialog(
  page: 'revoke' | 'recall',
  button: string,
  text: string,
  filters: Filters,
  reason: number,
  fields?: Html,
): Html {
  const params = new URLSearchParams(filters);
  const hidden = [...params].map(([name, value]) => {
    return html`<input type="hidden" name="${name}" value="${value}">`;
  });
  const id = [page, ...params.keys()].join('-');
  const content = html`<p>${text} Nothing changes until you confirm the preview.</p>
${hidden}<label>Reason ${renderSelect('reason', REASONS, String(reason))}</label>${fields}
<div class="acts"><button class="strong">Preview</button> <button type="button" data-close>Cancel</button></div>`;
  const variant = page === 'revoke' ? 'grave' : '';
  return formDialog({ id, button, variant, title: button }, html`action="${UI}/${page}"`, content);
}
