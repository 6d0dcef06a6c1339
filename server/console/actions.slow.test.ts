// What the console says about its actions in a real browser: when a response is lost, when the
// session has ended, and when a result is shown only once. Skipped without Chromium.

import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { SHIPPED } from '../../tools/repo/testing/sources.ts';
import { PAGES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member } from '../testing/member.ts';
import { UI } from './paths.ts';
import { type Chromium, suiteInChromium } from './testing/chromium.ts';
import { find, type Loss, Visit } from './testing/visit.ts';

const LOSSES: { readonly [name: string]: Loss } = {
  'a closed connection': (reply) => reply.destroy(),
  "a proxy's 502": (reply) => reply.writeHead(502).end('<h1>Bad Gateway</h1>'),
  "a proxy's 504 in JSON": (reply) => reply.writeHead(504).end('{"code":504,"error":"timeout"}'),
  'a body that is cut off': (reply) => reply.end('{"serial":"0'),
};
const LOG_IN = 'POST /admin/session';

interface Action {
  readonly page: string;
  readonly call: string;
  /** Selectors of the form, and of the button that sends the call. */
  readonly form: string;
  readonly button: string;
  readonly isPreview: boolean;
}

/** Sends an action with its fields as they are, and as if its preview were shown. */
async function submit(visit: Visit, { form, button }: Action): Promise<void> {
  await visit.browser.run(`{
    const form = ${find(form)};
    form.closest('dialog')?.showModal();
    form.noValidate = true;
    form.querySelector('output')?.replaceChildren('preview');
  }`);
  await visit.pressOn(button);
}

async function withVisit(start: () => Promise<Chromium>, run: (visit: Visit) => Promise<void>) {
  const node = await Member.start({ directory: tempDir(), name: 'a' });
  const visit = new Visit(await start(), node);
  try {
    await visit.listen();
    await run(visit);
  } finally {
    await visit.close();
  }
}

function asAdministrator(start: () => Promise<Chromium>, run: (visit: Visit) => Promise<void>) {
  return withVisit(start, async (visit) => {
    await visit.logInAs({ name: 'jane', role: 'administrator' });
    await run(visit);
  });
}

/** Records with which the pages offer every action. A new action may need another. */
async function populate(visit: Visit): Promise<void> {
  const client = new AcmeClient();
  await client.register(visit.node);
  await client.certificate([visit.node], 'www.example.com');
  const listed = await visit.node.admin('/admin/certs');
  const { items } = (await listed.json()) as { items: { serial: string }[] };
  await visit.post('/admin/recalls/drill', { serials: items.map(({ serial }) => serial) });
  await visit.post('/admin/certs/create', { names: ['nas.example.com'] });
  await visit.post('/admin/eab');
  await visit.post('/admin/operators', { name: 'gone', role: 'auditor' });
  await visit.post('/admin/operators/gone/disable');
}

/** The actions of every page in the navigation, and of every record that those link to. */
async function discover(visit: Visit): Promise<readonly Action[]> {
  const paths = PAGES.map(({ path }) => UI + path);
  const prefixes = paths.filter((path) => path.endsWith('*')).map((path) => path.slice(0, -1));
  const pages = new Set([`${UI}/login`, ...paths.filter((path) => !path.endsWith('*'))]);
  const actions = new Map<string, Action>();
  for (const page of pages) {
    await visit.open(page);
    const links = await visit.browser.run<string[]>('[...document.links].map((a) => a.pathname)');
    for (const link of links) if (prefixes.some((each) => link.startsWith(each))) pages.add(link);
    const found = await visit.browser.run<Omit<Action, 'page'>[]>(`
      [...document.querySelectorAll('[data-call]')].flatMap((element) => {
        const { call } = element.dataset;
        const dialog = element.closest('dialog');
        const form = (dialog ? '#' + CSS.escape(dialog.id) : '') + ' [data-call="' + call + '"]';
        const preview = element.querySelector('[data-preview]')?.dataset.preview;
        return [
          { call, form, button: form + ' button:not([type])', isPreview: false },
          ...(preview ? [{ call: preview, form, button: form + ' [data-preview]', isPreview: true }] : []),
        ];
      })`);
    // The query must survive the login too.
    const target = page === `${UI}/certificates` ? `${page}?name=www&soonest=true` : page;
    for (const each of found) actions.set(each.button, { ...each, page: target });
  }
  return [...actions.values()];
}

