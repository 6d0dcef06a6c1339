// The console's previews of a revocation and of a recall.
// Invariant: the button holds the requests for exactly the certificates that the page lists.
// Never here: sending them (server/console/script/batch.ts).

import { isRevocationReason, reasonName } from '../../../core/lib/revocation-reason.ts';
import { done, type Refusal, type Result, refusal } from '../../../core/runtime/result.ts';
import { chunks } from '../../api/find.ts';
import type { LocalApi } from '../../api/route.ts';
import { BadRequest, optionalFlag, optionalText, readQuery, type Values } from '../../api/shape.ts';
import { AdminFailure } from '../../cli/admin-client.ts';
import { renderFix, renderSelect } from '../../console/controls.ts';
import { capitalized, number, pluralize } from '../../console/format.ts';
import { heading, type Viewer } from '../../console/frame.ts';
import { type Html, html } from '../../console/html.ts';
import type { ConsolePage } from '../../console/page.ts';
import { UI } from '../../console/paths.ts';
import { empty } from '../../console/tables.ts';
import { CERTIFICATE_QUERY } from '../certificates/api/parameters.ts';
import { certificateTable } from '../certificates/console/certificates.ts';
import { hasFilter } from '../certificates/console/selection-dialogs.ts';
import type { CertificateItem } from '../certificates/queries/certificates.ts';
import { MAX_REVOKED, REVOKE_IN_DAYS, recallOf, revocationOf } from './actions.ts';
import { type Selection, select } from './selection.ts';
import { PREVIEW, type Warning } from './selection-warnings.ts';

const PAGE_ROWS = 50;
const TERMS = {
  reason: { type: 'integer', example: 1, doc: 'Revocation reason code.' },
  as: optionalText('incident-7', 'Name of the recall.'),
  explanation: optionalText('https://example.com/', 'URL that explains the recall.'),
  revokeIn: { type: 'integer', optional: true, ...REVOKE_IN_DAYS, example: 7, doc: 'Days.' },
  revokeReplaced: optionalFlag(true, 'Revoke each certificate an hour after it is replaced.'),
} as const;
const QUERY = { ...CERTIFICATE_QUERY, ...TERMS };

/** What the page offers to do with its selection. */
interface Preview extends Selection {
  readonly question: string;
  readonly path: string;
  readonly bodies: readonly object[];
  /** The name of a recall. */
  readonly name?: string;
}

export const SELECTION_PAGES = (['revoke', 'recall'] as const).map(
  (kind): ConsolePage => ({
    path: `/${kind}`,
    title: `${capitalized(kind)} certificates`,
    routes: ['/admin/certs'],
    load: (api, query) => load(kind, api, query).catch(toRefusal),
    render: (preview, viewer) => previewPage(capitalized(kind), preview as Preview, viewer),
  }),
);

async function load(kind: 'revoke' | 'recall', api: LocalApi, params: URLSearchParams) {
  const values = readQuery(QUERY, params) as Values<typeof QUERY>;
  const { reason, as: name, explanation, revokeIn, revokeReplaced = false, ...query } = values;
  if (!isRevocationReason(reason) || !hasFilter(filtersOf(params)))
    throw new BadRequest('a preview needs a filter and a reason', 'start from a search');
  const options = { name, reason, explanation, revokeInDays: revokeIn, revokeReplaced };
  const action = kind === 'recall' ? recallOf(options, Date.now()) : revocationOf(reason);
  // A page can list only so many.
  const selection = await select(api, query, { ...action, limit: MAX_REVOKED });
  const serials = selection.items.map(({ serial }) => serial);
  const question = `${action.question(pluralize(serials.length, 'certificate'))} Reason: ${reasonName(reason)}.`;
  return done({ ...action, ...selection, question, bodies: action.bodies(serials) });
}

function toRefusal(error: unknown): Result {
  if (error instanceof BadRequest) return refusal('invalid_request', error.message, error.fix);
  if (!(error instanceof AdminFailure)) throw error;
  return (error.answer as Refusal | undefined) ?? refusal('invalid_request', error.problem, error);
}

function filtersOf(query: URLSearchParams): URLSearchParams {
  return new URLSearchParams([...query].filter(([name]) => !Object.hasOwn(TERMS, name)));
}

function previewPage(verb: string, preview: Preview, viewer: Viewer): Html {
  const { items, warnings, question, path, bodies, name } = preview;
  const search = `/certificates?${filtersOf(viewer.query)}`;
  const batch = {
    path,
    bodies,
    total: items.length,
    done: 0,
    question,
    isTimed: name !== undefined,
    outcome: name === undefined ? 'revoked' : `recalled as ${name}`,
    link:
      name === undefined ? ['Open the search', UI + search] : ['Open the recalls', `${UI}/recalls`],
  };
  const selection = html`<div id="selection"><p><b>${question}</b></p>
<p class="note">This affects exactly the certificates below${name && `, as the recall ${name}`}. Matches that need no change are left out.</p>
<p class="acts"><button class="grave" data-batch="${JSON.stringify(batch)}">${verb} ${pluralize(items.length, 'certificate')}</button>
<a class="button" href="${UI}${search}">Cancel</a></p>
${pagesOf(items, viewer)}</div>`;
  const lead = `Filters: ${[...filtersOf(viewer.query)].map((pair) => pair.join(' = ')).join(', ')}`;
  return html`${heading(`${verb} certificates`, { parent: [search, 'Certificates'], lead })}
${warnings.map((warning) => renderWarning(warning, viewer))}
${items.length === 0 ? empty(`None of the matches is left to ${verb.toLowerCase()}.`) : selection}`;
}

/** All pages are in the document, because a second search could find other certificates. */
function pagesOf(items: readonly CertificateItem[], viewer: Viewer): Html {
  const parts = chunks(items, PAGE_ROWS);
  const ranges = parts.map(({ length }, page) => {
    const at = page * PAGE_ROWS;
    return [String(at), `${number(at + 1)} to ${number(at + length)}`] as const;
  });
  const pager = html`<p class="acts pager"><button data-turn="-1">Previous</button>
<label>Rows ${renderSelect('page', ranges, null)}</label> <button data-turn="1">Next</button></p>`;
  const pages = parts.map((part, page) => {
    return html`<div data-page${page === 0 ? undefined : html` hidden`}>${certificateTable(part, viewer)}</div>`;
  });
  return html`${parts.length > 1 ? pager : undefined}${pages}`;
}

function renderWarning(warning: Warning, viewer: Viewer): Html {
  const { problem, fix, command, details, missed, search } = warning;
  const terms = [...viewer.query].filter(([name]) => Object.hasOwn(TERMS, name));
  const query = new URLSearchParams([...Object.entries(search ?? {}), ...terms]);
  const all = query.has('key') ? 'a compromised key' : 'exactly this name';
  const link = html`<a href="${UI}${viewer.path}?${query.toString()}" target="_blank">Preview all with ${all}</a>, in a new tab.`;
  const table = missed && certificateTable(missed.slice(0, PREVIEW), viewer);
  return html`<div class="notice warn"><b>${capitalized(problem)}.</b>
<span class="detail">${search ? link : fix && renderFix(fix, command)}</span>
${details && html`<pre tabindex="0">${details.join('\n')}</pre>`}
${missed && html`<details><summary>Show ${missed.length > PREVIEW ? `the first ${PREVIEW}` : 'them'}</summary>${table}</details>`}</div>`;
}
