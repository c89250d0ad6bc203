/** What is known about all nodes at one moment: their states, last events and log lines. */

import type { PageData } from '../report/data.ts'
import { duration } from '../report/figures.ts'
import { exact, useSelected } from './explorer.tsx'

const eventsShown = 3
const linesBefore = 9
const linesAfter = 3

/** The moment is the end of the selected op, or when it first went wrong. */
export function Moment({ data }: { data: PageData }) {
  const selected = useSelected(data)
  const { timeUs, what } = selected ? { timeUs: selected.endUs, what: `op #${selected.id} ended` } : data.broke
  return (
    <>
      <p>
        At <b>{exact(timeUs)}</b>, when {what}:
      </p>
      <div class="wide">
        <table>
          <thead>
            <tr>
              <th>node</th>
              <th>state</th>
              <th>last events</th>
            </tr>
          </thead>
          <tbody>
            {data.nodes.map((node) => {
              const states = [...data.members.states, ...data.states].filter(
                (of) => of.node === node && of.fromUs <= timeUs && of.toUs > timeUs,
              )
              const version = data.versions.findLast((of) => of.node === node && of.fromUs <= timeUs)?.version
              const events = data.events.filter((event) => event.node === node && event.timeUs <= timeUs)
              return (
                <tr key={node}>
                  <th>{node}</th>
                  <td>
                    {states.map(({ text }) => text).join(', ') || 'up'}
                    {version && <div class="quiet">{version}</div>}
                  </td>
                  <td>
                    {events.slice(-eventsShown).map((event) => (
                      <div key={`${event.timeUs} ${event.text}`}>
                        {event.text} <span class="quiet">{duration(timeUs - event.timeUs)} earlier</span>
                      </div>
                    ))}
                  </td>
                </tr>
              )
            })}
          </tbody>
        </table>
      </div>
      <div class="logs">
        {data.logs.map(({ node, lines }) => {
          const isTimed = lines.some((line) => line.timeUs !== undefined)
          // A line without a time belongs to the one before it.
          const later = lines.findIndex((line) => (line.timeUs ?? 0) > timeUs)
          const split = later < 0 ? lines.length : later
          const first = Math.max(0, split - linesBefore)
          return (
            <div key={node}>
              <h3>
                {node}’s log {isTimed ? 'around this moment' : 'at its end'}
              </h3>
              <pre>
                {lines.slice(first, split + linesAfter).map(({ text, timeUs: at }, line) => (
                  <span key={first + line} class={first + line >= split ? 'later' : ''}>
                    {at === undefined ? '' : `${(at / 1e6).toFixed(3)}  `}
                    {text}
                    {'\n'}
                  </span>
                ))}
              </pre>
            </div>
          )
        })}
      </div>
    </>
  )
}
