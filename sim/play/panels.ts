// Renders the playground's text: cluster controls, the suggested next step, the checkers' status,
// the event log and the final verdict.

import { pluralize } from '../../core/lib/time.ts';
import { BUGS } from '../bugs.ts';
import { TRACERS } from '../features.ts';
import { SECOND } from '../lib/clock.ts';
import { endpointName } from '../plan/plan.ts';
import { type Diagnosis, symptomOf } from '../trace/diagnosis.ts';
import { escapeHtml } from '../trace/html.ts';
import { contentText } from '../trace/line.ts';
import { countRecords } from './activity.ts';
import { skewUs, startedMachines } from './controls.ts';
import { button, clockText, type View } from './markup.ts';
import type { Outcome } from './playground.ts';
import { certificatesOf } from './stage.ts';

/** Readable names for the wire's message kinds. */
const MESSAGES: { readonly [kind: string]: string } = {
  ask: 'sync request',
  page: 'sync response',
  introduce: 'handshake',
  introduction: 'handshake response',
  relay: 'forwarded request',
  relayed: 'forwarded response',
};

export function renderActions(view: View): string {
  const isSplit = view.play.activity.partitions.size > 0;
  return [
    button(view, 'order', `Order a certificate at n${view.selected}`, { style: 'primary' }),
    isSplit
      ? button(view, 'heal', 'Heal network', { style: 'heal' })
      : button(view, 'partition', 'Partition network'),
    button(view, 'add', 'Add a node'),
  ].join('');
}

/** Suggests what to try next. */
export function renderHint({ play }: View): string {
  const { activity, plan, nowUs } = play;
  const past = plan.decisions.filter(({ atUs }) => atUs <= nowUs);
  const has = (kind: string): boolean => past.some((one) => one.kind === kind);
  if (!play.run.canContinue()) {
    const [violation] = play.run.recorder.violations;
    const symptom = violation ? escapeHtml(symptomOf(violation)) : 'A node has crashed.';
    return `<span class="bad">The run has failed. ${symptom}</span> <b>Finish</b> to see why.`;
  }
  if (play.isOver) return 'The run has reached its time limit. <b>Finish</b> or start over.';
  if (plan.bug !== undefined)
    return `<b>Make a checker catch the bug.</b> ${BUGS.get(plan.bug)!.hint}`;
  const machines = startedMachines(play);
  const skews = machines.map((machine) => skewUs(play, machine));
  if (Math.max(...skews) - Math.min(...skews) > plan.options.clockToleranceSecs * SECOND) {
    return 'Nodes reject gossip from a peer whose clock is this far off. Select that node and <b>reset</b> its clock.';
  }
  const down = machines.filter(({ isUp, index }) => !isUp || activity.crashes.has(index));
  if (down.length === machines.length && activity.crashes.size > 0)
    return 'Every node is down. Select one and <b>restart</b> it.';
  if (activity.partitions.size > 0) {
    return 'Each side can issue on its own. Select a node on each side and order, then <b>heal</b> the network.';
  }
  if (activity.crashes.size > 0) {
    return 'The other nodes carry on. Any order at the crashed node waits until you <b>restart</b> it.';
  }
  if (down.length > 0) return `n${down[0]!.index} is down, and will start again by itself.`;
  if (activity.certificates.size === 0) {
    const orders = past.filter((one) => one.kind === 'client' && one.operation === 'certificate');
    return orders.length > activity.endedOrders
      ? 'The client registers, passes a challenge and finalizes its order. It retries after a fault.'
      : '<b>Order a certificate</b> and watch it spread to every node.';
  }
  const holdings = new Set(machines.map((one) => JSON.stringify(certificatesOf(play, one))));
  if (holdings.size > 1)
    return 'The nodes’ certificates differ until gossip copies them. After a fault, that waits for a back-off.';
  if (!has('partition'))
    return 'Every node has the same certificates. Now <b>partition</b> the network.';
  if (!has('crash'))
    return 'The nodes have the same certificates. Next, select one and <b>crash</b> it.';
  return '<b>Finish</b> to get the verdict and a scenario file that replays this run.';
}

export function renderChecks({ play }: View): string {
  const { judged, violations } = play.run.recorder;
  if (play.run.world.failure !== undefined)
    return '<span class="badge bad">A node threw an error</span>';
  const [first] = violations;
  if (first !== undefined)
    return `<span class="badge bad">Violated: ${escapeHtml(first.invariant)}</span>`;
  return `<span class="badge good">✓ ${judged.size} checkers, no violations</span>`;
}

/** While paused, describes the message that the last step delivered or dropped. */
export function renderLatest({ play, isPaused }: View): string {
  if (play.isReplaying) return 'Replaying the run…';
  const seen = play.activity.latest;
  if (!isPaused || seen === undefined) return '';
  if (seen.kind !== 'delivered' && seen.kind !== 'dropped') {
    return escapeHtml(play.activity.log[0]!.text);
  }
  const { from, to, content } = seen.message;
  const count = countRecords(content);
  const what = MESSAGES[content.kind] ?? contentText(content, TRACERS);
  const load = count > 0 ? ` with ${pluralize(count, 'record')}` : '';
  const fate = seen.kind === 'dropped' ? ` was dropped (${seen.why})` : ' arrived';
  return escapeHtml(`${endpointName(from)} → ${endpointName(to)}: ${what}${load}${fate}`);
}

export function renderLog({ play }: View): string {
  const start = { atUs: 0, tone: 'plain', text: `The cluster started with seed ${play.plan.seed}` };
  const items = [...play.activity.log, start].map(({ atUs, tone, text }) => {
    return `<li class="${tone}"><time>${clockText(atUs)}</time><span>${escapeHtml(text)}</span></li>`;
  });
  return items.join('');
}

/** `command` replays the downloaded file. */
export function renderOutcome({ result, failures: [failure] }: Outcome, command: string): string {
  const { events, virtualUs, traceHash } = result;
  const summary = failure
    ? renderFailure(failure)
    : '<p>The simulator ended all faults, started any spare nodes and placed a last round of orders. The cluster converged, and every invariant held.</p>';
  return `<h2 id="outcome-title" class="${failure ? 'bad' : 'good'}">The run ${failure ? 'failed' : 'passed'}</h2>
${summary}
<dl><dt>Trace hash</dt><dd><code id="hash">${traceHash}</code></dd><dt>Events</dt><dd>${events}</dd><dt>Virtual time</dt><dd>${clockText(virtualUs)}</dd></dl>
<p>Download the scenario and replay it in Node.js to get the same trace hash:</p>
<pre tabindex="0">${escapeHtml(command)}</pre>`;
}

function renderFailure({
  symptom,
  invariant,
  checker,
  request,
  cause,
  difference,
  history,
}: Diagnosis): string {
  const rows = Object.entries({
    Violated: `${invariant} (checker ${checker})`,
    Request: request?.summary,
    Cause: cause,
    Field: difference?.field,
    Values: difference?.values.join('; '),
  }).map(([name, text]) => (text ? `<dt>${name}</dt><dd>${escapeHtml(text)}</dd>` : ''));
  const lines = escapeHtml(history.join('\n'));
  return `<p><b>${escapeHtml(symptom)}</b></p>
<dl class="diagnosis">${rows.join('')}</dl>
${lines && `<details><summary>History</summary><pre>${lines}</pre></details>`}`;
}
