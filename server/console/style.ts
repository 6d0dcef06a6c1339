// The console's style sheet: the start page's, plus its own rules. It is served as a file, so pages
// need no inline styles and a strict Content-Security-Policy can block everything else.
// Invariant: text and marks stay readable (WCAG 2.2 AA) in light and dark themes, and no meaning is
// conveyed by colour alone. Nothing here depends on the configuration.

import { STYLE } from './base-style.ts';

const BASE = `
:root {
  --alarm: #b3261e; --alarm-soft: #fcebe9; --warn: #7d5200; --warn-soft: #fdf2d6; --good-soft: #e2f1ed;
  --bar-alarm: #d9480f; --calm: #2f9482; --later: #b9c6c2; --edge: #85938f; --hover: #f3f6f5;
}
@media (prefers-color-scheme: dark) {
  :root {
    --alarm: #ff9d90; --alarm-soft: #3b1f1c; --warn: #f0c568; --warn-soft: #372d14; --good-soft: #16322d;
    --bar-alarm: #ff8f5e; --calm: #3f9d8c; --later: #4d5d58; --edge: #66766f; --hover: #1e2827;
  }
}
body { font-size: .875rem; line-height: 1.5; }
h1 { font-size: 1.5rem; font-weight: 650; letter-spacing: -.01em; }
h2 { margin: 1.8rem 0 .6rem; font-size: 1rem; font-weight: 600; }
a { text-decoration: none; }
a:hover, p a:not(.button), dd a { text-decoration: underline; text-underline-offset: .15em; }
a.quiet { color: inherit; }
code { padding: .05rem .3rem; border-radius: .25rem; background: var(--code); font-size: .92em; white-space: nowrap; }
pre { font-size: .8rem; }
time { font-variant-numeric: tabular-nums; white-space: nowrap; }
.lead { margin: .3rem 0 0; font-size: inherit; }
.note { font-size: inherit; font-weight: 400; }
.mono { font-family: ui-monospace, "SF Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace; font-size: .8rem; }
.sentence::first-letter { text-transform: uppercase; }
ul.plain { list-style: none; }
dd ul.plain { margin: 0; padding: 0; }
[hidden] { display: none !important; }
.skip { position: absolute; left: -99rem; }
.skip:focus { left: 1rem; top: .5rem; z-index: 3; padding: .4rem .8rem; background: var(--card); }
`;

const SHELL = `
.shell {
  display: grid; grid-template: "brand find who" 3.5rem "nav main main" 1fr / 14.5rem minmax(0, 1fr) auto;
  min-height: 100vh; background: linear-gradient(to right, var(--card) 14.5rem, transparent 0);
}
.shell::before { content: ""; grid-area: 1 / 1 / 3; border-right: 1px solid var(--line); }
.shell > .brand { grid-area: brand; margin: 0; padding: 0 1.1rem; min-width: 0; line-height: 1.2; }
.brand svg { flex: none; }
.brand span { max-height: 2.4em; overflow: hidden; color: var(--ink); }
nav { grid-area: nav; position: sticky; top: 0; align-self: start; display: flex; flex-direction: column; gap: 1px; padding: .5rem .6rem; }
nav a { padding: .4rem .6rem; border-radius: .4rem; color: var(--ink); white-space: nowrap; }
nav a:hover { background: var(--hover); text-decoration: none; }
nav a[aria-current] { background: var(--good-soft); color: var(--accent); font-weight: 600; }
nav span { margin: 1rem .6rem .2rem; font-size: .75rem; font-weight: 600; color: var(--soft); }
.find, .who { display: flex; align-items: center; padding: 0 1.75rem; border-bottom: 1px solid var(--line); background: var(--card); }
.find { grid-area: find; }
.find input { width: 27rem; text-overflow: ellipsis; background: var(--paper); }
.who { grid-area: who; gap: .8rem; color: var(--soft); }
.who > span { max-width: 20rem; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
.shell main { grid-area: main; width: 100%; max-width: 96rem; min-width: 0; margin: 0; padding: 1.4rem 1.75rem 3rem; }
.heading { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .6rem 1.5rem; margin-bottom: 1rem; }
.heading > :first-child { flex: 1 1 14rem; min-width: 0; }
.heading > :has(.parent) { flex-basis: auto; }
.heading.section { margin: 1.6rem 0 .6rem; }
.heading h2, .heading > .acts { margin: 0; }
.parent::before { content: "‹ "; }
.entry {
  max-width: 28rem; margin: 4rem auto; padding: 1.8rem; border: 1px solid var(--line); border-radius: .6rem;
  background: var(--card); overflow-wrap: anywhere;
}
.entry h1 { margin: .8rem 0; }
.sso { display: grid; margin: 1.2rem 0; padding-bottom: 1.4rem; border-bottom: 1px solid var(--line); }
`;

