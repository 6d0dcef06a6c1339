// The playground's stylesheet. It follows the system's light or dark setting, and uses no external
// fonts or images.

export const STYLE = `
:root {
  --page: #f3f5f8; --surface: #fff; --raised: #fff; --ink: #1a2029; --muted: #5b6577;
  --line: #dde2ea; --wire: #c9d1dd; --accent: #2459c9; --on-accent: #fff; --gossip: #8492a6;
  --delta: #089981; --good: #17743f; --warn: #9a5b00; --bad: #c8281c; --shadow: #1a20291f;
}
@media (prefers-color-scheme: dark) { :root {
  --page: #0d1116; --surface: #151b23; --raised: #1f2833; --ink: #e6ebf2; --muted: #98a5b8;
  --line: #2d3745; --wire: #38455a; --accent: #7aa7ff; --on-accent: #0d1116; --gossip: #8492a6;
  --delta: #3fd6bd; --good: #5fd08a; --warn: #f2c14e; --bad: #ff8178; --shadow: #0007;
} }
* { box-sizing: border-box; }
body {
  margin: 0; padding: 14px 18px 18px; height: 100vh; min-height: 680px; display: flex;
  flex-direction: column; gap: 12px; background: var(--page); color: var(--ink);
  font: 14px/1.4 system-ui, sans-serif;
}
h1, h2, p, ul, ol { margin: 0; padding: 0; list-style: none; }
h1 { font-size: 21px; letter-spacing: -.01em; }
h2 { font-size: 16px; display: flex; align-items: center; gap: 8px; }
time, td, code, pre { font-variant-numeric: tabular-nums; }
code, pre { font: 13px/1.4 ui-monospace, monospace; }
pre { margin: 0; padding: 10px; border-radius: 8px; background: var(--page); white-space: pre-wrap; overflow-wrap: anywhere; }
.muted { color: var(--muted); } .good { color: var(--good); }
.warn { color: var(--warn); } .bad, .faulty { color: var(--bad); }
.row { display: flex; flex-wrap: wrap; align-items: center; gap: 8px; }
.card { background: var(--surface); border: 1px solid var(--line); border-radius: 12px; padding: 14px; min-width: 0; }
#bug { max-width: 260px; }
.badge {
  display: inline-block; padding: 2px 10px; border-radius: 12px; font-size: 13px; font-weight: 600;
  background: color-mix(in srgb, currentColor 11%, transparent);
}

button, select {
  font: inherit; color: inherit; padding: 7px 12px; border: 1px solid var(--wire);
  border-radius: 8px; background: var(--raised); cursor: pointer;
}
button:hover { border-color: var(--accent); }
button.primary, button.heal { background: var(--accent); border-color: transparent; color: var(--on-accent); font-weight: 600; }
button.heal { background: var(--good); }
button[aria-disabled="true"] { opacity: .45; cursor: not-allowed; }
:focus-visible { outline: 3px solid var(--accent); outline-offset: 2px; }

header, .bottom { display: flex; flex-wrap: wrap; gap: 8px 20px; align-items: center; justify-content: space-between; }
main { flex: 1; min-height: 0; display: grid; gap: 12px; grid-template: minmax(0, 1fr) 170px / minmax(0, 1fr) 390px; }
#cluster { grid-row: span 2; display: flex; flex-direction: column; gap: 6px; }
.top { display: grid; gap: 10px; justify-items: center; text-align: center; }
#actions { justify-content: center; }
#actions button { padding: 9px 16px; font-size: 15px; }
#hint { font-size: 15px; color: var(--muted); } #hint b { color: var(--ink); }
#latest { min-height: 1.4em; text-align: center; font-weight: 600; }
#pause { min-width: 68px; } #time { min-width: 50px; text-align: center; }

#stage { position: relative; flex: 1; width: 100%; max-width: 860px; margin: 0 auto; }
#wires { position: absolute; width: 100%; height: 100%; }
.link { stroke: var(--wire); stroke-width: 1.5; } .link.idle { opacity: .3; }
.link.cut { stroke: var(--bad); stroke-dasharray: 3 8; opacity: .6; fill: none; vector-effect: non-scaling-stroke; }
.gossip { color: var(--gossip); } .delta { color: var(--delta); }
.client { color: var(--accent); } .lost { color: var(--bad); }
.flight { fill: currentColor; } .flight.lost circle { fill: var(--surface); stroke: currentColor; stroke-width: 2; }
.trail { stroke: currentColor; stroke-width: 4; stroke-linecap: round; opacity: .3; }
.gossip .trail, .lost .trail { stroke-width: 2; }
#clients, .node { position: absolute; transform: translate(-50%, -50%); }
#clients {
  left: 50%; top: 52%; padding: 6px 12px; border: 1.5px solid; border-radius: 20px;
  color: var(--accent); background: var(--surface); font-weight: 600;
}
.node {
  width: 112px; padding: 7px 4px; display: grid; justify-items: center; gap: 1px;
  border: 2px solid var(--wire); border-radius: 14px; box-shadow: 0 3px 12px var(--shadow);
}
.node b { font-size: 18px; line-height: 1.1; color: var(--ink); }
.node .status { font-size: 12px; font-weight: 600; }
.node.bad { border-style: dashed; box-shadow: none; } .node.bad .chips { opacity: .45; }
.node[aria-pressed="true"] { border-color: var(--accent); box-shadow: 0 0 0 4px color-mix(in srgb, var(--accent) 25%, transparent); }
.node.bad, .node.bad[aria-pressed="true"] { border-color: var(--bad); }
#nodes .faulty {
  border-color: var(--bad); background: color-mix(in srgb, var(--bad) 12%, var(--raised));
  box-shadow: 0 0 0 6px color-mix(in srgb, var(--bad) 35%, transparent);
}
.chips { display: flex; align-items: center; gap: 3px; height: 22px; color: var(--muted); }
.chips:empty::before { content: "no certificates"; font-size: 11px; }
.skew { position: absolute; top: -12px; padding: 0 7px; border-radius: 9px; font-size: 11px; font-weight: 600; white-space: nowrap; background: var(--warn); color: var(--surface); }
.skew:empty { display: none; }
.chip { flex: none; min-width: 20px; padding: 0 2px; border-radius: 5px; font-size: 12px; line-height: 20px; font-weight: 700; text-align: center; color: #fff; }
.hue1 { background: #0b7f6e; } .hue2 { background: #7c4ddb; } .hue3 { background: #b8530b; }
.hue4 { background: #2762d9; } .hue5 { background: #bd2f84; } .hue0 { background: #557a12; }
.chip.revoked { color: var(--bad); box-shadow: inset 0 0 0 1.5px; background: none; }
#legend { display: flex; justify-content: center; flex-wrap: wrap; gap: 2px 14px; font-size: 13px; }
#legend li::before { content: ""; display: inline-block; width: 11px; height: 11px; margin-right: 5px; border-radius: 50%; background: currentColor; }
#legend .gossip { color: var(--muted); } #legend .gossip::before { transform: scale(.55); }
#legend .lost::before { background: none; box-shadow: inset 0 0 0 2px; }

#inspector, #events { overflow-y: auto; scrollbar-width: thin; scrollbar-color: var(--wire) transparent; }
#inspector > * + * { margin-top: 9px; }
#inspector button { padding: 4px 10px; }
details { border-top: 1px solid var(--line); padding-top: 8px; font-size: 13px; }
summary { font-size: 14px; font-weight: 600; cursor: pointer; }
details li { display: flex; align-items: center; gap: 8px; min-height: 32px; }
details .name { flex: 1; overflow-wrap: anywhere; }
table { width: 100%; margin-top: 4px; border-collapse: collapse; }
th { text-align: left; color: var(--muted); font-weight: 500; }
th, td { padding: 1px 8px 1px 0; } td:first-child { overflow-wrap: anywhere; }
td .warn { font-weight: 700; }
#log li { display: flex; gap: 10px; margin-top: 3px; font-size: 13px; }
#log time { color: var(--muted); }

dialog { width: min(560px, 100% - 24px); max-width: none; padding: 22px; border: 1px solid var(--line); border-radius: 14px; background: var(--surface); color: inherit; }
dialog::backdrop { background: #0008; }
dialog h2 { font-size: 22px; }
.diagnosis { overflow-wrap: anywhere; row-gap: 8px; } .diagnosis dt { white-space: nowrap; }
#outcome details { border: 0; padding: 0; }
#outcome summary { font-weight: 400; color: var(--muted); }
#outcome { outline: none; scroll-margin: 22px; display: grid; gap: 12px; margin-bottom: 16px; }
dl { display: grid; grid-template-columns: auto 1fr; gap: 3px 16px; margin: 0; align-items: baseline; }
dt { color: var(--muted); } dd { margin: 0; } #hash { font-size: 16px; font-weight: 700; }

@media (max-width: 1020px) {
  body { height: auto; padding: 10px; }
  main { display: flex; flex-direction: column; }
  #cluster { padding: 10px; }
  #stage { flex: none; height: min(105vw, 460px); }
  #hint { min-height: 2.8em; font-size: 14px; }
  #actions button { padding: 8px 12px; font-size: 14px; }
  #events { max-height: 260px; }
  #inspector button { padding: 7px 12px; }
}
@media (max-width: 520px) {
  .node { width: 80px; padding: 4px 2px; } .node b { font-size: 15px; }
  .chips { gap: 1px; height: 18px; } .chips:empty::before { font-size: 10px; white-space: nowrap; }
  .chips .chip { min-width: 16px; font-size: 11px; line-height: 16px; }
  #clients { padding: 3px 8px; font-size: 12px; }
  #inspector button, header button, #actions button { padding: 7px 9px; font-size: 13px; }
  #inspector .row { gap: 6px; } header p { font-size: 13px; }
  #legend { gap: 2px 9px; font-size: 12px; } details li { min-height: 38px; }
}
`;
