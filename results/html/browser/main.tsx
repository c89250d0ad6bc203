/** The program of a report page: unpacks the run's data, and draws the panels and the inspector into the page. */
import { render } from 'preact'
import type { PageData } from '../run/data.ts'
import { followMoments } from './cursor.ts'
import { Explorer } from './explorer.tsx'
import { Inspector } from './inspector.tsx'
import { Logs } from './logs.tsx'
import { Messages } from './messages.tsx'
import { Nodes } from './nodes.tsx'
import { fitPicture, followFocus } from './tabs.ts'
import './page.css'
import './messages.css'
import './raft-logs.css'
import './viewer.css'

document.documentElement.classList.add('has-program')
start().catch((error: unknown) => {
  document.documentElement.classList.remove('has-program')
  const place = document.getElementById('explorer')
  if (place !== null) place.textContent = `The explorer could not start: ${String(error)}`
  throw error
})

async function start(): Promise<void> {
  const text = document.getElementById('run')?.textContent
  if (!text) return
  const data = await unpackData(text)
  addEventListener('resize', fitPicture)
  followFocus(document.getElementById('inspector') ?? document.body)
  followMoments(data, (props, inspected, section) => {
    const { diagram } = props.data
    // With another key, a panel forgets the view that it had for the previous failure.
    if (diagram) draw('diagram', <Messages key={section} {...props} diagram={diagram} />)
    draw('inspector', <Inspector {...props} moment={inspected} />)
    draw('moment', <Nodes {...props} />)
    draw('logs', <Logs {...props} />)
    draw('explorer', <Explorer key={section} {...props} />)
  })
  document.documentElement.dataset.drawn = 'yes'
}

/** The first drawing replaces the note for readers without scripts. */
function draw(id: string, view: preact.ComponentChild): void {
  const place = document.getElementById(id)
  if (place === null) return
  if (place.dataset.panel === undefined) place.replaceChildren()
  place.dataset.panel = ''
  render(view, place)
}

/** Unpacks the page's data element: JSON, compressed with raw deflate, as base64. See `packData`. */
async function unpackData(base64: string): Promise<PageData> {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))
  return await new Response(stream).json()
}
