// Every console page, with and without each of its filters, for each role. A page shows what it has
// when one of its requests fails, so this test watches those requests.

import { X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ROLES } from '../../core/lib/role.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { OperatorRoutes } from '../api/handler.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { LAB_CA, MAIN_CA } from '../testing/installation.ts';
import { Member } from '../testing/member.ts';
import { type ConsolePage, pageAt } from './page.ts';
import { UI } from './paths.ts';
import { CookieBrowser } from './testing/cookie-browser.ts';

const MAX_BATCHES = 200;
/** A node starts at most ten syncs a second, and requests that arrive together share one. */
const AT_ONCE = 4;
const { pageApi } = OperatorRoutes.prototype;
let failures: string[] = [];
let node: Member;

test.before(async () => {
  OperatorRoutes.prototype.pageApi = async function (message) {
    const api = await pageApi.call(this, message);
    if ('refused' in api) return api;
    const request: typeof api.request = async (method, target) => {
      const result = await api.request(method, target);
      if (!result.ok) failures.push(`${result.code}: ${method} ${target}: ${result.error}`);
      return result;
    };
    return { ...api, request };
  };
  node = await Member.start({ directory: tempDir(), name: 'a', logFounder: 'a', gossip: {} });
  for (const ca of [MAIN_CA, LAB_CA]) {
    const client = new AcmeClient(`/acme/${ca}`);
    const eabKey = await post('/admin/eab', { kid: ca });
    await client.register(node, { contact: ['mailto:ops@example.com'] }, eabKey);
    for (const path of ['', '/admin/revoke', `/admin/recalls/${ca}`]) {
      const { pem } = await client.certificate([node], 'www.example.com');
      const serial = new X509Certificate(pem).serialNumber.toLowerCase();
      if (path) await post(path, path.endsWith(ca) ? { serials: [serial] } : { serial });
    }
  }
});
test.after(() => {
  OperatorRoutes.prototype.pageApi = pageApi;
  return node.close();
});

async function post(path: string, body: object) {
  const reply = await node.admin(path, body);
  assert.is(reply.status, 200, await reply.clone().text());
  return JSON.parse(await reply.text());
}

/** Each filter of the page's route on its own, with the route's example or a value that matches. */
function filtersOf({ path, routes, hasFilters, load, search }: ConsolePage): string[] {
  const { query } = ROUTES.find((each) => each.method === 'GET' && each.path === routes[0])!;
  const matching: Record<string, string> = { ca: LAB_CA, recall: LAB_CA, node: node.node };
  // A preview needs a reason, and its filter `progress` a recall.
  const needed = load && !hasFilters ? { reason: '4', recall: LAB_CA } : {};
  const filters = Object.entries(hasFilters || load ? query : {})
    .filter(([name]) => !['after', 'format', 'limit', 'pem', 'total', 'suggest'].includes(name))
    .map(([name, { example }]) => ({ ...needed, [name]: matching[name] ?? String(example) }));
  return [...filters, ...(search ? [{ find: 'www' }] : [])].map(
    (filter) => `${UI}${path}?${new URLSearchParams(filter)}`,
  );
}

/** Opens every filter, and follows the links of the unfiltered pages. Returns the pages that it saw. */
async function crawl(browser: CookieBrowser): Promise<ReadonlySet<ConsolePage>> {
  const [seen, shown] = [new Set<string>(), new Set<ConsolePage>()];
  const open = async (link: string): Promise<readonly string[]> => {
    const page = pageAt(PAGES, link.split('?')[0]!.slice(UI.length))?.page;
    if (page === undefined || seen.has(link)) return [];
    seen.add(link);
    const { status, text, location } = await browser.send(link);
    if (status === 303) return [location];
    if (status === 200) shown.add(page);
    else failures.push(`${status === 403 ? 'permission_denied' : status}: ${link}`);
    const hrefs = link.includes('?') ? [] : (text.match(/(?<=href=")\/admin\/ui\/[^"#]*/g) ?? []);
    return hrefs.map((href) => href.replaceAll('&amp;', '&'));
  };
  let links = [`${UI}/`, ...PAGES.flatMap(filtersOf)];
  for (let batch = 0; batch < MAX_BATCHES && links.length > 0; batch++)
    links = [...(await Promise.all(links.splice(0, AT_ONCE).map(open))).flat(), ...links].filter(
      (link) => !seen.has(link),
    );
  assert.equal(links, [], 'every link must be followed');
  return shown;
}

const VIEWERS = [...ROLES.map((role) => ({ role })), { role: 'ca_ra', cas: [LAB_CA] }];

for (const [index, viewer] of VIEWERS.entries()) {
  test(`every page and filter works for ${JSON.stringify(viewer)}`, async () => {
    const { token } = await post('/admin/operators', { name: `viewer${index}`, ...viewer });
    const browser = new CookieBrowser(node.url);
    await browser.send('/admin/session', { method: 'POST', body: { token } });
    failures = [];
    const isAdministrator = viewer.role === 'administrator';
    if (!isAdministrator) allowWarnings('access denied');
    const shown = await crawl(browser);
    const expected = isAdministrator ? /^not_enabled:/ : /^(?:not_enabled|permission_denied):/;
    assert.equal(
      failures.filter((each) => !expected.test(each)),
      [],
    );
    const missed = PAGES.filter((page) => !shown.has(page)).map(({ path }) => path);
    if (isAdministrator) assert.equal(missed, []);
  });
}

test.run();
