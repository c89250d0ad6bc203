/** The program of a report page: unpacks the run's data, and draws the messages, the nodes, the logs and the explorer into the page. */
import { render } from 'preact'
import type { PageData } from '../report/data.ts'
import { Explorer } from './explorer.tsx'
import { Logs } from './logs.tsx'
import { Messages } from './messages.tsx'
import { Moment } from './moment.tsx'
import './page.css'
import './messages.css'

copyButtons()
start().catch((error: unknown) => {
  const place = document.getElementById('explorer')
  if (place !== null) place.textContent = `The explorer could not start: ${String(error)}`
  throw error
})

async function start(): Promise<void> {
  const text = document.getElementById('run')?.textContent
  if (!text) return
  const data = await unpackData(text)
  if (data.diagram) mount('diagram', <Messages data={data} diagram={data.diagram} />)
  mount('moment', <Moment data={data} />)
  mount('logs', <Logs data={data} />)
  mount('explorer', <Explorer data={data} />)
  document.documentElement.dataset.drawn = 'yes'
}

function mount(id: string, view: preact.ComponentChild): void {
  const place = document.getElementById(id)
  if (place === null) return
  place.replaceChildren()
  render(view, place)
}

/** Unpacks the page's data element: JSON, compressed with raw deflate, as base64. See `packData`. */
async function unpackData(base64: string): Promise<PageData> {
  const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0))
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream('deflate-raw'))
  return await new Response(stream).json()
}

/** Buttons that copy a text of the page. `navigator.clipboard` is forbidden over plain HTTP and on sandboxed pages. */
function copyButtons(): void {
  for (const button of document.querySelectorAll<HTMLButtonElement>('button[data-copies]')) {
    button.hidden = false
    button.addEventListener('click', () => {
      const source = document.getElementById(button.dataset.copies ?? '')
      if (source !== null) getSelection()?.selectAllChildren(source)
      button.textContent = document.execCommand('copy') ? 'Copied' : 'Press Ctrl+C'
    })
  }
}
