// The pages that a person sees: before the login, with the certificate, and after a failure.
// Invariant: they are never cached, and a failure shows neither its reason nor a configured value.

import { formatOffset } from '../../../../core/lib/time.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { formatDate, formatSecond } from '../../../../io/printable.ts';
import { type Html, html } from '../../../console/html.ts';
import { LIFETIME_MINUTES } from '../../../openid/attempt.ts';
import type { FailureKind } from '../../../openid/errors.ts';
import { OTHER_ACCOUNT } from '../../../openid/provider.ts';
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

/** As EST would report it. */
export interface Failure extends EstResponse {
  /** Set if it comes from the provider. */
  readonly kind?: FailureKind;
  /** These are set once the provider has said who is logging in. */
  readonly subject?: string;
  readonly account?: string;
}

type Wording = readonly [title: string, text: string];

const UNAVAILABLE: Wording = [
  'No certificate is available right now',
  'The certificate authority could not finish your request. Start again in a few minutes.',
];
const ENDED: Wording = [
  'This login has ended',
  `A login works only once, and lasts ${LIFETIME_MINUTES} minutes. If you still need a ` +
    'certificate, start again, and finish in the same browser, with cookies allowed.',
];
const BY_KIND: { readonly [kind in FailureKind]?: Wording } = {
  canceled: ['The login was canceled', 'If you still need a certificate, start again.'],
  refused: [
    'The login service refused access',
    'Check that you used your work account, and that you allowed access if you were asked. ' +
      'If so, ask your administrator to give you access.',
  ],
  used: ENDED,
};
const BY_STATUS: { readonly [status: number]: Wording } = {
  401: ['The login did not succeed', 'The response of the login service could not be verified.'],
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
<p class="note">Then delete the file. If you are renewing, also remove the old certificate, or your browser may keep sending it.
Both may have the same name, so check which expires first. If you lose the device, tell your administrator at once.</p>`;
  const lead = 'This page is shown only once, so keep it open until you have imported the file.';
  return page(200, 'Your certificate is ready', lead, body);
}

export function failurePage(failure: Failure, url: string): WebResponse {
  const { status, problem, headers, kind } = failure;
  const retryAfter = headers.filter(([name]) => name === 'Retry-After');
  const [title, text] = wordingOf(failure, Number(retryAfter[0]?.[1] ?? 0) * 1000);
  const help = html`<p>If you need help, give your administrator this time: ${formatSecond(Date.now())}.</p>`;
  const link =
    status === 403 || kind === 'refused'
      ? html`<a href="${url}?${OTHER_ACCOUNT}">Start again with another account</a>`
      : html`<a href="${url}">Start again</a>`;
  const body = html`${status === 400 && !problem ? undefined : help}
<p class="buttons">${link}</p>`;
  // A 401 needs a challenge, for which a browser would show a password prompt.
  const response = page(status === 401 ? 403 : status, title, text, body);
  return { ...response, headers: [...response.headers, ...retryAfter] };
}

function wordingOf({ status, problem, kind, account }: Failure, waitMs: number): Wording {
  if (status === 429) {
    const time = `${formatOffset(waitMs)}, after ${formatSecond(Date.now() + waitMs)}`;
    return ['There are too many requests', `Start again in about ${time}.`];
  }
  const denied: Wording = [
    'You cannot get this certificate',
    `You are logged in as ${account}, and this account does not qualify for it.`,
  ];
  const known = (kind && BY_KIND[kind]) ?? BY_STATUS[status];
  return known ?? (status >= 500 ? UNAVAILABLE : problem ? denied : ENDED);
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
