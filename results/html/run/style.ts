/** The style sheet of reports: that of the checker's pages, and what only reports have. */
import { style as common } from 'porcupine-ts/visualize'

export const style = `${common}
:root { --tint0: #c2574a; --tint1: #4f6fb5; --tint2: #5b8a3c; --tint3: #8d5589; --fail: #985806; --chosen: color-mix(in srgb, var(--ok) 14%, var(--card)) }
@media screen and (prefers-color-scheme: dark) { :root { --tint0: #e2796c; --tint1: #7f9fe6; --tint2: #93c26d; --tint3: #cf97ca; --fail: #e0a34f } }
.picture { --stale: color-mix(in srgb, var(--bad) 22%, var(--card)); --shade: color-mix(in srgb, var(--fail) 5%, transparent) }
.fault .bar { background: color-mix(in srgb, var(--fail) 32%, var(--card)); color: var(--ink); font-weight: 400 }
/* The last value wraps out of sight if it has no room, because its row states it whole. */
.copy .bar:last-child { display: flex; flex-wrap: wrap } .copy .bar:last-child::before { content: ""; width: 1px; height: 100% }
.flag { white-space: nowrap } .picture a:not([href]) { color: inherit }
.contents { position: sticky; top: 0; z-index: 2; display: flex; align-items: center; gap: 14px; height: 34px; margin: -4px 0 -12px; padding: 0 4px; background: var(--paper); font-size: 13px; white-space: nowrap }
.contents div { flex: 1; display: flex; gap: 16px; overflow-x: auto; scrollbar-width: none } .contents a { padding: 6px 0; text-decoration: none }
.contents .keys { display: none } .headline > p:first-child { margin: 0 } .evidence > .panel { padding: 0; border: 0 }
html:has(.contents) { scroll-padding-top: 38px }
html:not(.has-program) :is(.other-failure:not(:target), main:has(.other-failure:target) #outcome) { display: none } .other-failure { scroll-margin-top: 100vh }
.quiet { color: var(--soft) }
.good { color: var(--good) } .bad { color: var(--bad) }
.output { margin: 8px 0; padding: 8px 14px; border-radius: 9px; background: var(--ground); font: 12px/1.6 var(--mono); overflow-wrap: anywhere } pre.output { white-space: pre-wrap }
.clues { list-style: none; overflow-wrap: anywhere } .clues li { padding-left: 2ch; text-indent: -2ch } .clues a { text-decoration: none }
.trail { margin: 8px 0; padding: 4px 14px 8px; border-radius: 9px; background: var(--ground); overflow-wrap: anywhere }
.panel .trail > h2 { margin: 6px 0 2px; font: 600 13.5px/1.4 var(--sans); color: var(--ink); letter-spacing: 0; text-transform: none }
.trail :is(li, th, td) { font: 12px/18px var(--mono) } .trail :is(time, small, thead th) { color: var(--soft); font-size: 12px }
.trail ol { display: grid; grid-template-columns: max-content minmax(0, 1fr); column-gap: 14px; margin: 0 -8px; padding: 0; list-style: none }
.trail :is(li, li > *) { display: grid; grid-column: 1 / -1; grid-template-columns: subgrid } .trail li > * { padding: 0 8px; color: inherit; outline-offset: -1px; user-select: text } .trail time { text-align: right }
.trail table { width: auto; margin: 0 } .trail :is(th, td) { padding: 0 22px 0 0; white-space: nowrap; letter-spacing: 0; text-transform: none } .trail tbody th { color: var(--ink) }
.trail .copies { display: flex; flex-wrap: wrap; align-items: end; gap: 2px 24px; margin-bottom: 4px } .trail .wide { margin: 0; max-width: 100% } .trail .note { margin: 0; font-size: 12px }
.trail li a, .trail td a:not(:hover) { text-decoration: none } .trail li a:hover { background: var(--chosen) }
.trail time + div { display: flex; flex-wrap: wrap; column-gap: 14px } .trail small { min-width: 0 }
.frames { margin: 0; padding: 0; list-style: none; font: 11px/16px var(--mono); overflow-wrap: anywhere }
.frames p { margin: 0; padding: 1px 12px; color: var(--soft) } .frames b { color: var(--ink) } .frames li + li:has(code) { border-top: 1px solid var(--line) }
.frames div { display: grid; grid-template-columns: 6ch minmax(0, 1fr); gap: 10px; padding-right: 8px } .frames [aria-current] { background: var(--warn-ground); box-shadow: inset 3px 0 var(--warn) }
.frames i { color: var(--soft); font-style: normal; text-align: right } .frames code { padding-left: 4ch; text-indent: -4ch; font: inherit; white-space: pre-wrap }
#circumstances { margin: 8px 0; font-size: 14px } #circumstances ul { margin: 4px 0 }
.repeat { display: flex; border: 1px solid var(--line); border-radius: 9px; background: var(--ground); overflow: hidden }
.repeat pre { flex: 1; min-width: 0; user-select: all; margin: 0; padding: 8px 14px; font: 13.5px/1.5 var(--mono); white-space: pre-wrap; overflow-wrap: anywhere }
.repeat button { border: 0; border-left: 1px solid var(--line); border-radius: 0; background: none; font: 600 13px var(--sans); min-width: 84px }
#problems { margin: 8px 0; padding-left: 22px; font-size: 14px } #problems li { margin: 6px 0; overflow-wrap: anywhere }
.notes { margin: 12px 0 0; padding: 10px 16px 10px 32px; background: var(--warn-ground); border-radius: 9px; font-size: 14px }
dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 4px 18px; font-size: 13.5px; margin: 8px 0 }
dl > div { display: contents }
dt { color: var(--soft) }
dd { margin: 0 }
.flow { --time: 60px; --lanes: min(42%, var(--nodes) * 84px); border: 1px solid var(--line); border-radius: 9px; overflow: hidden; font-size: 12.5px; font-variant-numeric: tabular-nums }
.flow-head, .flow-row { display: grid; grid-template-columns: var(--time) var(--lanes) minmax(0, max-content) auto; white-space: nowrap }
.flow-head { align-items: center; padding: 3px 0; border-bottom: 1px solid var(--line); background: var(--ground) }
.flow-head, .flow-scroller { scrollbar-gutter: stable; scrollbar-width: thin; overflow: hidden }
.flow-lanes { display: flex; text-align: center; font-size: 13.5px; line-height: 16px } .flow-lanes b { flex: 1; min-width: 0; overflow: hidden }
.flow-lanes small { display: block; height: 16px; font-size: 11px; font-weight: 400; color: var(--bad) } .flow-lanes .is-leader { color: var(--ok) } .flow-lanes .is-cut-off { color: var(--warn) }
.many-nodes .flow { --lanes: 48% } .many-nodes .flow-lanes b { display: flex; align-items: center; writing-mode: vertical-rl; font-size: 10px } .many-nodes .flow-lanes small { display: none }
.flow-rows { position: relative }
.flow-rows svg { position: absolute; top: 0; left: var(--time); width: var(--lanes); pointer-events: none }
.flow-row { height: 24px; line-height: 24px; color: var(--way, var(--ink)) }
.flow time { padding-right: 6px; color: var(--soft); font-size: 11.5px; font-weight: 400; text-align: right }
.flow-row > span { grid-column: 3; overflow: hidden; text-overflow: ellipsis }
.flow-row i { margin-right: 3px; color: var(--soft); font: 11.5px var(--mono) }
.flow-row > span small { color: var(--soft); font-size: 11px; font-weight: 400 }
.flow-row em { padding: 0 6px; color: var(--fail); font-style: normal } .is-lost em { color: var(--bad) }
.flow-row.is-event { font-weight: 600 } .flow-row.is-op { color: var(--bad); font-weight: 600 }
.flow-row.is-pause { color: var(--soft); font-size: 11.5px; background: radial-gradient(circle, var(--soft) 0.6px, transparent 1px) var(--time) 50% / 6px 6px repeat-x } .is-pause > span { padding: 0 6px; margin-left: -6px; background: var(--card) }
.flow-row:is(.is-fault, .is-heal) { background: var(--warn-ground); color: var(--warn); font-weight: 600 }
.flow-row.is-failure { background: var(--bad-ground); color: var(--bad); font-weight: 640; border-block: 1px solid var(--bad); line-height: 22px }
.flow-row.is-quoted { background: var(--bad-ground); font-weight: 640 } .is-quoted .op-number { border-color: var(--bad); background: var(--bad); color: var(--card) }
[data-type] { --way: var(--ink) }
[data-type^="append"], [data-type^="heartbeat"] { --way: var(--ok) } [data-type*="vote"] { --way: var(--info) } [data-type^="snapshot"] { --way: var(--good) }
.life { stroke: var(--soft); opacity: 0.6 }
.state { translate: -4px }
.state.is-leader { fill: var(--ok-soft); stroke: var(--ok); stroke-width: 0.8 }
.state.is-cut-off { width: 20px; translate: -10px; fill: var(--fail); opacity: 0.16 }
.state:is(.is-paused, .is-dead) { fill: var(--card); stroke: var(--bad); stroke-dasharray: 3 2 }
.flow .arrow { stroke: var(--way); stroke-width: 1.2 } .arrow[data-type$="-reply"] { stroke-dasharray: 5 3 } .arrow.is-heartbeat { opacity: 0.5 }
.flow .arrow.is-quoted { stroke: var(--bad); stroke-width: 2 } .flow .arrow.is-related { stroke-width: 2.6; opacity: 1 }
.cross { fill: none; stroke: var(--bad); stroke-width: 2 }
.flow circle { fill: var(--card); stroke-width: 1.4 } circle.is-event { stroke: var(--ink) } .flow circle.is-op { fill: var(--bad) }
#faults details { margin-top: 10px }
#faults :is(td:nth-child(3), td:nth-child(4), td:last-child) { white-space: nowrap }
@media (min-width: 701px) { .narrow-only { display: none } }
@media (max-width: 700px) {
  .flow { --time: 42px; --lanes: min(40%, var(--nodes) * 32px); margin-inline: -10px; font-size: 11.5px }
  .flow time { padding-right: 2px; font-size: 10.5px } .flow-row .way, .flow-row em { display: none } .flow-lanes { font-size: 12px } .flow-lanes small { font-size: 9px }
  th, td { padding-right: 8px; font-size: 12px }
  .repeat pre { padding: 8px 10px; font-size: 12.5px } .repeat button { min-width: 0 }
  #faults thead { display: none } #faults tr { display: block; padding: 6px 0; border-bottom: 1px solid var(--line) }
  #faults :is(th, td) { display: block; padding: 0 10px 0 0; border: 0 } #faults td:is(:nth-child(3), :nth-child(4)) { display: inline-block }
  #faults td[data-name]::before { content: attr(data-name) " "; color: var(--soft) }
}
@media print { .contents, .repeat button { display: none } }
`
