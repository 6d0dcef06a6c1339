// The part of a certificate's page that lists the valid certificates with its compromised key.

import { shortSerial } from '../../../../core/lib/serial.ts';
import { pluralize } from '../../../../core/lib/time.ts';
import { dateTime, namesText } from '../../../console/format.ts';
import type { Viewer } from '../../../console/frame.ts';
import { type Html, html } from '../../../console/html.ts';
import { UI } from '../../../console/paths.ts';
import { renderTable } from '../../../console/tables.ts';
import { shownNames } from '../queries/names.ts';
import type { SameKey } from '../queries/same-key.ts';
import { keyDialog } from './selection-dialogs.ts';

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
