/** What is known about all nodes at one moment: their states and last events. */

import { duration } from '../../format/figures.ts'
import type { PanelProps } from './cursor.ts'
import { exact } from './explorer.tsx'
import { RaftLogs } from './raft-logs.tsx'

const eventsShown = 3

/** The moment in the table of contents, which stays in view. */
export function ChosenTime({ moment, onChoose }: PanelProps) {
  return (
    <>
      <b title={moment.what}>{exact(moment.timeUs)}</b>
      <button
        type="button"
        title="Go back to the moment at which the report opens"
        disabled={moment.isOpening}
        onClick={() => onChoose('')}
      >
        Reset
      </button>
    </>
  )
}

export function Nodes(props: PanelProps) {
  const { data } = props
  const { timeUs, what, rule } = props.moment
  const isActive = ({ fromUs, toUs }: { fromUs: number; toUs: number }): boolean =>
    fromUs <= timeUs && (toUs > timeUs || toUs === data.endUs)
  return (
    <>
      <p>
        At <b>{exact(timeUs)}</b>
        {what && `, when ${what}`}:
      </p>
      {data.rules.map((each, at) => (
        <p key={each.sentence} class={each === rule ? 'rule is-chosen' : 'rule'}>
          <a href={`#rule=${at + 1}`}>At {exact(each.timeUs)}</a>, {each.sentence}.
        </p>
      ))}
      {data.raft && data.diagram && <RaftLogs {...props} raft={data.raft} diagram={data.diagram} />}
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
              const states = [...data.members.states, ...data.states].filter((of) => of.node === node && isActive(of))
              const isolation = data.isolations.find((of) => of.node === node && isActive(of))
              const version = data.versions.findLast((of) => of.node === node && of.fromUs <= timeUs)?.version
              const events = data.events
                .filter((event) => event.node === node && event.timeUs <= timeUs)
                .filter(({ text }, at, all) => text !== all[at - 1]?.text)
              return (
                <tr key={node}>
                  <th>{node}</th>
                  <td>
                    {states.map(({ text }) => text).join(', ') || 'up'}
                    {isolation && <div class="isolated">{isolation.text}</div>}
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
