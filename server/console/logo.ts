// The Akamu logo, used on every page.

import { type Html, html } from './html.ts';

const PATH = 'M12 3l7 3v5c0 4.6-2.9 8.4-7 10-4.1-1.6-7-5.4-7-10V6zM8.8 12l2.3 2.3 4.1-4.6';
const STROKE = html`fill="none" stroke="currentColor" stroke-width="2" stroke-linecap="round" stroke-linejoin="round"`;

/** A shield with a check mark. */
export const LOGO: Html = html`<svg viewBox="0 0 24 24" aria-hidden="true" ${STROKE}><path d="${PATH}"/></svg>`;
