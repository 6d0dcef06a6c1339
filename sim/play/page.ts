// Renders the playground as one HTML page that fetches nothing. This is the static frame; the
// script in browser/ fills it in.

import { BUGS } from '../bugs.ts';
import type { Plan } from '../plan/plan.ts';
import { embedJson, embedScript } from '../trace/html.ts';
import { STYLE } from './style.ts';

/** What the page's script needs from the command line. */
export interface PageData {
  readonly plan: Plan;
  /** The command that runs the simulator. */
  readonly called: string;
}

const SPEEDS = [0.1, 0.25, 0.5, 1, 2, 5, 20];

export function renderPage(data: PageData, script: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'">
<title>Akamu playground</title>
<style>${STYLE}</style>
</head>
<body>
${BODY}
<script type="application/json" id="data">${embedJson(data)}</script>
<script>${START_CHECK}</script>
<script type="module">${embedScript(script)}</script>
</body>
</html>
`;
}

/** In syntax that any browser accepts. Modules have run, or failed, before the page has loaded. */
const START_CHECK = `addEventListener('load', function () {
  if (document.getElementById('nodes').firstChild) return;
  var error = document.getElementById('error');
  error.textContent = 'The playground could not start. It needs recent JavaScript features, so update your browser.';
  error.hidden = false;
  document.querySelector('main').style.display = 'none';
});`;

const BODY = `<header>
  <div><h1>Akamu playground</h1>
  <p class="muted">A certificate authority with no leader. This is its real core, on a simulated network. Try to break it.</p></div>
  <div class="row"><select id="bug" aria-label="Plant a bug and start over" autocomplete="off"><option value="">No planted bug</option>${[...BUGS].map(([name, { title }]) => `<option value="${name}">Bug: ${title}</option>`).join('')}</select>
  <button type="button" data-do="reset">Start over</button>
  <button type="button" data-do="finish">Finish and download…</button></div>
</header>
<noscript><p>The playground needs JavaScript.</p></noscript>
<pre id="error" class="bad" role="alert" hidden></pre>
<main>
  <section id="cluster" class="card" aria-label="Cluster">
    <div class="top"><div id="actions" class="row"></div><p id="hint" role="status"></p></div>
    <div id="stage">
      <svg id="wires" aria-hidden="true"></svg>
      <div id="clients">Clients</div>
      <div id="nodes" role="group" aria-label="Nodes"></div>
    </div>
    <ul id="legend" aria-label="Messages"><li class="gossip">Gossip</li><li class="delta">With records</li><li class="client">ACME</li><li class="lost">Dropped</li></ul>
    <p id="latest" role="status"></p>
    <div class="bottom">
      <div class="row">
        <button type="button" id="pause" data-do="pause" aria-keyshortcuts="p" title="Pause or play (P)">Pause</button>
        <button type="button" data-do="step" aria-keyshortcuts="s" title="Run until the next message arrives (S)">Step</button>
        <select id="speed" aria-label="Speed" autocomplete="off">${SPEEDS.map((speed) => `<option value="${speed}"${speed === 1 ? ' selected' : ''}>${speed}×</option>`).join('')}</select>
        <time id="time" title="Virtual time"></time>
      </div>
      <span id="checks" role="status"></span>
    </div>
  </section>
  <section id="inspector" class="card" aria-label="Selected node"></section>
  <section id="events" class="card" tabindex="0" aria-label="Events"><h2>Events</h2><ol id="log"></ol></section>
</main>
<dialog aria-labelledby="outcome-title">
  <div id="outcome" tabindex="-1" autofocus></div>
  <form method="dialog" class="row">
    <button type="button" class="primary" data-do="download">Download scenario</button>
    <button id="resume">Keep playing</button>
  </form>
</dialog>`;