/** The calls that the source gives to dialogs and forms. */
function declaredCalls(): readonly string[] {
  const declaration = /(?:\b(?:call|preview): |data-call=)['"`]([A-Z]+ [^'"`]+)/g;
  return SHIPPED.filter(({ path }) => path.startsWith('server/')).flatMap(({ text }) => {
    return [...text.matchAll(declaration)].map(([, call]) => call!);
  });
}

suiteInChromium('actions of the console', (test, start) => {
  test('every action says what happened after a lost response and an ended session', () =>
    asAdministrator(start, async (visit) => {
      const { browser } = visit;
      await populate(visit);
      const actions = await discover(visit);
      const declared = declaredCalls();
      assert.ok(declared.length > 15, 'the calls in the source must be found');
      const missing = declared.filter((call) => {
        const pattern = new RegExp(`^${call.replace(/\$\{[^}]*\}/g, '[^/]+')}$`);
        return !actions.some((action) => pattern.test(action.call));
      });
      assert.equal(missing, [], 'each call must have its whole path, and a record in populate()');

      for (const action of actions) {
        const { page, call, form, isPreview } = action;
        const selector = `:is(${form} [role=alert], #alert):not(:empty)`;
        await visit.open(page);
        for (const [name, loss] of Object.entries(LOSSES)) {
          Object.assign(visit, { loss, sent: '' });
          await submit(visit, action);
          await visit.shows(selector, 'response did not arrive');
          const alert = await browser.run<string>(`${find(selector)}.innerText`);
          const outcome = isPreview ? 'Nothing was changed' : 'may have been carried out';
          assert.match(alert, outcome, `${call} after ${name}: ${alert}`);
          assert.is(visit.sent, call);
        }
        if (call === LOG_IN) continue;
        visit.loss = (reply) =>
          reply.writeHead(503).end('{"code":"unavailable","error":"stopped"}');
        await submit(visit, action);
        await visit.shows(selector, isPreview ? 'stopped' : 'repeat it. Cause: stopped');
        visit.loss = undefined;
        await visit.endSession();
        await submit(visit, action);
        await visit.shows('#login [role=alert]', 'the action was not carried out');
        await visit.logIn();
        assert.is(await browser.run('location.href'), visit.origin + page, call);
      }
    }));

  test('a login link works in an open login page, which says to save the token', () =>
    withVisit(start, async (visit) => {
      allowWarnings('login failed');
      await visit.open('/login');
      await visit.fill('[name=token]', 'wrong');
      await visit.pressOn('#login button');
      await visit.shows('[role=alert]', 'malformed operator token');
      assert.not.match(await visit.browser.run('document.body.innerText'), 'Save your token');
      await visit.open(`/login#first=${visit.node.first.open(Date.now())}`);
      await visit.shows('#login', 'Save your token now');
      await visit.shows('output', 'akamu_');
    }));

  test('a result that is shown once is neither lost by mistake nor shown again', () =>
    asAdministrator(start, async (visit) => {
      const { browser } = visit;
      await browser.call('Browser.setDownloadBehavior', { behavior: 'deny' });
      const isClosed = `!${find('dialog[open]')} && !${find('output:not(:empty)')}`;
      for (const format of ['pem', 'pkcs12']) {
        await visit.open(`${UI}/certificates`);
        await browser.run('window.asked = 0; window.confirm = () => { asked++; return false; }');
        await visit.pressOn('[data-open=create]');
        await visit.fill('#create [name^=names]', `${format}.example.com`);
        await visit.fill('#create [name=format]', format);
        await visit.pressOn('#create button.strong');
        await visit.shows('#create output', 'Done');
        await visit.pressOn('[download$=".crt"]');
        await visit.pressOn('output button.strong');
        // A page cannot cancel a second Escape.
        for (const count of [2, 3]) {
          await browser.press('Escape');
          await browser.until(`asked === ${count} && ${find('dialog[open]')}`);
        }
        await visit.pressOn('[download$=".key"], [download$=".p12"]');
        await visit.pressOn('output button.strong');
        await browser.until(isClosed);
        await visit.shows('table', `${format}.example.com`);
      }

      await visit.open(`${UI}/operators`);
      await visit.pressOn('[data-open=create]');
      await visit.fill('#create [name=name]', 'eve');
      // The dialog is closed before the response arrives.
      await browser.run(`${find('#create form')}.requestSubmit(); ${find('#create')}.close()`);
      await visit.shows('#create output', 'akamu_');
      await browser.press('Escape');
      await visit.shows('table', 'eve');
      await browser.until(isClosed);
    }));

  test("emptying an operator's CAs lifts the limit, and a disabled operator can be deleted", () =>
    asAdministrator(start, async (visit) => {
      const eve = { name: 'eve', role: 'auditor', cas: ['main'] };
      const { id } = await visit.post('/admin/operators', eve);
      const confirm = async (dialog: string, cas?: string): Promise<void> => {
        await visit.pressOn(`[data-open="${dialog}-${id}"]`);
        if (cas !== undefined) await visit.fill('[open] label [name^=cas]', cas);
        await visit.browser.run('window.isOld = true');
        await visit.pressOn('[open] .acts button');
        await visit.browser.until('!window.isOld');
      };
      await visit.open(`${UI}/operators`);
      await confirm('role');
      await visit.shows('[data-title=CAs]', 'main');
      await confirm('role', ' ');
      await visit.shows('[data-title=CAs]', 'All');
      await confirm('disable');
      await confirm('delete');
      await visit.post('/admin/operators', eve);
    }));
}).run();
