// The page at the server's base URL: what the server is, its root certificate, how to trust it, and
// how to get a certificate. Other clients get a short text with the directory URL.
// Invariant: it shows only public information, and needs no script and no other host.
// Never here: the commands to copy (client-commands.ts, trust.ts).

import { X509Certificate } from 'node:crypto';
import type { RequestListener } from 'node:http';
import { hasAcmeNames } from '../../../../core/features/acme/orders/profile.ts';
import { allowedAccountsOf } from '../../../../core/features/acme/orders/rules.ts';
import { MANUAL } from '../../../../core/features/acme/records/records.ts';
import type { CaPolicy } from '../../../../core/features/ca/policy.ts';
import {
  directoryPrefix,
  type Profile,
  profileAnchor,
} from '../../../../core/features/ca/profile.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { subjectParts } from '../../../../io/pki/subject.ts';
import type { Config } from '../../../config/config.ts';
import { type Html, html } from '../../../console/html.ts';
import { send } from '../../../http/server.ts';
import { BLANKS, directoryUrl, estUrl } from './client-commands.ts';
import { clients, NAME } from './clients.ts';
import { choices, copyable, PAGE_HEADERS, publicPage, timeOf } from './public-page.ts';
import { browserAdvice, fetchLines, languageAdvice, systemAdvice } from './trust.ts';

type Profiles = ReadonlyMap<string, Profile>;

/** The CA that the page describes. */
export interface Subject {
  readonly config: Config;
  /** The issuing certificate. */
  readonly issuer: X509Certificate;
  /** The trust anchor, or the topmost known certificate. */
  readonly root: X509Certificate;
  /** The profiles that the directory lists. */
  readonly profiles?: Profiles | undefined;
  /** Where people log in for a certificate with this profile, if they can. */
  readonly loginUrl?: ((profile: string) => string | undefined) | undefined;
}

/** Answers `GET /`, and leaves everything else to `next`. */
export function withStartPage(
  config: () => Config,
  ca: () => Pick<CaPolicy, 'chainPem' | 'rootPem'> & Pick<Subject, 'profiles' | 'loginUrl'>,
  next: RequestListener,
): RequestListener {
  return (message, reply) => {
    const isRead = message.method === 'GET' || message.method === 'HEAD';
    if (!isRead || message.url?.split('?', 1)[0] !== '/') {
      next(message, reply);
      return;
    }
    // These may have changed since the last request.
    const { chainPem, rootPem, profiles, loginUrl } = ca();
    const issuer = new X509Certificate(fromPem(chainPem)[0]!.der);
    const root = new X509Certificate(fromPem(rootPem).at(-1)!.der);
    const isBrowser = /\btext\/html\b/i.test(message.headers.accept ?? '');
    const answerTo = isBrowser ? htmlStartPage : textStartPage;
    send(message, reply, answerTo({ config: config(), issuer, root, profiles, loginUrl }));
  };
}

/** The HTML response for browsers. */
export function htmlStartPage(subject: Subject): WebResponse {
  return answer(200, 'text/html', startPage(subject).markup, PAGE_HEADERS);
}

/** The plain-text response, which points a client that was given the base URL to the directory. */
export function textStartPage({ config, issuer, root, profiles }: Subject): WebResponse {
  const directory = directoryUrl(config);
  const est = estUrl(config);
  const lines = [
    `${nameOf(issuer)}: a private ACME certificate authority (RFC 8555)`,
    '',
    `ACME directory    ${directory}`,
    ...(est === undefined ? [] : [`EST               ${est}`]),
    `root certificate  ${config.baseUrl}/ca/root`,
    `  SHA-256         ${root.fingerprint256}`,
    ...[...(profiles ?? [])].map(
      ([name, { description }]) => `profile           ${name}: ${description}`,
    ),
    '',
    'Open this URL in a browser for setup instructions.',
  ];
  return answer(302, 'text/plain', `${lines.join('\n')}\n`, [['Location', directory]]);
}

function answer(
  status: number,
  type: string,
  body: string,
  headers: WebResponse['headers'],
): WebResponse {
  const common = [
    ['Content-Type', `${type}; charset=utf-8`],
    ['Cache-Control', 'no-cache'],
    ['Vary', 'Accept'],
    ['X-Content-Type-Options', 'nosniff'],
  ] as const;
  return { status, headers: [...common, ...headers], body, route: 'start' };
}

function startPage(subject: Subject): Html {
  const { config, issuer, root } = subject;
  const lead =
    'A private certificate authority. Use any ACME client to get certificates and renew them automatically.';
  const content = html`${aboutLogins(subject)}
${aboutRoot(config, root)}
${aboutTrust(config, root)}
${aboutClients(config)}
${aboutDevices(config)}
${aboutProfiles(subject)}`;
  return publicPage(nameOf(issuer), lead, content, footer(config));
}

function aboutRoot(config: Config, root: X509Certificate): Html {
  return html`<dl>
<dt>ACME directory URL</dt>
<dd class="snippet"><div class="value">${directoryUrl(config)}</div></dd>
<dt>Root certificate fingerprint (SHA‑256)</dt>
<dd class="snippet"><div class="value fingerprint">${breakable(root.fingerprint256)}</div></dd>
<dt>Root certificate expires</dt>
<dd>${timeOf(new Date(root.validTo))}</dd>
</dl>
<p class="buttons"><a href="ca/root" download="${fileOf(config)}">Download root certificate (PEM)</a>
<a href="ca/root.cer" download="${fileOf(config).replace(/crt$/, 'cer')}">Download as DER</a></p>
<p class="note">Before you trust this certificate, confirm its fingerprint through another channel, such as your CA administrator.</p>`;
}

