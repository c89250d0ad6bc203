/** The style sheet of pages about a history, with light and dark colours. No information depends on colour alone. */
export const style = `
:root {
  color-scheme: light dark;
  --paper: #f7f6f3; --card: #ffffff; --ink: #1d2024; --soft: #5d636b; --line: #e2e0da; --ground: #f3f2ee;
  --ok: #2f6b8a; --ok-soft: #a9c8d8; --fail: #a86208; --info: #7a4fa8; --good: #256c45; --bad: #b3261e; --warn: #8a5a00;
  --good-ground: #e7f2eb; --bad-ground: #fbe9e7; --warn-ground: #faf0dc;
  --sans: ui-sans-serif, system-ui, -apple-system, "Segoe UI", Roboto, "Noto Sans", "Liberation Sans", sans-serif;
  --mono: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, "Noto Sans Mono", "Liberation Mono", monospace;
}
@media screen and (prefers-color-scheme: dark) {
  :root {
    --paper: #121417; --card: #1a1d22; --ink: #e8e6e1; --soft: #a0a6ae; --line: #30353c; --ground: #20242a;
    --ok: #6aaccb; --ok-soft: #2f566a; --fail: #e0a34f; --info: #b794e0; --good: #7fcb9f; --bad: #f28b82; --warn: #e5b95c;
    --good-ground: #17291f; --bad-ground: #321b1a; --warn-ground: #2d2514;
  }
}
* { box-sizing: border-box }
body { margin: 0; background: var(--paper); color: var(--ink); font: 15px/1.5 var(--sans); overflow-wrap: break-word; -webkit-text-size-adjust: 100% }
main { max-width: 1216px; margin: 0 auto; padding: 16px 24px 64px }
code, .mono { font-family: var(--mono); font-size: 0.92em }
a { color: var(--ok) }
h1 { font-size: 23px; line-height: 1.3; font-weight: 660; margin: 10px 0 6px; text-wrap: pretty }
h2 { font-size: 18px; line-height: 1.3; font-weight: 620; margin: 0 0 4px }
h3 { font-size: 15px; font-weight: 600; margin: 20px 0 2px }
.panel { background: var(--card); border: 1px solid var(--line); border-radius: 12px; padding: 18px 24px; margin-top: 16px }
.panel h2:not(:first-child) { margin-top: 24px }
.note { color: var(--soft); font-size: 13.5px; margin: 6px 0; max-width: 78em; text-wrap: pretty }
.lead { font-size: 16px; margin: 4px 0; text-wrap: pretty }
.note:empty, .lead:empty { display: none }
.verdict { border-top: 5px solid var(--tone) }
.verdict > p:first-child { margin: 0 }
.tone-good { --tone: var(--good); --tone-ground: var(--good-ground) }
.tone-bad { --tone: var(--bad); --tone-ground: var(--bad-ground) }
.tone-warn { --tone: var(--warn); --tone-ground: var(--warn-ground) }
.badge { display: inline-flex; gap: 8px; padding: 2px 12px; border-radius: 99px; border: 1px solid var(--tone); color: var(--tone); background: var(--tone-ground); font-weight: 680; letter-spacing: 0.05em; text-transform: uppercase }
.class { margin-left: 8px; color: var(--soft) }
.picture { display: grid; grid-template-columns: max-content minmax(0, 1fr) minmax(0, 1fr); margin: 16px 0 0; font-size: 13.5px; line-height: 20px; --response: color-mix(in srgb, var(--soft) 45%, transparent); --shade: color-mix(in srgb, var(--fail) 9%, transparent) }
.picture > * { grid-column: 1 / -1 }
.row { display: grid; grid-template-columns: subgrid; border-bottom: 1px solid var(--line) }
.when { padding: 5px 14px 5px 0; text-align: right; color: var(--soft); font-size: 12.5px; font-variant-numeric: tabular-nums } .when:empty { padding: 0 }
.row .what { padding: 5px 18px 5px 0 }
:is(.core, .operation) .says { font-family: var(--mono); font-size: 12.5px }
.says { margin-right: 4px }
.fault b::after { content: " ·" }
.copy .says { color: var(--soft) }
.row small { display: inline-block; color: var(--soft); font-size: 12px }
.row strong { color: var(--bad); font-weight: 620; display: block }
.track { position: relative; min-height: 30px; background: var(--behind) }
.bar { position: absolute; top: 6px; height: 18px; min-width: 3px; border-radius: 3px; overflow: hidden; white-space: nowrap; text-overflow: ellipsis; text-indent: 8px; font: 12px/18px var(--sans); background: var(--ok); color: var(--card) }
.bar:is(.earlier, .later) { clip-path: polygon(var(--left, 0px) 0, calc(100% - var(--right, 0px)) 0, 100% 50%, calc(100% - var(--right, 0px)) 100%, var(--left, 0px) 100%, 0 50%) }
.bar.earlier { --left: 7px; text-indent: 12px } .bar.later { --right: 7px }
.operation .bar { background: var(--ok-soft) } .wrong .bar { background: var(--bad) }
.bar.open { background: linear-gradient(90deg, var(--info), transparent); color: var(--info); text-align: right; font-weight: 700 }
.event .bar { top: 9px; width: 12px !important; height: 12px; margin-left: -6px; border-radius: 2px; background: var(--bad); rotate: 45deg }
.fault .bar { background: var(--fail); font-weight: 600 }
.leader .bar { background: color-mix(in srgb, var(--good) 26%, var(--card)); color: var(--ink) }
.context .bar { background: color-mix(in srgb, var(--soft) 24%, var(--card)); color: var(--ink) }
.node-lane { background: var(--ground) } .row.node-lane :is(.what, .when) { padding-block: 2px } .node-lane .says { color: var(--soft); font-size: 12.5px }
.node-lane .track { min-height: 24px } .node-lane .bar { top: 3px; text-indent: 5px; font-size: 11px; color: var(--ink) }
.node-lane .is-leader { background: color-mix(in srgb, var(--good) 34%, var(--card)) } .node-lane .is-candidate { background: color-mix(in srgb, var(--info) 30%, var(--card)) }
.node-lane .bar { container-type: inline-size } @container (width < 68px) { .node-lane .bar span { display: none } }
.node-lane .is-dead { background: var(--bad); color: var(--card) } .node-lane .is-paused { background: var(--soft); color: var(--card) }
.node-lane .bar.is-isolated { top: 19px; height: 4px; border-radius: 0; background: repeating-linear-gradient(90deg, var(--fail) 0 5px, transparent 5px 8px) }
.copy .bar { border-left: 2px solid var(--soft); border-radius: 0; background: var(--ground); color: var(--ink); text-indent: 5px; text-align: left; font-family: var(--mono); font-weight: 400 }
.axis { color: var(--soft); font-size: 12px; border-color: var(--soft) }
.axis .what { grid-column: 1 / 3; padding-block: 0 4px; text-align: right; font-style: italic }
.axis .track { min-height: 24px; background: none }
.axis span { --at: 50%; position: absolute; height: 100%; translate: calc(-1 * var(--at)); white-space: nowrap; font-variant-numeric: tabular-nums; background: linear-gradient(var(--soft) 0 0) var(--at) 100% / 1px 5px no-repeat }
.axis .first { --at: 0% } .axis .last { --at: 100% }
.cycle { display: grid; grid-template-columns: 22px minmax(0, 1fr); width: fit-content; margin-top: 8px; font-size: 13.5px }
.cycle > * { grid-column: 2 }
.cycle .transaction { padding: 4px 10px; border: 1px solid var(--soft); border-radius: 7px }
.cycle .edge { position: relative; margin-left: 19px; padding: 8px 0 10px 14px; border-left: 2px solid var(--bad) }
.cycle .edge::after, .cycle .back::after { content: ""; position: absolute; border: 6px solid transparent }
.cycle .edge::after { left: -7px; bottom: -7px; border-top: 9px solid var(--bad) }
.cycle .edge.closing { margin-left: 0; padding-left: 35px; border: 0; background: linear-gradient(var(--bad) 0 0) 19px 0 / 2px 100% no-repeat, linear-gradient(var(--bad) 0 0) 0 100% / 21px 2px no-repeat } .cycle .closing::after { content: none }
.cycle .back { position: relative; grid-column: 1; margin-top: 14px; border: 2px solid var(--bad); border-right: 0; border-radius: 8px 0 0 8px }
.cycle .back::after { top: -7px; right: -7px; border-left: 9px solid var(--bad) }
figure { margin: 14px 0 0 }
.op-number { display: inline-block; min-width: 19px; padding: 0 4px; border-radius: 99px; border: 1px solid var(--soft); font-size: 12px; line-height: 17px; text-align: center; font-weight: 650 }
.wrong .op-number { border-color: var(--bad); color: var(--bad) }
.proof { margin-top: 12px }
summary { cursor: pointer; font-weight: 600 }
.proof ol { margin: 4px 0 0; padding: 0; list-style: none; font-size: 13.5px }
.proof li { padding: 2px 0 }
.proof .refused { color: var(--bad) }
.wide { overflow-x: auto }
table { border-collapse: collapse; width: 100%; font-size: 13.5px }
th, td { text-align: left; vertical-align: top; padding: 6px 16px 6px 0; border-bottom: 1px solid var(--line) }
thead th { color: var(--soft); font-weight: 500; font-size: 12.5px }
@media (max-width: 700px) {
  main { padding: 8px 8px 40px } .panel { padding: 12px } h1 { font-size: 19px } .lead { font-size: 15px }
  .class { display: block; margin: 6px 0 0; font-size: 13px }
  .picture { grid-template-columns: max-content minmax(0, 1fr) }
  .when { padding: 4px 10px 0 0 } .row .what { padding: 4px 0 0 } .axis .what { text-align: left; padding: 0 }
  .track { grid-column: 1 / -1; min-height: 26px } .bar { top: 3px } .event .bar { top: 6px } .wide-only { display: none }
}
@media print {
  body { font-size: 11px; print-color-adjust: exact; -webkit-print-color-adjust: exact }
  main { max-width: none; padding: 0 } .panel { border: 0 } .row, tr { break-inside: avoid }
}
`
