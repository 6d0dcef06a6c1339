// The playground's script: maps real time to virtual time, passes input to the controls, and puts
// the rendered views on the page.
// Invariant: real time decides only how far the run advances, never what happens in it.

import { isControl, startedMachines, use } from '../controls.ts';
import { renderInspector } from '../inspector.ts';
import { readLink, writeLink } from '../link.ts';
import { clockText } from '../markup.ts';
import type { PageData } from '../page.ts';
import * as panels from '../panels.ts';
import { Playground } from '../playground.ts';
import { CENTER, type Point, renderNodes, renderWires } from '../stage.ts';
import { patch } from './patch.ts';

const FILE = 'playground.toml';
/** Queue entries per frame, so that the page stays responsive. */
const MAX_STEPS = 5000;
/** A longer gap between frames, as in a hidden tab, does not advance the run any further. */
const MAX_FRAME_MS = 100;
/** The time between updates of the text panels. */
const PANEL_MS = 150;
/** The page opens after the handshakes, so that the first order does not wait for them. */
const BOOT_US = 2_000_000;
/** The time between updates of the URL. Browsers limit their rate. */
const LINK_MS = 500;
const KEYS: { readonly [key: string]: string } = { p: 'pause', s: 'step' };

const element = (id: string): HTMLElement => document.getElementById(id)!;
const { plan, called }: PageData = JSON.parse(element('data').textContent!);
const dialog = document.querySelector('dialog')!;
const speed = element('speed') as HTMLSelectElement;
const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;
const bug = element('bug') as HTMLSelectElement;
/** A run from a link is fast-forwarded to this time. */
let linkedUs = 0;
const view = { play: start(), selected: 0, isPaused: isStill };
const layout = new Map<number, Point>();
let clicked: string | undefined;
let lastFrameMs = 0;
let lastPanelsMs = Number.NEGATIVE_INFINITY;

/** Starts the run in the URL's fragment, or else a new one with the selected bug. */
function start(): Playground {
  const link = location.hash === '' ? undefined : readLink(location.hash, plan);
  showError(typeof link === 'string' ? `This link cannot be replayed: ${link}.` : '');
  const fresh = { plan: bug.value === '' ? plan : { ...plan, bug: bug.value }, nowUs: 0 };
  const run = typeof link === 'object' ? link : fresh;
  bug.value = run.plan.bug ?? '';
  linkedUs = run.nowUs;
  const play = new Playground(run.plan);
  play.advance(BOOT_US);
  return play;
}

function restart(): void {
  dialog.close();
  Object.assign(view, { play: start(), selected: 0 });
}

function isFollowingLink(): boolean {
  return view.play.nowUs < linkedUs && !view.play.isOver;
}

/** The URL stays plain until the user has changed something. */
function saveLink(): void {
  const { bug, decisions } = view.play.plan;
  if (isFollowingLink() || (bug === undefined && decisions.length === plan.decisions.length))
    return;
  const fragment = writeLink(view.play);
  if (fragment !== location.hash) history.replaceState(null, '', fragment);
}

function showError(text: string): void {
  element('error').textContent = text;
  element('error').hidden = text === '';
}

function frame(nowMs: number): void {
  const { play } = view;
  const elapsedMs = Math.min(nowMs - lastFrameMs, MAX_FRAME_MS);
  lastFrameMs = nowMs;
  if (play.isReplaying) {
    catchUp(MAX_STEPS);
    lastPanelsMs = Number.NEGATIVE_INFINITY;
  } else if (isFollowingLink()) {
    play.advance(linkedUs - play.nowUs, MAX_STEPS);
  } else if (!view.isPaused && !dialog.open) {
    play.advance(Math.round(elapsedMs * 1000 * Number(speed.value)), MAX_STEPS);
  }
  drawStage();
  if (nowMs - lastPanelsMs >= PANEL_MS) {
    lastPanelsMs = nowMs;
    drawPanels();
  }
  requestAnimationFrame(frame);
}

/** Continues a replay, and shows its verdict if it was the final one. */
function catchUp(maxSteps: number): void {
  const before = view.play.outcome;
  view.play.advance(0, maxSteps);
  const { outcome } = view.play;
  if (outcome === undefined || outcome === before) return;
  patch(element('outcome'), panels.renderOutcome(outcome, `${called} --replay ${FILE}`));
  dialog.showModal();
}

/** Eases each node toward its place on a ring. A new node starts in the center. */
function drawStage(): void {
  const members = startedMachines(view.play);
  for (const [at, { index }] of members.entries()) {
    const angle = (2 * Math.PI * at) / members.length;
    const x = CENTER[0] + 39 * Math.sin(angle);
    const y = CENTER[1] - 39 * Math.cos(angle);
    const [oldX, oldY] = layout.get(index) ?? (lastFrameMs === 0 ? [x, y] : CENTER);
    const share = isStill ? 1 : 0.2;
    layout.set(index, [oldX + (x - oldX) * share, oldY + (y - oldY) * share]);
  }
  patch(element('wires'), renderWires(view, layout));
  patch(element('nodes'), renderNodes(view, layout));
  patch(element('time'), clockText(view.play.nowUs));
}

function drawPanels(): void {
  patch(element('pause'), view.isPaused ? 'Play' : 'Pause');
  patch(element('actions'), panels.renderActions(view));
  patch(element('hint'), panels.renderHint(view));
  patch(element('checks'), panels.renderChecks(view));
  patch(element('latest'), panels.renderLatest(view));
  patch(element('log'), panels.renderLog(view));
  patch(element('inspector'), renderInspector(view));
}

function perform(name: string, argument = ''): void {
  // Input must not be lost, so a replay in progress completes first.
  if (view.play.isReplaying) catchUp(Number.POSITIVE_INFINITY);
  if (isFollowingLink() && name !== 'reset') view.play.advance(linkedUs - view.play.nowUs);
  if (name === 'download') download(view.play.outcome!.scenario);
  if (dialog.open) return;
  if (isControl(name)) use(view.play, name, view.selected, argument);
  else if (name === 'select') view.selected = Number(argument);
  else if (name === 'pause') view.isPaused = !view.isPaused;
  else if (name === 'finish') view.play.finish();
  else if (name === 'reset') {
    history.replaceState(null, '', '#');
    restart();
  } else if (name === 'step') {
    view.isPaused = true;
    view.play.step();
  }
  drawStage();
  drawPanels();
}

function download(text: string): void {
  const href = `data:application/toml;charset=utf-8,${encodeURIComponent(text)}`;
  Object.assign(document.createElement('a'), { href, download: FILE }).click();
}

const saving = setInterval(saveLink, LINK_MS);
bug.addEventListener('change', () => perform('reset'));
addEventListener('hashchange', restart);
addEventListener('click', ({ target, detail: clicks }) => {
  const data = (target as Element).closest<HTMLElement>('[data-do]')?.dataset;
  if (clicks <= 1) clicked = data?.['do'];
  // The first click of a double click can turn a button into its opposite, as Partition into Heal.
  if (data !== undefined && data['do'] === clicked) perform(clicked!, data['with']);
});
addEventListener('keydown', ({ key, ctrlKey, metaKey, altKey }) => {
  const name = KEYS[key.toLowerCase()];
  if (name !== undefined && !ctrlKey && !metaKey && !altKey) perform(name);
});
addEventListener('error', ({ message }) => {
  showError(`The playground stopped: ${message}. Reload to start over, or update your browser.`);
  // Otherwise a reload would replay the run into the same error.
  clearInterval(saving);
  history.replaceState(null, '', '#');
});
drawStage();
drawPanels();
requestAnimationFrame(frame);