const CONTROLS = `
button, .button, input, select, textarea {
  height: 2.125rem; max-width: 100%; padding: 0 .7rem; border: 1px solid var(--edge); border-radius: .4rem;
  background: var(--card); color: var(--ink); font: inherit;
}
input[type=checkbox] { width: 1rem; height: 1rem; margin: 0 .2rem 0 0; padding: 0; accent-color: var(--accent); vertical-align: -.18rem; }
button, .button { display: inline-flex; align-items: center; justify-content: center; cursor: pointer; font-weight: 500; white-space: nowrap; }
button:hover, .button:hover { background: var(--hover); text-decoration: none; }
button.plain { padding: 0 .4rem; border: 0; color: var(--accent); }
button.strong, .button.strong { border-color: var(--accent); background: var(--accent); color: var(--on-accent); }
button.grave { color: var(--alarm); }
dialog button.grave { border-color: var(--alarm); background: var(--alarm); color: var(--paper); }
button.small, td > div > button, td > div > .acts > button { height: 1.5rem; padding: 0 .5rem; border-color: var(--line); font-size: .8rem; }
button:disabled { opacity: .6; cursor: progress; }
:is(a, button, input, select, textarea, dialog):focus-visible { outline: 2px solid var(--accent); outline-offset: 1px; }
.acts { display: flex; flex-wrap: wrap; gap: .5rem; margin: 1rem 0 0; }
.pager { justify-content: end; }
.copyable { display: inline-flex; max-width: 100%; align-items: baseline; gap: .6rem; margin-right: .4rem; }
.copyable > span { min-width: 0; overflow-wrap: break-word; }
.copyable button { flex: none; }
.command { gap: .35rem; margin: .1rem 0; }
.command code { min-width: 0; color: var(--ink); text-align: left; white-space: pre-wrap; overflow-wrap: anywhere; }
[data-copy] { user-select: none; -webkit-user-select: none; }
.filters { display: flex; flex-wrap: wrap; align-items: end; gap: .6rem; margin: 0 0 1rem; }
.filters label { font-size: .8rem; color: var(--soft); }
.filters .text { flex: 1 1 9rem; max-width: 22rem; }
.filters input:not([type=checkbox]), .filters select { display: block; width: 100%; margin-top: .15rem; font-size: .875rem; }
.filters .check { padding-bottom: .4rem; font-size: inherit; color: inherit; white-space: nowrap; }
.filters [aria-invalid] { border-color: var(--alarm); outline: 2px solid var(--alarm); }
[data-fold] { display: none; }
label:nth-of-type(6) ~ [data-fold] { display: inline-flex; }
.filters:has(label:nth-of-type(6) ~ [aria-expanded=false]) label:nth-of-type(n+3):not(.set) { display: none; }
[data-fold][aria-expanded=true] { background: var(--good-soft); }
.tabs { display: flex; gap: 0 1.4rem; margin-bottom: 1rem; overflow-x: auto; box-shadow: inset 0 -1px var(--line); }
.tabs a { padding: .45rem 0; border-bottom: 2px solid transparent; color: var(--soft); white-space: nowrap; outline-offset: -2px; }
.tabs a[aria-current] { border-color: var(--accent); color: var(--ink); font-weight: 600; }
dialog {
  width: 30rem; max-width: calc(100vw - 2rem); padding: 1.3rem 1.5rem; border: 1px solid var(--line); border-radius: .6rem;
  background: var(--card); color: var(--ink); text-align: left; white-space: normal; overflow-wrap: anywhere;
}
dialog::backdrop { background: rgb(0 0 0 / .5); }
dialog h2 { margin-top: 0; font-size: 1.1rem; }
dialog label, .entry label { display: block; margin: .8rem 0; }
dialog label input:not([type=checkbox]), dialog label select, .entry label input { display: block; width: 100%; margin: .2rem 0; }
dialog textarea {
  display: block; width: 100%; height: auto; margin: .2rem 0; padding: .4rem .7rem;
  font: .75rem/1.4 ui-monospace, monospace; resize: vertical;
}
dialog input[type=file] { height: auto; padding: 0; border: 0; border-radius: 0; }
dialog .row { display: flex; flex-wrap: wrap; gap: 0 .8rem; }
dialog .row label { flex: 1 1 7rem; margin: 0; }
output dl { display: grid; grid-template-columns: auto 1fr; gap: .2rem 1rem; }
[data-needs-preview] output:empty + .acts > .strong { display: none; }
output .caution { padding: .5rem .9rem; border-radius: .4rem; background: var(--warn-soft); color: var(--warn); overflow-wrap: anywhere; }
output dt { color: var(--soft); }
output dd { margin: 0; }
output pre { line-break: anywhere; white-space: pre-wrap; }
output p:has(+ .snippet) { margin-bottom: 0; }
output .snippet > button { width: auto; min-width: 4.2rem; padding: 0 .5rem; }
progress { width: 6rem; margin-right: .3rem; accent-color: var(--accent); vertical-align: -.2rem; }
`;

