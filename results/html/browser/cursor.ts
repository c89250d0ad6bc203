/** Holds the chosen moment for all panels, and keeps it in the URL. */
import type { PageData } from '../run/data.ts'
import { decisiveMoment, type Moment, momentNamed, openingMoment } from '../run/moments.ts'
import { currentFailure, focusPanel, reveal, shownPanel } from './tabs.ts'
import { followRows, markRow } from './trail.ts'

export interface Chosen extends Moment {
  /** The id of the panel in which it was chosen. That panel keeps its view, and the others follow. */
  readonly panel?: string | undefined
}

export interface PanelProps {
  readonly data: PageData
  readonly moment: Chosen
  /** Moves all panels, without an entry in the browser's history. The empty fragment names the opening moment. */
  onChoose(fragment: string, panel?: string): void
}

/** Browsers limit how often a page may change its URL, and a held key would exceed that. */
const urlDelayMs = 150

/**
 * Calls `draw` now, and again for each moment that a panel, a link or the URL chooses. `inspected` is the same moment,
 * except that a trail opens with its decisive row.
 */
export function followMoments(data: PageData, draw: (props: PanelProps, inspected: Moment) => void): void {
  let timer: ReturnType<typeof setTimeout> | undefined
  let moment: Chosen
  const redraw = (): void => {
    const inspected = (moment.isOpening && decisiveMoment(data, shownPanel())) || moment
    draw({ data, moment, onChoose }, inspected)
    markRow(inspected.row ? data.rows.indexOf(inspected.row) : -1)
  }
  const show = (fragment: string, panel?: string): void => {
    clearTimeout(timer)
    const other = currentFailure() === 'outcome' ? undefined : decisiveMoment(data, currentFailure())
    moment = { ...(momentNamed(data, fragment) ?? other ?? openingMoment(data)), panel }
    redraw()
    if (moment.row && !moment.isOpening)
      document.querySelector('.trail [aria-current]')?.scrollIntoView({ block: 'nearest' })
  }
  const onChoose = (fragment: string, panel?: string): void => {
    show(fragment, panel)
    timer = setTimeout(() => history.replaceState(null, '', fragment || `#${currentFailure()}`), urlDelayMs)
  }
  const followUrl = (): void => {
    const named = momentNamed(data, location.hash)
    const id = named ? panelOf(named) : location.hash.slice(1)
    reveal(id)
    show(location.hash)
    if (id !== '' && !named?.row) focusPanel(id)
  }
  addEventListener('hashchange', followUrl)
  followRows((fragment) => onChoose(fragment, 'trail'))
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest<HTMLAnchorElement>('a[href^="#"]') : null
    if (link === null || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    const { hash } = link
    const named = momentNamed(data, hash)
    // A link to a section must not take the moment out of the URL.
    if (named === undefined) {
      const id = hash === '#outcome' ? currentFailure() : hash.slice(1)
      reveal(id)
      redraw()
      return focusPanel(id)
    }
    if (hash !== location.hash) history.pushState(null, '', hash)
    const panel = link.closest('[data-panel]')?.id
    if (panel === undefined || named.message) followUrl()
    else show(hash, panel)
  })
  followUrl()
}

function panelOf({ row, op, message, line }: Moment): string {
  if (row) return row.section
  if (op) return 'explorer-panel'
  return message ? 'messages' : line ? 'logs-panel' : 'moment-panel'
}
