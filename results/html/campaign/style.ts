/** The style sheet and the icon of a campaign's site and of `serve`. */
import { style } from '../run/style.ts'

/** For a table whose columns have no room side by side. */
const rowsAsLists = `
thead { display: none }
tr { display: block; padding: 10px 0; border-bottom: 1px solid var(--line) }
td { display: inline-block; max-width: none; padding: 2px 14px 2px 0; border: 0 }
td[data-name]::before { content: attr(data-name) " "; color: var(--soft) }
td:has(> div, > details) { display: block } td:empty { display: none }`

export const siteStyle = `${style}
main:has(.search, .campaign-list, #figures) { max-width: 1560px }
.top { display: flex; flex-wrap: wrap; gap: 4px 20px }
h1 { margin: 0 0 10px } h1 .badge { font-size: 14px; vertical-align: middle }
.top a { text-decoration: none } .top a:hover { text-decoration: underline }
td .badge { padding: 1px 10px 1px 8px; gap: 6px; font-size: 12.5px; white-space: nowrap }
.chips { display: flex; flex-wrap: wrap; gap: 8px; margin: 4px 0 16px }
.chips a { padding: 3px 12px; border: 1px solid var(--line); border-radius: 99px; color: var(--ink); text-decoration: none; font-size: 13.5px }
.chips a:hover, .chips [aria-current] { background: var(--ground) } .chips [aria-current] { border-color: var(--ink); font-weight: 650 }
time { white-space: nowrap } details { margin-top: 14px } summary { cursor: pointer; color: var(--soft) }
.search { display: flex; gap: 8px; margin: 0 0 18px; max-width: 640px }
.search input[type=search] { flex: 1; min-width: 0 }
.search input, button { font: 14px var(--sans); color: var(--ink); background: var(--card); border: 1px solid var(--line); border-radius: 7px; padding: 6px 12px }
:focus-visible { outline: 2px solid var(--ok); outline-offset: 2px }
thead a { color: inherit } thead th { vertical-align: bottom } th, td { overflow-wrap: break-word }
button { cursor: pointer; white-space: nowrap } .compare { margin: 0 0 8px; text-align: right }
td:first-child { max-width: 340px }
.run-list td:first-child { width: 38%; max-width: none; font: 12.5px/1.5 var(--mono); overflow-wrap: anywhere } .run-list td > div { font: 14px/1.5 var(--sans) } .run-list td { padding-right: 10px }
.run-list td[data-name=seed] { font-size: 12px; min-width: 12ch; overflow-wrap: anywhere } .run-list time { display: inline-block; min-width: 10ch; white-space: normal }
td code { display: inline-block; font-size: 12.5px; overflow-wrap: anywhere }
.tested [data-name=state] { white-space: nowrap } .tested td:first-child, .tested [data-name=why] { min-width: 22ch }
.tone-quiet { --tone: var(--soft); --tone-ground: var(--ground) }
.verdict h1 { margin: 10px 0 6px } h1, h2, h3, dd, .class { overflow-wrap: anywhere }
.frames { margin: 8px 0; border: 1px solid var(--line); border-radius: 9px; overflow: hidden; font-size: 12px; line-height: 18px }
.figures { display: flex; flex-wrap: wrap; gap: 2px 22px; margin: 6px 0 0; color: var(--soft) } .figures b { color: var(--ink) }
.notice { margin: 10px 0 0; padding: 8px 14px; border-radius: 9px; background: var(--warn-ground); font-size: 14px; white-space: pre-wrap }
.latest { border-left: 5px solid var(--tone, var(--soft)); padding: 14px 20px } .panel.latest h2 { margin: 0; font-size: 21px } .latest .badge { margin-right: 6px; font-size: 14px; vertical-align: middle }
.latest h2 a { color: inherit } .latest h2 a:not(:hover) { text-decoration: none } :is(.latest, .finding) > .note { margin: 4px 0 0 } .finding h2 small { color: var(--soft); font-size: 13.5px; font-weight: 400 }
.finding { border-left: 5px solid var(--tone); padding: 14px 20px; margin-top: 12px }
.finding header { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px }
.panel.finding header h2 { flex: 1 1 260px; margin: 0; font-size: 17px } .finding header h2 a:not(:hover) { text-decoration: none }
.finding .badge { font-size: 12px; padding: 1px 10px } .badge.is-new { background: var(--tone); color: var(--card) }
.finding .story { margin: 6px 0; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden }
.finding dl { margin: 6px 0 0; gap: 2px 18px } .finding .repeat { margin-top: 3px } .finding .repeat pre { padding-block: 5px }
.group { margin: 22px 0 0; font-size: 15px; color: var(--soft) }
.nights { display: inline-flex; align-items: baseline; gap: 2px } .nights small { margin-right: 5px; color: var(--soft) }
.nights span { width: 7px; height: 4px; border-radius: 2px; background: var(--soft) }
.nights .bad { height: 15px; background: var(--bad) } .nights .good { height: 7px; border-radius: 50%; background: var(--good) }
#tested { margin: 6px 0 0 } .warn { color: var(--warn) }
.overview { display: grid; grid-template-columns: minmax(0, 5fr) minmax(0, 8fr) minmax(0, 5fr); gap: 12px; margin-top: 12px; font-size: 13.5px }
.overview .panel { margin: 0; padding: 14px 18px } .overview h2 { font-size: 16px; margin-bottom: 8px } .overview details { margin: 0 }
.bars { display: grid; grid-template-columns: minmax(0, max-content) minmax(30px, 1fr) max-content; gap: 1px 10px; align-items: center; margin: 0; padding: 0 }
.bars li { display: contents } .bars b { text-align: right; font-variant-numeric: tabular-nums }
${Array.from({ length: 101 }, (_none, percent) => `.share-${percent} { --share: ${percent / 100} }`).join(' ')}
.bars i { width: calc(100% * var(--share)); min-width: 2px; height: 10px; border-radius: 2px; background: var(--ok) }
.gaps { margin: 0; padding-left: 20px } .gaps li { margin: 0 0 9px; overflow-wrap: anywhere } .gaps b { display: block; font-weight: 600 } .gaps span { color: var(--soft) }
.gaps span code { padding: 1px 4px; border-radius: 4px; background: var(--ground); color: var(--ink); user-select: all }
.columns { --height: 76px; display: flex; align-items: flex-end; justify-content: space-between; gap: 3px; padding-top: 4px }
.columns a { flex: 1; max-width: 44px; color: var(--tone); text-align: center; text-decoration: none; font-size: 12px; line-height: 16px }
.columns i { display: block; height: calc(2px + var(--share) * var(--height)); border-radius: 3px 3px 0 0; background: var(--tone); opacity: 0.55 } .columns a:last-child i { opacity: 1 }
.columns em { display: block; color: var(--warn); font: 16px/14px var(--sans) }
#earlier p { margin: 4px 0 0 } #earlier .ends { display: flex; justify-content: space-between; margin: 0 } .ends, .legend { color: var(--soft); font-size: 12px } .legend span { display: inline-block } #faults-met .legend { margin: 4px 0 0 }
@media (max-width: 1000px) { .overview { grid-template-columns: minmax(0, 1fr); gap: 8px; margin-top: 8px } }
.step { margin: 8px 0 3px; font-size: 13.5px; color: var(--soft) }
details.panel { padding-block: 12px; margin-top: 12px } details.panel > summary { color: var(--ink) }
.spaced { margin: 18px 0 0 }
.runs details { margin: 0 } .runs summary { color: var(--ink); font-weight: 400 } .runs th:last-child { width: 55% }
@media (max-width: 1100px) { :is(.run-list, .campaign-list) .wide { ${rowsAsLists} } .run-list td:first-child { width: auto } }
@media (max-width: 700px) {
  .panel:not(#figures, #plan) .wide:not(.trail *) { ${rowsAsLists} }
  .overview { font-size: 12.5px; line-height: 1.35 } .overview .panel { padding: 8px 12px } .overview h2 { font-size: 14.5px; margin-bottom: 4px } .gaps li { margin-bottom: 4px }
  #tested, .figures { font-size: 13.5px; line-height: 1.35 } .figures { gap: 0 14px } .verdict:has(#tested) { margin-top: 6px } .verdict:has(#tested) .class { display: inline; font-size: 12px } .verdict:has(#tested) .badge { font-size: 12px }
  .bars { grid-template-columns: 1fr 1fr; gap: 2px 12px } .bars li { position: relative; display: flex; justify-content: space-between; padding-bottom: 3px } .bars i { position: absolute; bottom: 0; height: 3px }
  .columns { --height: 28px }
  .finding { padding: 12px } .panel.finding header h2 { order: 1; flex-basis: 100% } .finding .nights { margin-left: auto } .finding .story { -webkit-line-clamp: 6 }
  .finding dt:has(+ dd .repeat) { display: none } .finding dd:has(.repeat) { grid-column: 1 / -1 }
  .tested td { display: block !important } .tested td:first-child { font-weight: 600 }
  td { overflow-wrap: anywhere }
  :is(#figures, #plan) table { table-layout: fixed; overflow-wrap: anywhere }
  :is(#figures, #plan) td .badge { padding: 0 6px; font-size: 10px; letter-spacing: 0 }
  #figures thead tr > :last-child { width: 52px; padding-right: 0 }
}
`

export const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="4" fill="#2f6b8a"/><path d="M3 10l3-5 3 6 4-6" fill="none" stroke="#fff" stroke-width="1.8" stroke-linejoin="round" stroke-linecap="round"/></svg>`