function aboutLogins({ profiles, loginUrl }: Subject): Html | undefined {
  const links = [...(profiles ?? [])].flatMap(([name, { description }]) => {
    const url = loginUrl?.(name);
    return url ? html`<a href="${url}">Log in: <bdi>${description}</bdi></a>` : [];
  });
  if (links.length === 0) return undefined;
  return html`<p><strong>Do you need a personal certificate?</strong> Get it with your work account.</p>
<p class="buttons">${links}</p>`;
}

function aboutTrust(config: Config, root: X509Certificate): Html {
  const file = fileOf(config);
  return html`<h2>1. Trust the root certificate</h2>
<p>These commands download the root certificate and print its fingerprint if it matches. If they print nothing, do not trust the file.</p>
${copyable(fetchLines(`${config.baseUrl}/ca/root`, file, root.fingerprint256))}
<p>Then, from the same directory, add it to the system trust store:</p>
${choices(systemAdvice(file))}
<h3>Browsers on Linux</h3>
<p>They have their own trust store. Restart the browser after you add the root.</p>
${choices(browserAdvice(file, root.fingerprint256))}
<h3>Runtimes with their own trust store</h3>
${choices(languageAdvice(file))}`;
}

function aboutClients(config: Config): Html {
  const { externalAccountRequired, httpValidationPort } = config.server;
  const intro =
    'Once the host trusts the root certificate, any ACME client can get certificates. ' +
    'Scheduled renewals use the same trust store, so they need no extra environment variables.';
  const credentials = html`a key ID (<code>${BLANKS.keyId}</code>) and an HMAC key (<code>${BLANKS.key}</code>)`;
  return html`<h2>2. Get a certificate</h2>
<p>${intro}</p>
<p>Replace <code>${NAME}</code> with your server’s hostname, and any <code>${BLANKS.email}</code> with your email address.
The CA connects to your server on port ${httpValidationPort} to verify that you control the name.</p>
${
  externalAccountRequired
    ? html`<p>This CA requires external account binding (EAB). Ask your CA administrator for ${credentials}.</p>`
    : undefined
}
${choices(clients(config))}`;
}

function aboutDevices(config: Config): Html | undefined {
  const url = estUrl(config);
  if (url === undefined) return undefined;
  return html`<h2>Devices without ACME</h2>
<p>Routers, switches and VPN gateways can enroll and renew over EST (RFC 7030), at this URL:</p>
<div class="snippet"><div class="value">${url}</div></div>
<p>Ask your CA administrator for an EAB key that grants the device’s names. The key ID is the user name, and the HMAC key is the password.</p>`;
}

function aboutProfiles({ config: { baseUrl }, profiles, loginUrl }: Subject): Html | undefined {
  if (!profiles?.size) return undefined;
  const sections = [...profiles].map(
    ([name, profile]) => html`<section class="profile" id="${profileAnchor(name)}">
<h3>${name}</h3>
<p dir="auto">${profile.description}</p>
${
  admitsAcmeClients(profile)
    ? html`<div class="snippet"><div class="value">${baseUrl}${directoryPrefix({ profile: name })}/directory</div></div>`
    : html`<p class="note">ACME clients cannot use this profile. ${loginUrl?.(name) ? 'Log in above' : 'Ask your CA administrator'} for a certificate.</p>`
}
</section>
`,
  );
  const intro =
    'To get another kind of certificate, give your client the name of a profile, or use that ' +
    'profile’s directory URL. Some profiles may be limited to certain accounts or names.';
  return html`<h2>Certificate profiles</h2>
<p>${intro}</p>
${sections}`;
}

function admitsAcmeClients(profile: Profile): boolean {
  const listsOnlyOperators = allowedAccountsOf(profile).join() === MANUAL;
  return hasAcmeNames(profile) && (!listsOnlyOperators || profile.allowedBindings.length > 0);
}

/** The texts and URLs come from the configuration, which allows only http and https URLs. */
function footer({ server }: Config): Html {
  const { termsOfServiceUrl, websiteUrl } = server;
  return html`<footer>
<a href="acme/directory">ACME directory</a>
<a href="ca/crl">CRL</a>
${termsOfServiceUrl && html`<a href="${termsOfServiceUrl}">Terms of service</a>`}
${websiteUrl && html`<a href="${websiteUrl}">Website</a>`}
</footer>`;
}

/** Allows wrapping after each byte, without adding breaks to copied text. */
function breakable(fingerprint: string): readonly Html[] {
  return fingerprint.split(/(?<=:)/).map((byte) => html`${byte}<wbr>`);
}

/** The certificate's display name, which may be in any script. */
function nameOf(certificate: X509Certificate): string {
  const { CN, O } = subjectParts(certificate);
  return [CN ?? O ?? 'Private certificate authority'].flat()[0]!;
}

/** Names the file after the host, so that one machine can trust several CAs. */
function fileOf({ baseUrl }: Config): string {
  return `${new URL(baseUrl).hostname.replace(/[^a-z0-9.-]/g, '')}-root.crt`;
}
