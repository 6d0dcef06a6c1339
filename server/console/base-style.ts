// The inline style sheet of our pages. Its hash in the Content-Security-Policy blocks all others.
// Invariant: it loads no resources, and text stays readable (WCAG 2.2 AA) in light and dark themes.
// Nothing here depends on the configuration.

export const STYLE = `
:root {
  color-scheme: light dark;
  --paper: #f7f8f8; --card: #fff; --ink: #17211f; --soft: #53625f; --line: #dbe2e0;
  --accent: #0b6b5d; --on-accent: #fff; --code: #eef3f1;
}
@media (prefers-color-scheme: dark) {
  :root {
    --paper: #101615; --card: #18201f; --ink: #e6edeb; --soft: #a3b3af; --line: #2c3936;
    --accent: #6fd3c0; --on-accent: #08231e; --code: #0e1413;
  }
}
* { box-sizing: border-box; }
body {
  margin: 0; background: var(--paper); color: var(--ink);
  font: 1rem/1.6 system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", sans-serif;
}
header, main, footer { max-width: 59rem; margin: 0 auto; padding: 0 1.25rem; }
header { padding-top: 2.5rem; }
.brand { margin-bottom: .4rem; display: flex; align-items: center; gap: .5rem; font-weight: 600; color: var(--accent); }
.brand svg { width: 1.5rem; height: 1.5rem; }
h1 { margin: 0; font-size: clamp(1.7rem, 5vw, 2.4rem); line-height: 1.2; overflow-wrap: anywhere; text-wrap: balance; }
h2 { margin: 3rem 0 .5rem; font-size: 1.35rem; line-height: 1.3; }
h3 { margin: 1.5rem 0 .5rem; font-size: 1.05rem; }
p { margin: .6rem 0; text-wrap: pretty; }
a { color: var(--accent); }
a:focus-visible, summary:focus-visible, pre:focus-visible { outline: 3px solid var(--accent); outline-offset: 3px; }
.lead { margin-top: .5rem; font-size: 1.1rem; color: var(--soft); overflow-wrap: anywhere; }
.note { font-size: .92rem; color: var(--soft); }
code, pre, .value { font-family: ui-monospace, "SF Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace; }
pre, .value {
  margin: .6rem 0; padding: .7rem .9rem; border: 1px solid var(--line); border-radius: .5rem;
  background: var(--code); font-size: .85rem; line-height: 1.55;
  user-select: all; -webkit-user-select: all;
}
pre { overflow-x: auto; }
.snippet { display: flex; align-items: start; gap: .5rem; }
.snippet > :first-child { flex: 1; min-width: 0; }
.snippet > button {
  margin-top: .6rem; padding: .7rem 0; width: 4.2rem; border: 1px solid var(--line); border-radius: .5rem;
  background: var(--card); color: var(--accent); font: inherit; font-size: .82rem; font-weight: 600; cursor: pointer;
}
.value { overflow-wrap: anywhere; }
@media (max-width: 30rem) {
  pre, .value { font-size: .78rem; }
  .snippet { display: block; }
  .snippet > button { display: block; margin: -.25rem 0 0 auto; padding: .25rem 0; }
}
dl { margin: 1.2rem 0; padding: 1rem 1.25rem; border: 1px solid var(--line); border-radius: .75rem; background: var(--card); }
dt { font-size: .85rem; color: var(--soft); }
dd { margin: 0 0 .9rem; overflow-wrap: anywhere; }
dd:last-child { margin-bottom: 0; }
.fingerprint { max-width: calc(48ch + 2rem); }
.buttons { display: flex; flex-wrap: wrap; gap: .75rem; margin: 1.2rem 0; }
.buttons a {
  padding: .6rem 1.1rem; border: 1px solid var(--accent); border-radius: .5rem;
  font-weight: 600; text-decoration: none;
}
.buttons a:first-child { background: var(--accent); color: var(--on-accent); }
.buttons a:hover { text-decoration: underline; }
.choices, .profile { margin: .8rem 0; border: 1px solid var(--line); border-radius: .75rem; background: var(--card); }
.profile { padding: .8rem 1.1rem .5rem; overflow-wrap: anywhere; scroll-margin-top: 1rem; }
.profile h3 { margin: 0; }
.profile:target { outline: 2px solid var(--accent); }
details + details { border-top: 1px solid var(--line); }
summary { padding: .65rem 1.1rem; font-weight: 600; cursor: pointer; border-radius: .75rem; }
summary:hover { color: var(--accent); }
details > div { padding: 0 1.1rem .6rem; }
footer { margin-top: 3rem; padding-top: 1.2rem; padding-bottom: 3rem; color: var(--soft); font-size: .92rem; }
footer a { margin-right: 1.2rem; white-space: nowrap; }
@media print { details > div { display: block; } }
`;
