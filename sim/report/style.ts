/**
 * The style of the page, for light and dark displays, with all colours of the picture. The colours remain
 * distinguishable for all kinds of colour vision (after Okabe and Ito), and no information depends on colour alone. Text
 * has a contrast of at least 4.5 to 1 on every background that it uses. Marks and lines have at least 3 to 1 on the
 * panel, except for separators and borders.
 */

const LIGHT = `
  color-scheme: light;
  --paper: #f4f5f7; --panel: #ffffff; --ink: #1a2029; --soft: #56606e; --faint: #7f8895; --rule: #e3e6eb;
  --edge: #d3d8df; --field: #ffffff; --news: #0067a8; --repair: #00795a; --other: #7b8592; --deleted: #a03b86;
  --fault: #c98500; --paused: #8a5a00; --broken: #c2410c; --broken-ground: #fdf0e9; --held: #00795a; --held-ground: #e8f5f0;
  --value-1: #0072b2; --value-2: #d55e00; --value-3: #009e73; --value-4: #b0568f; --value-5: #a58a00;
  --lit: #fff6dc;`

const DARK = `
  color-scheme: dark;
  --paper: #0e1116; --panel: #161b22; --ink: #e8ecf1; --soft: #a3adba; --faint: #6b7684; --rule: #242b35;
  --edge: #343d49; --field: #0e1116; --news: #5ab3ee; --repair: #3cc79a; --other: #8792a0; --deleted: #e08cc8;
  --fault: #e6a529; --paused: #e6a529; --broken: #ff8a55; --broken-ground: #2d1b13; --held: #3cc79a; --held-ground: #10271f;
  --value-1: #56b4e9; --value-2: #f08a3c; --value-3: #2fc796; --value-4: #dd8fc4; --value-5: #e5d34f;
  --lit: #2b2716;`

/**
 * The classes for the shapes in `page/drawing`. One class selects the shape, and others its colour `--c` and emphasis.
 */
const SHEET = `
.sheet { fill: none; }
${['news', 'repair', 'other', 'deleted', 'value-1', 'value-2', 'value-3', 'value-4', 'value-5'].map((name) => `.${name} { --c: var(--${name}); }`).join('\n')}
.ok { --c: var(--other); }
.failed, .maybe, .cross, .violation, .overwritten, .cut { --c: var(--broken); }
.agreed { --c: var(--held); }
.note, .checks, .up { --c: var(--soft); }
.starting, .sheet .paused, .sheet .down { --c: var(--faint); }
.moment, .chosen, .lit:is(.arrow, .head, .note, .ok) { --c: var(--ink); }
.arrow, .tick, .lane, .stopped, .checks, .moment, .failed.call, .maybe { stroke: var(--c); }
.head, .note { fill: var(--c); }
.lease { --c: var(--news); }
.stream { --c: var(--repair); }
.call.ok, .span { fill: color-mix(in srgb, var(--c) 18%, var(--panel)); stroke: var(--c); }
.span.lease { stroke-width: 2; }
.call.open { stroke: var(--faint); stroke-dasharray: 3 2; }
.stopped.paused.of-process { fill: color-mix(in srgb, var(--fault) 24%, var(--panel)); }
.outage { fill: var(--fault); opacity: 0.1; }
.write { fill: var(--c); stroke: var(--panel); }
.shown { fill: var(--panel); stroke: var(--c); stroke-width: 1.5; }
.cross, .lane.up, .arrow.lit, path:is(.violation, .overwritten, .agreed) { stroke: var(--c); stroke-width: 1.75; }
.density, .stopped.down { fill: var(--c); fill-opacity: 0.4; }
.stopped.cut { fill: color-mix(in srgb, var(--c) 12%, var(--panel)); stroke-dasharray: 4 2; }
.agreement { fill: color-mix(in srgb, var(--held) 18%, var(--panel)); }
.divergence { fill: color-mix(in srgb, var(--deleted) 40%, var(--panel)); }
.ribbon { fill: color-mix(in srgb, var(--c) 22%, var(--panel)); stroke: var(--c); }
.ribbon.deleted { fill: var(--panel); }
.chosen { stroke: var(--c); stroke-width: 18; stroke-linecap: round; opacity: 0.2; }
.grid { stroke: var(--rule); }
.shade { fill: var(--fault); opacity: 0.06; }
.fault { fill: color-mix(in srgb, var(--fault) 24%, var(--panel)); }
.fault-start { stroke: var(--fault); stroke-width: 3; }
.fault-edge { stroke: var(--fault); opacity: 0.25; }
.late, .checks, path.agreed, .lane.paused { stroke-dasharray: 9 4; }
.arrow.held, .lane.starting, .fault-edge { stroke-dasharray: 2 3; }
.maybe, .ribbon.deleted { stroke-dasharray: 3 2; }
.doubled { stroke-dasharray: 9 3 2 3; }
.replayed { stroke-dasharray: 5 2 1 2 1 2; }
.corrupt { stroke-dasharray: 1 2; }
.crowded { opacity: 0.5; }
.dim { opacity: 0.25; }
.sheet text { font-size: 11px; dominant-baseline: central; fill: var(--ink); }
.sheet text:not(.plain) { stroke: var(--panel); stroke-width: 3.5; stroke-linejoin: round; paint-order: stroke; }
.sheet text.minor:not(.lit) { fill: var(--soft); }
.sheet text:is(.violation, .overwritten, .agreed, .cut) { fill: var(--c); font-weight: 600; }
.sheet text.left { text-anchor: end; }
.sheet text.failed { fill: var(--c); }
.sheet text:is(.caller, .remark) { font-weight: 600; }
.sheet text.node { font-size: 13px; font-weight: 600; }`

