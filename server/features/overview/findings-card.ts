// The findings on the console's first page. Invariant: it decides nothing, and a list that could not
// be read is never shown as empty.

import { renderFix } from '../../console/controls.ts';
import { badge, capitalized } from '../../console/format.ts';
import { type Html, html } from '../../console/html.ts';
import { backupText, coverageText, detailLines, graceText, summarize } from './findings-text.ts';
import type { FindingList, ShownFinding } from './schemas.ts';

const TONES = { error: 'bad', warning: 'warn', advice: 'plain' } as const;

/** The errors and warnings. `cluster` is the verdict on the cluster. */
export function findingsCard(list: FindingList | undefined, nowMs: number, cluster?: string): Html {
  const findings = list?.findings.filter(({ severity }) => severity !== 'advice') ?? [];
  const tone = findings[0] ? TONES[findings[0].severity] : 'good';
  const verdict = list ? badge(summarize(findings), tone) : badge('status unavailable', 'bad');
  const notes = [list && coverageText(list), graceText(cluster, list?.findings)];
  const backup = backupText(list?.lastBackupMs, nowMs);
  return html`<section class="card findings"><h2>Health ${verdict}</h2>
${backup && html`<p class="note">Last backup: ${backup}.</p>`}
${notes.flatMap((note) => (note ? html`<p class="note">${capitalized(note)}.</p>` : []))}
${findings.length === 0 ? undefined : html`<ul>${findings.map(renderFinding)}</ul>`}
</section>`;
}

export function adviceCard(list: FindingList | undefined): Html | undefined {
  const advice = list?.findings.filter(({ severity }) => severity === 'advice') ?? [];
  if (advice.length === 0) return undefined;
  return html`<details class="card findings"><summary id="advice">Advice ${badge(String(advice.length))}</summary>
<ul>${advice.map(renderFinding)}</ul>
</details>`;
}

function renderFinding(finding: ShownFinding): Html {
  const { code, severity, message, fix, command, page } = finding;
  return html`<li><span>${badge(severity, TONES[severity])}</span><div>
<h3>${page === null ? message : html`<a href="${page}">${message}</a>`}</h3>
${detailLines(finding).map((line) => html`<span class="detail">${line}</span>`)}
<p>${renderFix(fix, command)}</p>
</div><p class="code">Code: <code>${code}</code></p></li>`;
}
