/** What is known about all nodes at one moment: their states and last events. */

import type { PageData } from '../report/data.ts'
import { duration } from '../report/figures.ts'
import { exact, useSelected } from './explorer.tsx'

const eventsShown = 3

/** The end of the selected operation, or else the moment when the run first went wrong. */
export function useMoment(data: PageData): PageData['broke'] {
  const selected = useSelected(data)
  return selected ? { timeUs: selected.endUs, what: `operation #${selected.id} ended` } : data.broke
}

export function Moment({ data }: { data: PageData }) {
  const { timeUs, what } = useMoment(data)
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
                (of) => of.node === node && of.fromUs <= timeUs && (of.toUs > timeUs || of.toUs === data.endUs),
              )
              const version = data.versions.findLast((of) => of.node === node && of.fromUs <= timeUs)?.version
              const events = data.events
                .filter((event) => event.node === node && event.timeUs <= timeUs)
                .filter(({ text }, at, all) => text !== all[at - 1]?.text)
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
                        {event.text}{' '}
                        {event.timeUs < timeUs && (
                          <span class="quiet">· {duration(timeUs - event.timeUs)} earlier</span>
                        )}
                      </div>
                    ))}
                  </td>
                </tr>
              )
            })}
          </tbody>
        </table>
      </div>
    </>
  )
}
