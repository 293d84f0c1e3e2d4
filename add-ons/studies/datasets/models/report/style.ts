/** What a model's report adds to the style of all reports. Lines are borders, which printers keep. */
export const MODEL_STYLE = `
h1, h2, p, li, .forest-row { overflow-wrap: anywhere; }
table { width: 100%; margin: 1.25rem 0; font-variant-numeric: tabular-nums; }
caption, figcaption { color: var(--text); font-size: .92rem; font-weight: 600; }
th[scope=row] { min-width: 7rem; overflow-wrap: anywhere; }
td, th + th { text-align: right; }
td { white-space: nowrap; }
.patients { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(18rem, 100%), 1fr)); gap: 0 2.5rem; }

.flow { margin: 0; padding: 0; list-style: none; font-size: .92rem; line-height: 1.3; }
.flow p { margin: 0; padding: .35rem .6rem; border: 1px solid var(--quiet); border-radius: 4px; }
.flow b { display: block; }
.stage { width: 60%; position: relative; }
li + .stage::before { content: ''; display: block; height: 1.2rem; margin-left: 2rem; border-left: 1px solid var(--quiet); }
li + .stage::after {
  content: ''; position: absolute; top: calc(1.2rem - 9px); left: calc(2rem - 3px); width: 6px; height: 6px;
  border: solid var(--quiet); border-width: 0 1px 1px 0; rotate: 45deg;
}
.exclusion {
  display: grid; grid-template-columns: 1.5rem 1fr; align-items: center;
  margin-left: 2rem; padding-top: .6rem; border-left: 1px solid var(--quiet);
}
.exclusion::before { content: ''; border-top: 1px solid var(--quiet); }

.forest-row { display: grid; grid-template-columns: 3fr 5fr 3fr; align-items: center; gap: 1rem; font-size: .92rem; }
.forest svg { width: 100%; height: 2rem; min-height: 100%; overflow: visible; fill: var(--bar0); stroke: var(--bar0); stroke-width: 2; }
.no-effect { stroke: var(--quiet); stroke-width: 1; stroke-dasharray: 4; }
.ticks { grid-column: 2; display: grid; grid-template-columns: 1fr auto 1fr; border-top: 1px solid var(--quiet); }
.forest span:last-child { text-align: right; }

@page { margin: 18mm; }
@media print {
  html { font-size: 10pt; }
  body { padding: 0; font-size: 1rem; }
  .scroll { overflow: visible; }
  td { white-space: normal; }
  table, tr, .opening { break-inside: avoid; }
}
`