export const STYLE: string = `
:root {${LIGHT}
  --text: system-ui, -apple-system, "Segoe UI", Roboto, "Helvetica Neue", "DejaVu Sans", sans-serif;
  --mono: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "DejaVu Sans Mono", monospace;
}
@media (prefers-color-scheme: dark) { :root {${DARK}
} }
* { box-sizing: border-box; }
html { -webkit-text-size-adjust: 100%; text-size-adjust: 100%; }
body { margin: 0; background: var(--paper); color: var(--ink); font: 14px/1.45 var(--text); }
h1, h2, p { margin: 0; }
fieldset { border: 0; margin: 0; min-width: 0; }
:focus-visible { outline: 2px solid var(--news); outline-offset: 2px; }
#states td { white-space: nowrap; }
.mono, code, .time { font-family: var(--mono); font-size: 0.92em; }
.hint { color: var(--soft); }

header, main, footer { max-width: 1800px; margin: 0 auto; padding: 0 24px; }
header { padding-top: 16px; display: grid; grid-template-columns: minmax(0, 1fr) fit-content(55%); gap: 4px 32px; }
.brand { color: var(--soft); font-size: 12px; letter-spacing: 0.02em; }
.brand b { color: var(--ink); font-weight: 650; }
h1 { font-size: 21px; font-weight: 650; letter-spacing: -0.01em; display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px; }
.verdict { font-size: 14px; font-weight: 600; letter-spacing: 0; padding: 2px 10px 2px 8px; border-radius: 6px; border: 1px solid; }
.verdict.broken { color: var(--broken); background: var(--broken-ground); }
.verdict.held { color: var(--held); background: var(--held-ground); }
.finding { max-width: 92ch; margin-top: 4px; overflow-wrap: anywhere; white-space: pre-line; }
.warning { max-width: 92ch; margin-top: 4px; }
.finding b, .warning b { font-weight: 600; }
.finding details > summary { padding: 0; border: 0; }
.beside { display: flex; flex-direction: column; align-items: flex-end; gap: 8px; min-width: 0; }
.facts { color: var(--soft); font-size: 13px; text-align: right; }
.replay { display: flex; align-items: stretch; max-width: 100%; border: 1px solid var(--edge); border-radius: 6px; background: var(--field); overflow: hidden; }
.replay code { padding: 5px 10px; overflow-x: auto; white-space: nowrap; }
.replay button { border-width: 0 0 0 1px; border-radius: 0; }

button, select, input:not([type=checkbox]):not([type=range]) {
  font: inherit; font-size: 13px; color: var(--ink); background: var(--field); border: 1px solid var(--edge);
  border-radius: 6px; padding: 4px 10px; min-height: 30px;
}
button { cursor: pointer; }
button:hover:not(:disabled) { border-color: var(--soft); }
button:disabled { color: var(--soft); border-style: dashed; cursor: default; }
input[type=checkbox] { accent-color: var(--news); margin: 0; }
.chip { display: inline-flex; align-items: center; gap: 6px; min-height: 26px; padding: 2px 9px; font-size: 12.5px; border: 1px solid var(--edge); border-radius: 13px; background: var(--field); cursor: pointer; white-space: nowrap; }
.chip:has(input:not(:checked)) { background: transparent; color: var(--soft); }
.chip:has(:focus-visible) { outline: 2px solid var(--news); outline-offset: 2px; }
.chip :focus-visible { outline: none; }
.chip[aria-pressed=true] { background: var(--ink); color: var(--panel); border-color: var(--ink); }

section { background: var(--panel); border: 1px solid var(--edge); border-radius: 8px; margin-top: 14px; }
h2 { font-size: 14px; font-weight: 650; }
.bar { display: flex; flex-wrap: wrap; align-items: center; gap: 8px 10px; padding: 9px 14px; border-bottom: 1px solid var(--rule); }
.bar .apart { margin-left: auto; padding: 0; display: flex; gap: 6px; align-items: center; }
.bar label:not(.chip) { font-weight: 600; font-size: 13px; }
#summary { display: grid; grid-template-columns: repeat(4, minmax(0, 1fr)); gap: 14px; margin: 14px 0 0; padding: 0; list-style: none; }
#summary li { background: var(--panel); border: 1px solid var(--edge); border-radius: 8px; padding: 9px 14px 10px; }
#summary b { font-size: 16px; font-weight: 650; }
#summary p { font-size: 13px; white-space: pre-line; }
#filters { border: 0; border-top: 1px solid var(--rule); column-gap: 28px; }
#filters fieldset { display: flex; flex-wrap: wrap; align-items: center; gap: 6px; padding: 0; }
#filters b { font-weight: 600; font-size: 13px; margin-right: 4px; }
#findings { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 420px), 1fr)); gap: 0 14px; align-items: start; }
#findings tbody tr { cursor: pointer; }
#findings tbody tr:hover, #findings [aria-current] { background: var(--paper); }
#findings td { overflow-wrap: anywhere; }
#findings td button { border: 0; background: none; padding: 0; min-height: 0; text-align: inherit; }
#faults :is(td, th):nth-child(-n + 2) { width: 1%; white-space: nowrap; text-align: right; }
#losses td button { width: max-content; max-width: 40ch; }
#losses span.hint { white-space: nowrap; }
.more { margin: 6px 14px 10px; }
#key-field { width: 21ch; font-family: var(--mono); }
#key-answer { color: var(--soft); font-size: 12.5px; min-width: 9ch; }
#stage { display: flex; user-select: none; }
#names { flex: none; border-right: 1px solid var(--rule); text-anchor: end; }
#plot { flex: 1; min-width: 0; position: relative; overflow: hidden; touch-action: pan-y; cursor: grab; outline-offset: -3px; }
#plot.pointing { cursor: pointer; }
#plot:active { cursor: grabbing; }
#picture { display: block; width: 100%; pointer-events: none; }
#card { position: absolute; z-index: 2; max-width: min(420px, 80%); padding: 7px 11px 8px; background: var(--panel); border: 1px solid var(--soft); border-radius: 6px; box-shadow: 0 4px 16px rgb(0 0 0 / 0.16); font-size: 13px; pointer-events: none; }
#card p { overflow-wrap: anywhere; margin-top: 2px; }
.time { color: var(--soft); margin-right: 10px; white-space: nowrap; }
#selected b { margin-right: 10px; }
#selected { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 18px; min-height: 45px; padding: 8px 14px; border-top: 1px solid var(--rule); font-size: 13px; overflow-wrap: anywhere; }
#selected .keys { display: flex; flex-wrap: wrap; gap: 6px; align-items: center; }
.legend { display: flex; flex-wrap: wrap; gap: 4px 18px; padding: 8px 14px; border-top: 1px solid var(--rule); color: var(--soft); font-size: 12.5px; list-style: none; margin: 0; }
.legend li { display: inline-flex; align-items: center; gap: 6px; }
.legend svg { flex: none; }
${SHEET}

#moment-slider { flex: 1 1 320px; min-width: 160px; accent-color: var(--ink); }
#moment-time { width: 12ch; text-align: right; font-family: var(--mono); }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-size: 13px; font-variant-numeric: tabular-nums; }
th { text-align: left; font-weight: 600; white-space: nowrap; }
thead th { color: var(--soft); font-weight: 500; font-size: 12px; }
#trace :is(td, th):first-child, #states :is(td, th):nth-child(n + 6), #vectors :is(td, th) + * { text-align: right; }
td, th { padding: 4px 14px; border-top: 1px solid var(--rule); vertical-align: top; }
thead th { border-top: 0; padding-top: 8px; }
.away td, .away th { color: var(--soft); }
.process::before { content: "● "; color: var(--held); }
.process.paused::before { content: "‖ "; color: var(--paused); }
.process.down::before { content: "✕ "; color: var(--broken); }
.process.starting::before { content: "○ "; color: var(--soft); }
.letter { display: inline-block; width: 18px; height: 18px; line-height: 17px; margin-right: 8px; border-radius: 4px; border: 1px solid var(--soft); text-align: center; font: 600 11px/17px var(--text); }
.letter-A { background: var(--value-1); border-color: var(--value-1); color: var(--panel); }
.letter-B { background: transparent; border: 1px solid var(--value-2); color: var(--ink); box-shadow: inset 0 -4px 0 var(--value-2); }
.letter-C { background: transparent; border: 1px solid var(--value-3); color: var(--ink); box-shadow: inset 0 4px 0 var(--value-3); }
.letter-D { background: transparent; border: 2px solid var(--value-4); color: var(--ink); line-height: 14px; }
.behind { background: var(--lit); }
.behind small { color: var(--broken); }
details > summary { padding: 8px 14px; cursor: pointer; font-size: 13px; color: var(--soft); border-top: 1px solid var(--rule); }
section > details > summary { border-top: 0; color: var(--ink); }
section > details[open] > summary { border-bottom: 1px solid var(--rule); }
summary h2 { display: inline; }

#trace td { padding-top: 2px; padding-bottom: 2px; overflow-wrap: anywhere; }
#trace td:first-child { width: 9ch; }
#trace .where { white-space: nowrap; font-weight: 600; width: 12ch; }
#trace tbody tr { cursor: pointer; }
#trace tbody tr:hover { background: var(--paper); }
#trace button.time { border: 0; background: none; padding: 0; margin: 0; min-height: 0; color: var(--soft); }
#trace .lit { background: var(--lit); }
#trace [aria-current] { box-shadow: inset 3px 0 0 var(--ink); background: var(--paper); }
#trace .broken td { background: var(--broken-ground); color: var(--broken); font-weight: 600; }
footer { color: var(--soft); font-size: 12.5px; padding-top: 14px; padding-bottom: 32px; }
kbd { font: 12px var(--mono); border: 1px solid var(--edge); border-bottom-width: 2px; border-radius: 4px; padding: 0 5px; background: var(--panel); color: var(--ink); }

@media (max-width: 900px) {
  header { grid-template-columns: minmax(0, 1fr); }
  .beside { align-items: flex-start; }
  .facts { text-align: left; }
  header, main, footer { padding-left: 12px; padding-right: 12px; }
  .bar .apart { margin-left: 0; flex-wrap: wrap; }
  #summary { grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 8px; }
  #summary b { font-size: 14px; }
  td, th { padding-left: 8px; padding-right: 8px; }
}
@media (max-width: 600px) {
  :is(#losses, #trace) tr { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); border-top: 1px solid var(--rule); }
  :is(#losses, #trace) :is(td, th) { border-top: 0; }
  #losses td:first-child, #trace td:last-child { grid-column: 1 / -1; }
  #losses th:first-child, #trace th:last-child { position: absolute; clip-path: inset(50%); }
  #losses td button { width: auto; max-width: 100%; font-weight: 600; }
  #losses .hint { display: block; }
  #trace tr { grid-template-columns: auto minmax(0, 1fr); }
}
@media (prefers-reduced-motion: no-preference) { button, .chip { transition: border-color 0.12s; } }
@media print { .bar, footer { display: none; } section { border: 0; } }
`