const CONTENT = `
.card, .tile, .table, .facts, .empty { border: 1px solid var(--line); border-radius: .5rem; background: var(--card); }
.card { margin: 1rem 0 0; padding: .9rem 1.1rem; }
.card h2, .card > .note { margin: 0; }
.empty { margin: 0; padding: 2rem 1.5rem; color: var(--soft); text-align: center; }
.columns { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 26rem), 1fr)); gap: 0 1rem; }
.tiles { display: grid; grid-template-columns: repeat(auto-fit, minmax(9rem, 1fr)); gap: 1rem; margin-top: 1rem; }
.tile { display: flex; flex-direction: column; justify-content: space-between; padding: .75rem 1.1rem; color: inherit; }
a.tile:hover { border-color: var(--accent); text-decoration: none; }
.tile span { color: var(--soft); }
.tile b { font-size: 1.6rem; font-weight: 650; line-height: 1.3; }
.tile.alarm b { color: var(--alarm); }
.health { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: .6rem 2rem; }
.health h2 { display: flex; flex-wrap: wrap; align-items: center; gap: 0 .5rem; }
.health h2 .note { font-size: .875rem; }
.findings { margin-bottom: 1rem; overflow-wrap: anywhere; }
.findings ul { margin: 0; padding: 0; list-style: none; }
.findings li { display: flex; flex-wrap: wrap; gap: .2rem .5rem; margin-top: .6rem; padding-top: .6rem; border-top: 1px solid var(--line); }
.findings li > span { width: 4.5rem; }
.findings li > div { flex: 1 1 20rem; min-width: 0; }
.findings h3 { margin: 0; font-size: inherit; }
.findings p { max-width: none; margin: .2rem 0 0; }
.findings .code { color: var(--soft); font-size: .8rem; line-height: 1.3rem; }
.findings .code code { padding: 0; background: none; }
.findings summary { padding: 0; }
.nodes { display: flex; flex-wrap: wrap; gap: .2rem 1.3rem; margin: 0; padding: 0; list-style: none; overflow-wrap: anywhere; }
.nodes i { display: inline-block; width: .5rem; height: .5rem; margin-right: .4rem; border-radius: 50%; background: var(--calm); }
.nodes .warn { background: var(--warn); }
.nodes .bad { background: var(--alarm); }
.state {
  display: inline-block; padding: 0 .5rem; border-radius: 1rem; background: var(--line); font-size: .78rem;
  font-weight: 500; line-height: 1.25rem; letter-spacing: 0; white-space: nowrap;
}
:is(h1, h2) .state { margin-left: .3rem; vertical-align: middle; }
.state.good { background: var(--good-soft); color: var(--accent); }
.state.warn { background: var(--warn-soft); color: var(--warn); }
.state.bad { background: var(--alarm-soft); color: var(--alarm); }
.facts { display: grid; grid-template-columns: 10.5rem minmax(0, 1fr); align-items: baseline; gap: .5rem 1rem; margin: 0; padding: 1rem 1.1rem; }
.facts dt { font-size: inherit; }
.facts dd { margin: 0; }
.settings, .settings summary { border-radius: .5rem; overflow-wrap: anywhere; }
.settings .facts { grid-template-columns: repeat(2, minmax(0, 1fr)); column-gap: 2rem; padding-top: 0; border: 0; }
.settings summary .mono { margin-left: .5rem; color: var(--soft); }
.settings .mono { color: var(--ink); }
.settings dd { font-weight: 600; }
[role=alert]:not(:empty), .notice, .stale::before {
  margin: 0 0 1rem; padding: .6rem .9rem; border-radius: .4rem; background: var(--alarm-soft); color: var(--alarm);
  overflow-wrap: break-word;
}
.stale::before { content: "Updating failed, so this page may be out of date. Retrying…"; display: block; }
.detail { display: block; color: var(--soft); }
.notice.warn { background: var(--warn-soft); color: var(--warn); }
.notice.done { background: var(--good-soft); color: var(--accent); }
.notice :is(.table, pre) { color: var(--ink); }
.notice summary { padding: .3rem 0; }
.notice .acts { margin-top: .5rem; }
#selection .acts { align-items: center; margin-bottom: 1rem; }
.notice .detail { color: var(--ink); }
.notice li + li { margin-top: .5rem; }
.total { margin: 0 0 .5rem; color: var(--soft); }
.total b { color: var(--ink); font-weight: 600; }
`;

