/** The style sheet of reports: that of the checker's pages, and what only reports have. */
import { style as common } from 'porcupine-ts/visualize'

export const style = `${common}
:root { --tint0: #c2574a; --tint1: #4f6fb5; --tint2: #5b8a3c; --tint3: #a06a9c }
@media screen and (prefers-color-scheme: dark) { :root { --tint0: #e2796c; --tint1: #7f9fe6; --tint2: #93c26d; --tint3: #cf97ca } }
.picture { --stale: color-mix(in srgb, var(--bad) 22%, var(--card)) }
.repeat .flag { white-space: nowrap }
.quiet { color: var(--soft) }
.good { color: var(--good) } .bad { color: var(--bad) }
.output { margin: 8px 0; padding: 8px 14px; border-radius: 9px; background: var(--ground); font: 12px/1.6 var(--mono); overflow-x: auto }
.repeat { display: flex; border: 1px solid var(--line); border-radius: 9px; background: var(--ground); overflow: hidden }
.repeat pre { flex: 1; margin: 0; padding: 8px 14px; font: 13.5px/1.5 var(--mono); white-space: pre-wrap; overflow-wrap: anywhere }
.repeat button { border: 0; border-left: 1px solid var(--line); border-radius: 0; background: none; font: 600 13px var(--sans); min-width: 84px }
#problems { margin: 8px 0; padding-left: 22px; font-size: 14px } #problems li { margin: 6px 0; overflow-wrap: anywhere }
.notes { margin: 12px 0 0; padding: 10px 16px 10px 32px; background: var(--warn-ground); border-radius: 9px; font-size: 14px }
dl { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 4px 18px; font-size: 13.5px; margin: 8px 0 }
dl div { display: contents }
dt { color: var(--soft) }
dd { margin: 0 }
.drawing { overflow-x: auto }
svg { display: block; width: 100%; min-width: 760px; height: auto; font: 12px var(--sans); fill: var(--ink); font-variant-numeric: tabular-nums }
.time { fill: var(--soft); font-size: 11.5px }
.pause { stroke: var(--soft); stroke-dasharray: 1 5; opacity: 0.7 }
.life { stroke: var(--soft); stroke-width: 1.3 }
.node { font-size: 15px; font-weight: 640 }
.state.leader { fill: var(--ok-soft); stroke: var(--ok); stroke-width: 0.8 }
.state.paused, .state.dead { fill: var(--card); stroke: var(--bad); stroke-dasharray: 3 2 }
[data-type] { --way: var(--soft) }
[data-type^="append"] { --way: var(--ok) } [data-type*="vote"] { --way: var(--info) } [data-type^="snapshot"] { --way: var(--good) }
.message { stroke: var(--way); stroke-width: 1.3 } .message[data-type$="-reply"] { stroke-dasharray: 5 3 } .message:hover { stroke-width: 3 }
.cross { fill: none; stroke: var(--bad); stroke-width: 2 }
.label { font-size: 10.5px; fill: var(--way, var(--ink)); paint-order: stroke; stroke: var(--card); stroke-width: 6px }
.mark .label { font-weight: 620 }
.mark circle { fill: var(--card); stroke: var(--ink); stroke-width: 1.4 }
.mark.op circle, .mark.op .label, text.failure { fill: var(--bad) }
line.failure { stroke: var(--bad); stroke-width: 1.6 }
text.failure { font-size: 11px; font-weight: 640; paint-order: stroke; stroke: var(--card); stroke-width: 4px }
#faults details { margin-top: 10px }
#faults :is(td:nth-child(3), td:nth-child(4), td:last-child) { white-space: nowrap }
@media (min-width: 701px) { .narrow-only { display: none } }
@media (max-width: 700px) {
  th, td { padding-right: 8px; font-size: 12px }
  .repeat pre { padding: 8px 10px; font-size: 12.5px } .repeat button { min-width: 0 }
  #faults thead { display: none } #faults tr { display: block; padding: 6px 0; border-bottom: 1px solid var(--line) }
  #faults :is(th, td) { display: block; padding: 0 10px 0 0; border: 0 } #faults td:is(:nth-child(3), :nth-child(4)) { display: inline-block }
  #faults td[data-name]::before { content: attr(data-name) " "; color: var(--soft) }
}
@media print { svg { min-width: 0 } .repeat button { display: none } }
`
