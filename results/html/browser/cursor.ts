/** Holds the chosen moment for all panels, and keeps it in the URL. */
import type { PageData } from '../run/data.ts'
import { type Moment, momentNamed, openingMoment } from '../run/moments.ts'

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

/** Calls `draw` now, and again for each moment that a panel, a link or the URL chooses. */
export function followMoments(data: PageData, draw: (props: PanelProps) => void): void {
  let timer: ReturnType<typeof setTimeout> | undefined
  const show = (fragment: string, panel?: string): Moment => {
    clearTimeout(timer)
    const moment = { ...(momentNamed(data, fragment) ?? openingMoment(data)), panel }
    draw({ data, moment, onChoose })
    return moment
  }
  const onChoose = (fragment: string, panel?: string): void => {
    show(fragment, panel)
    timer = setTimeout(() => history.replaceState(null, '', fragment || '#'), urlDelayMs)
  }
  const followUrl = (): void => scrollToPanel(show(location.hash))
  addEventListener('hashchange', followUrl)
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest<HTMLAnchorElement>('a[href^="#"]') : null
    if (link === null || event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    const { hash } = link
    // A link to a section must not take the moment out of the URL.
    if (!momentNamed(data, hash)) return document.getElementById(hash.slice(1))?.scrollIntoView()
    if (hash !== location.hash) history.pushState(null, '', hash)
    const panel = link.closest('[data-panel]')?.id
    const moment = show(hash, panel)
    if (panel === undefined || moment.message) scrollToPanel(moment)
  })
  followUrl()
}

/** The explorer scrolls to an operation by itself, once its bar is drawn. */
function scrollToPanel({ isOpening, op, message, line }: Moment): void {
  if (isOpening || op) return
  document.getElementById(message ? 'messages' : line ? 'logs-panel' : 'moment-panel')?.scrollIntoView()
}