const TABLES = `
.table { overflow-x: auto; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: .4rem .75rem; text-align: left; vertical-align: baseline; white-space: nowrap; }
th { font-size: .8rem; font-weight: 600; color: var(--soft); }
td { border-top: 1px solid var(--line); }
td b { font-weight: 600; }
tbody tr:hover { background: var(--hover); }
.table .wrap { min-width: 9rem; white-space: normal; overflow-wrap: anywhere; }
.cards .wrap:first-child:has(a) { min-width: 14rem; }
.cards .wrap:first-child .detail { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 2; overflow: hidden; }
.table .end { text-align: right; font-variant-numeric: tabular-nums; }
td .detail.status { font-size: .8rem; white-space: normal; }
td > div > .acts { flex-wrap: nowrap; margin: 0; }
.field, .token { display: inline-block; max-width: 100%; }
.field { margin-right: .6rem; }
.token { white-space: pre-wrap; }
.event { font-weight: 400; }
.event .detail { font-size: .8rem; }
.actor { color: inherit; font-weight: 600; }
.cards .wrap:first-child:has(.event) { width: 100%; }
.cards .wrap:first-child .event .detail { display: block; }
`;

const CHARTS = `
.chart { margin-top: .6rem; padding-left: 2.4rem; }
svg.plot { display: block; width: 100%; height: 194px; overflow: visible; }
svg.map { display: block; width: 100%; height: 300px; overflow: visible; }
svg.map.flat { height: 74px; }
svg text { fill: var(--soft); font-size: 12px; text-anchor: middle; }
svg text.y { text-anchor: end; }
svg text.name { fill: var(--ink); font-weight: 600; }
svg .calm { fill: var(--calm); }
svg .alarm { fill: var(--bar-alarm); }
svg .later { fill: var(--later); }
svg .grid { stroke: var(--line); shape-rendering: crispEdges; }
svg .axis { stroke: var(--edge); shape-rendering: crispEdges; }
svg .reach { fill: transparent; }
svg a:hover .reach, svg a:focus-visible .reach { fill: var(--accent); fill-opacity: .1; }
svg a:focus-visible { outline: none; }
svg a:focus-visible .reach { stroke: var(--accent); stroke-width: 2; }
svg .node { fill: var(--card); stroke: var(--accent); stroke-width: 2.5; }
svg .node.self { fill: var(--accent); }
svg .link { stroke: var(--accent); stroke-width: 2; }
svg .node.bad, svg .link.down { stroke: var(--alarm); }
svg .node.warn, svg .link.doubtful { stroke: var(--warn); }
svg .link.doubtful { stroke-dasharray: 14 6; }
svg .link.down { stroke-dasharray: 2 7; }
svg.map text:not(.mark) { stroke: var(--card); stroke-width: 5; stroke-linejoin: round; paint-order: stroke; }
svg text.mark { fill: var(--ink); font-size: 14px; font-weight: 700; }
.legend { display: flex; flex-wrap: wrap; gap: .2rem 1.2rem; margin: .4rem 0 0; font-size: .8rem; color: var(--soft); }
.legend i { display: inline-block; width: .65rem; height: .65rem; margin-right: .4rem; border-radius: .15rem; }
.legend .calm { background: var(--calm); }
.legend .alarm { background: var(--bar-alarm); }
.legend .later { background: var(--later); }
`;

