/** Holds the chosen moment for all panels, and keeps it in the URL with the tab and the failure that are shown. */
import { timeFragment } from '../../format/figures.ts'
import type { PageData } from '../run/data.ts'
import { decisiveMoment, focusedOn, type Moment, momentNamed, openingMoment } from '../run/moments.ts'
import { currentFailure, focusPanel, offerInspector, reveal, shownPanel } from './tabs.ts'
import { followRows, markRows } from './trail.ts'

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
 * except that a trail opens with its decisive row. `section` is the id of the failure that the panels mark.
 */
export function followMoments(
  whole: PageData,
  draw: (props: PanelProps, inspected: Moment, section: string) => void,
): void {
  let timer: ReturnType<typeof setTimeout> | undefined
  let moment: Chosen
  let chosen = ''
  let [section, data] = ['outcome', whole]
  const redraw = (): void => {
    const inspected = (moment.isOpening && decisiveMoment(data, shownPanel())) || moment
    draw({ data, moment, onChoose }, inspected, section)
    markRows(inspected.row ? data.rows.indexOf(inspected.row) : -1, timeFragment(inspected.timeUs))
  }
  const show = (fragment: string, panel?: string): void => {
    clearTimeout(timer)
    if (section !== currentFailure()) [section, data] = [currentFailure(), focusedOn(whole, currentFailure())]
    const named = momentNamed(data, fragment)
    chosen = named ? fragment : ''
    moment = { ...(named ?? openingMoment(data)), panel }
    if (named) offerInspector()
    redraw()
    if (named?.row) document.querySelector('.trail [aria-current]')?.scrollIntoView({ block: 'nearest' })
  }
  /** `#op=12&tab=faults&failure=failure-boom`. It leaves out what its beginning implies. */
  const address = (): string => {
    const [tab, failure] = [shownPanel(), currentFailure()]
    const isImplied = chosen === '' || tab === panelOf(moment)
    return `${chosen || `#${tab}`}${isImplied ? '' : `&tab=${tab}`}${[tab, 'outcome'].includes(failure) ? '' : `&failure=${failure}`}`
  }
  const onChoose = (fragment: string, panel?: string): void => {
    show(fragment, panel)
    timer = setTimeout(() => history.replaceState(null, '', address()), urlDelayMs)
  }
  const follow = (hash: string): void => {
    const [, fragment = '', tab, failure = 'outcome'] =
      /^(.*?)(?:&tab=([\w-]+))?(?:&failure=([\w-]+))?$/.exec(hash) ?? []
    const named = momentNamed(data, fragment)
    const id = tab ?? (named ? panelOf(named) : fragment.slice(1))
    reveal(failure)
    reveal(id)
    show(fragment)
    if (id !== '' && id !== named?.row?.section) focusPanel(id)
  }
  addEventListener('hashchange', ({ newURL }) => follow(new URL(newURL).hash))
  followRows((fragment) => onChoose(fragment, 'trail'))
  document.addEventListener('click', (event) => {
    const link = event.target instanceof Element ? event.target.closest<HTMLAnchorElement>('a[href^="#"]') : null
    if (link === null || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return
    event.preventDefault()
    const { hash } = link
    const named = momentNamed(data, hash)
    // A link to a section keeps the moment, unless it leads to another failure.
    if (named === undefined) {
      const id = hash === '#outcome' ? currentFailure() : hash.slice(1)
      reveal(id)
      if (section === currentFailure()) redraw()
      else show('')
      focusPanel(id)
      return history.replaceState(null, '', address())
    }
    const panel = link.closest('[data-panel]')?.id
    if (panel === undefined || named.message) follow(`${hash}&failure=${currentFailure()}`)
    else show(hash, panel)
    if (address() !== location.hash) history.pushState(null, '', address())
  })
  follow(location.hash)
}

function panelOf({ row, op, message, line }: Moment): string {
  if (row) return row.section
  if (op) return 'explorer-panel'
  return message ? 'messages' : line ? 'logs-panel' : 'moment-panel'
}
