/** The list of the runs, with search and sorting in the address. */
import { join } from 'node:path'
import {
  columns,
  listed,
  type RunFilter,
  type RunRow,
  resultWords,
  type SortName,
  sorts,
} from '../../catalog/run-list.ts'
import { count, outcomeWord, plural } from '../../format/figures.ts'
import { type Html, html, type Part } from '../../format/html.ts'
import { commandOn } from '../../format/shell.ts'
import { isLocked } from '../../store/disk.ts'
import { badge, type Status, tableOf } from '../campaign/frame.ts'
import { commandBox } from '../run/page-script.ts'
import { framed, runLink } from './frame.ts'

const pageSize = 100

/** The filters in an address, which are those of `faultline runs`. Invalid ones are ignored. */
export function filterOf(query: URLSearchParams): RunFilter {
  const since = new Date(query.get('since') ?? '')
  const sort = Object.keys(sorts).find((name): name is SortName => name === query.get('sort'))
  const chosen = valuesOf(query, 'outcome')
  const equal = ['workload', 'system', 'bug', 'fault', 'mode'].filter((name) => query.get(name))
  return {
    ...Object.fromEntries(equal.map((name) => [name, query.get(name)])),
    ...(chosen.length === 0 ? {} : { outcomes: chosen }),
    ...(Number.isNaN(since.getTime()) ? {} : { since: since.toISOString() }),
    ...(sort === undefined ? {} : { sort }),
    text: query.get('q') ?? '',
    isAscending: query.get('way') === 'up',
  }
}

/** The runs that match the query, below `first`. `run=NAME&run=NAME` shows only these runs. */
export function listPage(root: string, stored: readonly RunRow[], query: URLSearchParams, first?: Part): string {
  const all = query.has('run') ? stored.filter(({ name }) => query.has('run', name)) : stored
  const page = Math.max(1, Math.trunc(Number(query.get('page'))) || 1)
  const { rows, total } = listed(all, { ...filterOf(query), limit: pageSize, offset: (page - 1) * pageSize })
  const last = Math.ceil(total / pageSize)
  const pageLink = (to: number, text: string): Part =>
    to < 1 || to > last ? undefined : html`<a href="${changed(query, { page: to })}">${text}</a>`
  const kept = [...query].filter(([name]) => name !== 'q' && name !== 'page')
  const body = html`${first}<section class="panel" id="runs">
<h1>${plural(total, 'run')}</h1>
${chips(all, query, 'outcome')}${new Set(all.flatMap(({ system }) => system ?? [])).size > 1 ? chips(all, query, 'system') : undefined}
<form class="search" action="/"><input type="search" name="q" value="${query.get('q') ?? ''}" placeholder="finding, outcome, workload, fault, system, bug, seed …" aria-label="search">
${kept.map(([name, value]) => html`<input type="hidden" name="${name}" value="${value}">`)}<button>Search</button></form>
${total === 0 ? html`<p>No run matches. <code>npx faultline run</code> starts one.</p>` : table(root, rows, query)}
${last <= 1 ? undefined : html`<p class="chips">${pageLink(page - 1, 'previous')} page ${page} of ${last} ${pageLink(page + 1, 'next')}</p>`}
</section>`
  return framed(plural(total, 'run'), body)
}

/** Stands in for a report that does not exist. */
export function unreportedPage(root: string, row: RunRow): string {
  const status = statusOf(root, row)
  const advice =
    status === 'running'
      ? html`<p>The run is still in progress, and writes its report when it ends.</p>`
      : status === 'damaged'
        ? html`<p>${row.cause}</p>`
        : html`<p>This command writes it from the files of the run:</p>${commandBox(commandOn('report', row.name, root))}`
  const body = html`<section class="panel"><h1>${badge(status)} ${row.name} has no report</h1>${advice}
<p>${runLink(row.name, 'archive.tar.gz', 'Download its files')}</p></section>`
  return framed(row.name, body, status === 'running')
}

/** Only outcomes can be combined. */
function valuesOf(query: URLSearchParams, name: 'outcome' | 'system'): string[] {
  return query
    .getAll(name)
    .flatMap((value) => (name === 'outcome' ? value.split(',').map(outcomeWord) : value))
    .filter(Boolean)
}

/** The address of the list with some parameters changed. */
function changed(query: URLSearchParams, change: Readonly<Record<string, string | number>>): string {
  const next = new URLSearchParams(query)
  next.delete('page')
  for (const [name, value] of Object.entries(change)) next.set(name, String(value))
  return `/?${new URLSearchParams([...next].filter(([, value]) => value !== ''))}`
}

/** A switch for each value. Its count is that of the runs which the search and the other filters leave. */
function chips(all: readonly RunRow[], query: URLSearchParams, name: 'outcome' | 'system'): Html {
  const chosen = valuesOf(query, name)
  const values = new Set(all.flatMap((row) => (name === 'outcome' ? resultWords(row) : (row.system ?? []))))
  const links = [...values].map((value) => {
    const isOn = chosen.includes(value)
    const others = name === 'outcome' ? chosen.filter((other) => other !== value) : []
    const { total } = listed(all, filterOf(new URLSearchParams(changed(query, { [name]: value }).slice(1))))
    const href = changed(query, { [name]: [...others, ...(isOn ? [] : [value])].join() })
    return html`<a href="${href}"${isOn ? html` aria-current="true"` : undefined}>${value} <b>${count(total)}</b></a>`
  })
  return html`<nav class="chips" aria-label="${name}">${links}</nav>`
}

function table(root: string, rows: readonly RunRow[], query: URLSearchParams): Html {
  const [byName, byOutcome, ...heads] = ['name', 'outcome', ...Object.keys(columns)].map((sort) => {
    const isDown = (query.get('sort') ?? 'started') === sort && query.get('way') !== 'up'
    return html`<a href="${changed(query, { sort, way: isDown ? 'up' : 'down' })}">${sort}</a>`
  })
  const lines = rows.map((row) => [
    [
      row.isRemoved ? `${row.name} (removed)` : runLink(row.name, query.size > 0 ? `?${query}` : '', row.name),
      html`<div>${badge(statusOf(root, row))} ${row.state === 'damaged' ? row.cause : (row.title ?? row.class)}</div>`,
    ],
    ...Object.entries(columns).map(([name, textOf]) =>
      name === 'started' ? html`<time>${textOf(row)}</time>` : withBreaks(textOf(row)),
    ),
    row.isRemoved ? undefined : runLink(row.name, 'archive.tar.gz', 'download'),
    row.isRemoved
      ? undefined
      : html`<input type="checkbox" name="run" value="${row.name}" aria-label="compare ${row.name}">`,
  ])
  return html`<form action="/compare" class="run-list"><p class="compare"><button>Compare two</button></p>${tableOf([[byName, ' · ', byOutcome], ...heads, '', ''], lines, ['', ...Object.keys(columns)])}</form>`
}

/** A browser may break a path after each slash. */
function withBreaks(text: string | undefined): Part {
  return text?.split(/(?<=\/)/).map((part, at) => (at === 0 ? part : html`<wbr>${part}`))
}

function statusOf(root: string, { name, state, outcome }: RunRow): Status {
  if (state === 'damaged') return 'damaged'
  return outcome ?? (isLocked(join(root, name)) ? 'running' : 'no outcome')
}
