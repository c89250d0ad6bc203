/** The style sheet and the icon of a campaign's site and of `serve`. */
import { style } from '../report/style.ts'

export const siteStyle = `${style}
main:has(.search, #figures) { max-width: 1560px }
.top { display: flex; flex-wrap: wrap; gap: 4px 20px }
.hint { color: var(--soft); font-size: 13.5px; overflow-wrap: anywhere }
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
td:first-child { max-width: 340px } form td:first-child > a { font: 12.5px var(--mono); overflow-wrap: anywhere }
td code { display: inline-block; font-size: 12.5px; overflow-wrap: anywhere }
.tone-quiet { --tone: var(--soft); --tone-ground: var(--ground) }
.verdict h1 { margin: 10px 0 6px } h1, h3, dd, .class { overflow-wrap: anywhere }
.verdict .output { max-height: 260px }
.repeat pre { user-select: all; min-width: 0 }
.figures { display: flex; flex-wrap: wrap; gap: 2px 22px; margin: 6px 0 0; color: var(--soft) } .figures b { color: var(--ink) }
.notice { margin: 10px 0 0; padding: 8px 14px; border-radius: 9px; background: var(--warn-ground); font-size: 14px; white-space: pre-wrap }
.finding { border-left: 5px solid var(--tone); padding: 14px 20px; margin-top: 12px }
.finding header { display: flex; flex-wrap: wrap; align-items: center; gap: 4px 12px }
.finding h3 { flex: 1 1 260px; margin: 0; font-size: 17px } .finding h3 a:not(:hover) { text-decoration: none }
.finding .badge { font-size: 12px; padding: 1px 10px } .badge.is-new { background: var(--tone); color: var(--card) }
.finding .story { margin: 6px 0; display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden }
.finding dl { margin: 6px 0 0; gap: 2px 18px } .finding .repeat { margin-top: 3px } .finding .repeat pre { padding-block: 5px }
.group { margin: 22px 0 0; font-size: 15px; color: var(--soft) }
.nights { display: inline-flex; align-items: baseline; gap: 2px } .nights small { margin-right: 5px; color: var(--soft) }
.nights span { width: 7px; height: 4px; border-radius: 2px; background: var(--soft) }
.nights .bad { height: 15px; background: var(--bad) } .nights .good { height: 7px; border-radius: 50%; background: var(--good) }
.step { margin: 8px 0 3px; font-size: 13.5px; color: var(--soft) }
details.panel { padding-block: 12px; margin-top: 12px } details.panel > summary { color: var(--ink) }
.spaced { margin: 18px 0 0 }
.runs details { margin: 0 } .runs summary { color: var(--ink); font-weight: 400 } .runs th:last-child { width: 55% }
@media (max-width: 700px) {
  .finding { padding: 12px } .finding h3 { order: 1; flex-basis: 100% } .finding .nights { margin-left: auto } .finding .story { -webkit-line-clamp: 6 }
  .finding dt:has(+ dd .repeat) { display: none } .finding dd:has(.repeat) { grid-column: 1 / -1 }
  .tested td { display: block !important } .tested td::before { display: none } .tested td:first-child { font-weight: 600 }
  .compare { display: none } td { overflow-wrap: anywhere }
  .panel:not(#figures, #plan) .wide {
    thead { display: none }
    tr { display: block; padding: 10px 0; border-bottom: 1px solid var(--line) }
    td { display: inline-block; padding: 2px 14px 2px 0; border: 0 }
    td[data-name]::before { content: attr(data-name) " "; color: var(--soft) }
    td:has(> div), td[data-name]:has(br) { display: block } td[data-name]:has(br)::before { display: block }
    td:has(> details) { display: block }
    td:is(:empty, :nth-child(n + 8):not(:nth-last-child(2))) { display: none }
  }
  :is(#figures, #plan) table { table-layout: fixed; overflow-wrap: anywhere }
  :is(#figures, #plan) td .badge { padding: 0 6px; font-size: 10px; letter-spacing: 0 }
  #figures th:last-child { width: 52px; padding-right: 0 }
}
`

export const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="4" fill="#2f6b8a"/><path d="M3 10l3-5 3 6 4-6" fill="none" stroke="#fff" stroke-width="1.8" stroke-linejoin="round" stroke-linecap="round"/></svg>`
