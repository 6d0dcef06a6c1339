// The parts of a certificate's page that list the other valid certificates of its holder, and those
// with its compromised key.

import { shortSerial } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { dateTime, namesText } from '../../../console/format.ts';
import type { Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import { renderTable } from '../../../console/tables.ts';
import { accessLines } from '../enrollment-text.ts';
import type { Enrolled } from '../queries/devices.ts';
import { shownNames } from '../queries/names.ts';
import type { SameHolder } from '../queries/same-holder.ts';
import type { SameKey } from '../queries/same-key.ts';
import { keyDialog } from './selection-dialogs.ts';

/** Sentences to append to another. Empty if the holder has no other certificates, and has not enrolled. */
export function renderHolderNotes(others: SameHolder | undefined): Html {
  const access = renderAccess(others ?? {});
  if (!others?.items.length) return access;
  const count = pluralize(others.items.length, 'other valid certificate');
  return html` Its holder has ${others.isCapped ? 'over ' : ''}${count}, listed on this page.${access}`;
}

export function renderAccess(holder: Enrolled): Html {
  return html`${accessLines(holder).map((line) => html`<br>${line}`)}`;
}

export function renderSharedName(others: SameHolder | undefined): Html | undefined {
  if (others?.sharedName === undefined) return undefined;
  const query = new URLSearchParams({ exactName: others.sharedName, state: 'valid' });
  const link = html`<a href="${UI}/certificates?${String(query)}">the same name</a>`;
  return html`<p class="note">Another valid certificate has ${link}, and may belong to this holder.</p>`;
}

export function renderSameHolder(others: SameHolder | undefined): Html | undefined {
  if (!others?.items.length) return undefined;
  const rows = others.items.map(({ serial, isNewer, notAfterMs }) => [
    html`<a class="mono" href="${UI}/certificates/${serial}">${shortSerial(serial)}</a>`,
    isNewer ? 'Later' : 'Earlier',
    dateTime(notAfterMs),
  ]);
  return html`<h2>Other valid certificates of this holder</h2>
${renderTable(['Serial', 'Issued', ['Expires', 'wrap']], rows)}
${others.isCapped ? html`<p class="note">There are more. Search by name to find them.</p>` : undefined}`;
}

export function sameKeyNotice({ items, isCapped }: SameKey, viewer: Viewer): Html {
  const count = `${isCapped ? 'over ' : ''}${pluralize(items.length, 'valid certificate')}`;
  return html`<div class="notice"><b>The compromised key is also in ${count}.</b> ${keyDialog(viewer, items[0]!.key)}</div>`;
}

export function renderSameKey({ items }: SameKey): Html {
  const rows = items.map((item) => [
    html`<a class="mono" href="${UI}/certificates/${item.serial}">${shortSerial(item.serial)}</a>`,
    namesText(shownNames(item)),
    dateTime(item.notAfterMs),
  ]);
  return html`<h2>Valid certificates with this key</h2>
${renderTable(['Serial', ['Names', 'wrap'], ['Expires', 'wrap']], rows)}`;
}
