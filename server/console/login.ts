// The login page, and error pages.
// Invariant: nothing here needs a login or reveals anything that is not public.
// Never here: checking tokens (server/features/operators/authentication.ts).

import type { NextStep } from '../../core/lib/explanation.ts';
import { renderCommand } from './controls.ts';
import { renderDocument } from './frame.ts';
import { type Html, html } from './html.ts';
import { LOGO } from './logo.ts';
import { UI } from './paths.ts';

interface Arrival {
  /** Why the visitor's session no longer works. */
  readonly reason?: string;
  /** A browser withholds the session cookie when it follows a link from another site. */
  readonly isFromOtherSite?: boolean;
}

/** `back`: where to go after login. The first-login secret is in the URL fragment, out of logs. */
export function loginPage(
  back: string,
  ssoUrl: string | undefined,
  { reason, isFromOtherSite }: Arrival,
): Html {
  // A link, because the Content-Security-Policy stops a form from redirecting to the provider.
  const sso =
    ssoUrl &&
    html`<p class="sso"><a class="button strong" href="${ssoUrl}?back=${encodeURIComponent(back)}" autofocus>Log in with single sign-on</a></p>`;
  return entryPage(
    'Log in',
    html`${reason === undefined ? undefined : html`<p class="notice sentence">${reason}</p>`}
${isFromOtherSite ? html`<p>Already logged in? <a href="${back}">Continue to the console</a></p>` : undefined}
${sso}
<form data-call="POST /admin/session" data-go="${back}" id="login">
<label>Operator token <input name="token" type="password" autocomplete="current-password" required autofocus placeholder="akamu_…"></label>
<div role="alert"></div>
<p hidden>You are the first administrator. <b>Save your token now:</b> you need it to log in again.</p>
<output></output>
<p>${sso ? html`<button>Log in with a token</button>` : html`<button class="strong">Log in</button>`}</p>
</form>
<p class="note">Need a token? On any node, run: ${renderCommand('akamu operator create NAME --role administrator')}</p>
<p class="note">To replace a lost token, run: ${renderCommand('akamu operator token NAME')}</p>
<noscript><p class="notice">Turn on JavaScript to log in. The console loads scripts only from this server.</p></noscript>`,
  );
}

export function refusalPage(
  title: string,
  error: string,
  { fix, command }: NextStep,
  path: string,
): Html {
  return entryPage(
    title,
    html`<p class="notice sentence">${error}</p>
<p class="sentence">${fix}${command && html`: ${renderCommand(command)}`}</p>
<p><a href="${path}">Try again</a> · <a href="${UI}/">Back to the console</a></p>`,
  );
}

/** A page with a single card, and no navigation. */
export function entryPage(title: string, content: Html): Html {
  return renderDocument(
    title,
    html`<main id="main"><div class="entry">
<div class="brand">${LOGO} Akamu</div>
<h1>${title}</h1>
${content}
</div></main>`,
  );
}
