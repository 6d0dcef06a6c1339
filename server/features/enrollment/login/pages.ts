// The pages that a person sees: before the login, with the certificate, and after a failure.
// Invariant: they are never cached, and a failure shows neither its reason nor a configured value.

import type { WebResponse } from '../../../../core/lib/web.ts';
import { formatDate, formatSecond } from '../../../../io/printable.ts';
import { type Html, html } from '../../../console/html.ts';
import { LIFETIME_MINUTES } from '../../../openid/attempt.ts';
import { choices, PAGE_HEADERS, publicPage, timeOf } from '../../acme/welcome/public-page.ts';
import type { EstResponse } from '../response.ts';
import { IMPORT_STEPS } from './import-steps.ts';

interface Download {
  readonly profile: string;
  readonly names: readonly string[];
  readonly notAfterMs: number;
  /** PKCS#12, in base64. */
  readonly file: string;
  readonly password: string;
}

type Failure = readonly [title: string, text: string];

const DENIED: Failure = [
  'You cannot get this certificate',
  'You have logged in, but your account does not qualify for it. Check that you used your work account.',
];
const UNAVAILABLE: Failure = [
  'No certificate is available right now',
  'The certificate authority could not finish your request. Start again in a few minutes.',
];
const ENDED: Failure = [
  'This login has ended',
  `A certificate is shown only once, and a login lasts ${LIFETIME_MINUTES} minutes. If you ` +
    'still need a certificate, start again, and finish in the same browser, with cookies allowed.',
];
const BY_STATUS: { readonly [status: number]: Failure } = {
  401: [
    'The login did not succeed',
    'It was canceled or already used, or it could not be verified.',
  ],
  429: [
    'There are too many requests',
    'Wait a moment, and reload this page. If that fails, start again later.',
  ],
  502: ['The login service is not available', 'Start again in a few minutes.'],
};

export function loginPage(description: string, providerUrl: string): WebResponse {
  const body = html`<p>Log in with your work account, on the device that needs the certificate. You will get a file to import, and its password.</p>
<p class="buttons"><a href="${providerUrl}">Log in and get a certificate</a></p>`;
  return page(200, 'Get your certificate', description, body);
}

export function certificatePage(download: Download): WebResponse {
  const { profile, names, notAfterMs, file, password } = download;
  const fileName = `${profile}-until-${formatDate(notAfterMs)}.p12`;
  const body = html`<dl>
<dt>Issued to</dt>
<dd>${names.join(', ')}</dd>
<dt>Expires</dt>
<dd>${timeOf(new Date(notAfterMs), 'short')} UTC. Log in again before then for a new one.</dd>
<dt>File password</dt>
<dd class="snippet"><div class="value">${password}</div></dd>
</dl>
<p class="buttons"><a href="data:application/x-pkcs12;base64,${file}" download="${fileName}">Download certificate</a></p>
<h2>Import it</h2>
${choices(IMPORT_STEPS)}
<p class="note">Then delete the file. If you lose the device, tell your administrator at once.</p>`;
  const lead = 'This page is shown only once, so keep it open until you have imported the file.';
  return page(200, 'Your certificate is ready', lead, body);
}

export function failurePage({ status, problem, headers }: EstResponse, url: string): WebResponse {
  const [title, text] =
    BY_STATUS[status] ?? (status >= 500 ? UNAVAILABLE : problem ? DENIED : ENDED);
  const help = html`<p>If you need help, give your administrator this time: ${formatSecond(Date.now())}.</p>`;
  const body = html`${status === 400 && !problem ? undefined : help}
<p class="buttons"><a href="${url}">Start again</a></p>`;
  // A 401 needs a challenge, for which a browser would show a password prompt.
  const response = page(status === 401 ? 403 : status, title, text, body);
  const retryAfter = headers.filter(([name]) => name === 'Retry-After');
  return { ...response, headers: [...response.headers, ...retryAfter] };
}

function page(status: number, title: string, lead: string, body: Html): WebResponse {
  const headers = [
    ['Content-Type', 'text/html; charset=utf-8'],
    ['Cache-Control', 'no-store'],
    ['Cross-Origin-Opener-Policy', 'same-origin'],
    ['X-Content-Type-Options', 'nosniff'],
    ...PAGE_HEADERS,
  ] as const;
  return { status, headers, body: publicPage(title, lead, body).markup, route: 'login' };
}