/** First the sidebar becomes a row of tabs; then table rows become cards. */
const NARROW = `
@media (max-width: 72rem) {
  .shell { grid-template: "brand who" 3rem "find find" auto "nav nav" auto "main main" 1fr / minmax(0, 1fr) auto; background: none; }
  .shell::before, nav span, .role { display: none; }
  .shell > .brand, .find, .who, nav { padding: 0 1rem; border: 0; background: var(--card); }
  .find input { width: 100%; }
  .who > span { max-width: 7rem; }
  nav { position: static; flex-direction: row; padding: .5rem 1rem; overflow-x: auto; scrollbar-width: none; border-bottom: 1px solid var(--line); }
  .shell main { padding: 1.1rem 1rem 3rem; }
}
@media (max-width: 46rem) {
  h1 { font-size: 1.3rem; }
  .heading:not(.section) > :first-child { flex-basis: auto; }
  .heading > .acts > :not(dialog) { padding-inline: .45rem; }
  .filters label { flex: 1 1 40%; min-width: 0; }
  .filters .text { flex-basis: 65%; max-width: none; }
  label ~ label ~ [data-fold] { display: inline-flex; }
  .filters:has([aria-expanded=false]) label { flex-basis: 30%; }
  .filters:has([aria-expanded=false]) label ~ label:not(.set) { display: none; }
  .cards, .cards tbody { display: block; }
  .cards :is(thead, th) { display: block; }
  .cards thead:not(:has([aria-sort])), .cards th:not([aria-sort]) { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); }
  .cards tr { display: block; padding: .6rem .9rem; }
  .cards th[aria-sort] { padding: 0; }
  .cards tr + tr, .cards thead:has([aria-sort]) + tbody { border-top: 1px solid var(--line); }
  .table .cards td[class] {
    display: flex; width: auto; min-width: 0; padding: .08rem 0; border: 0; text-align: left;
    white-space: normal; overflow-wrap: break-word;
  }
  .cards td > div { min-width: 0; }
  .cards td::before { content: attr(data-title); flex: 0 0 6.7rem; color: var(--soft); }
  .cards td:first-child::before, .cards td[data-title=""]::before, .table .cards td[class]:empty { display: none; }
  .cards td:first-child { font-weight: 600; }
  .cards td.wrap { flex-wrap: wrap; }
  .cards .detail { font-weight: 400; }
  .facts, .settings .facts { grid-template-columns: minmax(0, 1fr); gap: 0; }
  .facts dd:not(:last-child) { margin-bottom: .6rem; }
  .entry { margin: 1.5rem auto; }
  .findings li > div { flex-basis: 100%; }
}
`;

export const CONSOLE_STYLE: string = `${STYLE}${BASE}${SHELL}${CONTROLS}${CONTENT}${TABLES}${CHARTS}${NARROW}`;

/** Allows only our own scripts and styles, no other hosts, and no framing by other sites. */
export const CONSOLE_POLICY: string = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "form-action 'self'",
  "base-uri 'none'",
  "frame-ancestors 'none'",
].join('; ');
