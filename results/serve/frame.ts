/** The parts that all pages of the web interface share. */
import { type Html, html, type Part } from '../report/html.ts'
import { lookOf, type OutcomeName } from '../store/outcome.ts'

/** A whole page. `isRunning` makes the browser load it again every few seconds. */
export function framed(title: string, body: Html, isRunning = false): string {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title} · faultline</title>
<link rel="icon" href="/assets/icon.svg">
<link rel="stylesheet" href="/assets/style.css">
${isRunning ? html`<meta http-equiv="refresh" content="5">` : undefined}
</head>
<body>
<main>
<header class="top"><b>faultline</b> <a href="/">findings and runs</a> <a href="/campaigns/">campaigns</a></header>
${body}
</main>
</body>
</html>
`.markup
}

export function problemPage(text: string): string {
  return framed('error', html`<section class="panel"><h1>${text}</h1><p><a href="/">All runs</a></p></section>`)
}

/** A link to a run, or to a file in its directory. */
export function runLink(run: string, file: string, text: string): Html {
  return html`<a href="/runs/${encodeURIComponent(run)}/${file}">${text}</a>`
}

/** On a narrow screen, each row becomes a list, in which a cell has the name of its column. */
export function tableOf(heads: readonly Part[], rows: readonly (readonly Part[])[]): Html {
  const names = heads.map((head, at) =>
    at > 0 && typeof head === 'string' && head !== '' ? html` data-name="${head}"` : undefined,
  )
  return html`<div class="wide"><table><thead><tr>${heads.map((head) => html`<th scope="col">${head}</th>`)}</tr></thead>
<tbody>${rows.map((cells) => html`<tr>${cells.map((cell, at) => html`<td${names[at]}>${cell}</td>`)}</tr>\n`)}</tbody></table></div>`
}

export type Status = OutcomeName | 'no outcome' | 'running' | 'damaged'

/** An outcome with its sign and colour. */
export function badge(status: Status): Html {
  const { sign, tone } = lookOfStatus(status)
  return html`<span class="badge tone-${tone}"><span aria-hidden="true">${sign}</span>${status}</span>`
}

function lookOfStatus(status: Status): ReturnType<typeof lookOf> {
  if (status === 'running') return { sign: '▶', tone: 'good' }
  if (status === 'damaged') return { sign: '⚠', tone: 'warn' }
  return lookOf(status === 'no outcome' ? undefined : status)
}

/** Added to the style sheet of reports. */
export const moreStyle = `
main { max-width: 1560px }
.top { display: flex; gap: 20px }
.hint { color: var(--soft); font-size: 13.5px; overflow-wrap: anywhere }
h1 { margin: 0 0 10px } h1 .badge { font-size: 14px; vertical-align: middle }
.top a { text-decoration: none } .top a:hover { text-decoration: underline }
td .badge { padding: 1px 10px 1px 8px; gap: 6px; font-size: 12.5px; white-space: nowrap }
.chips { display: flex; flex-wrap: wrap; gap: 8px; margin: 4px 0 16px }
.chips a { padding: 3px 12px; border: 1px solid var(--line); border-radius: 99px; color: var(--ink); text-decoration: none; font-size: 13.5px }
.chips a:hover, .chips [aria-current] { background: var(--ground) } .chips [aria-current] { border-color: var(--ink); font-weight: 650 }
.nights a { display: inline-block; width: 15px; margin-right: 2px; border-radius: 3px; text-align: center; text-decoration: none; font-size: 12px; background: var(--line); color: var(--soft) }
.nights .bad { background: var(--bad); color: var(--card) } .nights .good { background: var(--good); color: var(--card) }
time { white-space: nowrap } details { margin-top: 14px } summary { cursor: pointer; color: var(--soft) }
.search { display: flex; gap: 8px; margin: 0 0 18px; max-width: 640px }
.search input[type=search] { flex: 1; min-width: 0 }
.search input, button { font: 14px var(--sans); color: var(--ink); background: var(--card); border: 1px solid var(--line); border-radius: 7px; padding: 6px 12px }
:focus-visible { outline: 2px solid var(--ok); outline-offset: 2px }
thead a { color: inherit } thead th { vertical-align: bottom } th, td { overflow-wrap: break-word }
button { cursor: pointer; white-space: nowrap } th button { padding: 2px 8px; font-size: 12.5px }
td:first-child { max-width: 340px } td:first-child > a { font: 12.5px var(--mono) }
td code { display: inline-block; font-size: 12.5px; overflow-wrap: anywhere }
@media (max-width: 700px) {
  .panel:not(#figures, #plan) .wide {
    thead { display: none }
    tr { display: block; padding: 10px 0; border-bottom: 1px solid var(--line) }
    td { display: inline-block; padding: 2px 14px 2px 0; border: 0 }
    td[data-name]::before { content: attr(data-name) " "; color: var(--soft) }
    td:has(> div), td[data-name]:has(br) { display: block } td[data-name]:has(br)::before { display: block }
    td:is(:empty, :nth-child(n + 8):not(:nth-last-child(2))) { display: none }
  }
  :is(#figures, #plan) table { table-layout: fixed; overflow-wrap: anywhere }
  :is(#figures, #plan) td .badge { padding: 0 6px; font-size: 10px; letter-spacing: 0 }
  #figures th:last-child { width: 52px; padding-right: 0 }
}
`

export const icon = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 16 16"><rect width="16" height="16" rx="4" fill="#2f6b8a"/><path d="M3 10l3-5 3 6 4-6" fill="none" stroke="#fff" stroke-width="1.8" stroke-linejoin="round" stroke-linecap="round"/></svg>`
