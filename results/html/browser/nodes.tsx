/** What is known about all nodes at one moment: their states and last events. */

import { duration, timestamp } from '../../format/figures.ts'
import type { PanelProps } from './cursor.ts'
import { RaftLogs } from './raft-logs.tsx'

export function Nodes(props: PanelProps) {
  const { data } = props
  const { timeUs, what, rule } = props.moment
  return (
    <>
      <p>
        At <b>{timestamp(timeUs)}</b>
        {what && `, when ${what}`}:
      </p>
      {data.rules.map((each, at) => (
        <p key={each.sentence} class={each === rule ? 'rule is-chosen' : 'rule'}>
          A rule broke <a href={`#rule=${at + 1}`}>at {timestamp(each.timeUs)}</a>: {each.sentence}.
        </p>
      ))}
      {data.raft && data.diagram && <RaftLogs {...props} raft={data.raft} diagram={data.diagram} />}
      <StateTable {...props} eventsShown={3} />
    </>
  )
}

/** One row for each node, for the inspector. */
export function BriefNodes(props: PanelProps) {
  const { raft, diagram } = props.data
  if (!raft || !diagram) return <StateTable {...props} eventsShown={1} />
  const troubleOf = (node: string): string => {
    const { states, isolation } = stateOf(node, props)
    const troubles = [...states.filter((each) => !('state' in each && each.state === 'leader')), isolation]
    return troubles.flatMap((each) => each?.text ?? []).join(', ')
  }
  return <RaftLogs {...props} raft={raft} diagram={diagram} brief={{ troubleOf }} />
}

function stateOf(node: string, { data, moment: { timeUs } }: PanelProps) {
  const isActive = (of: { node: string; fromUs: number; toUs: number }): boolean =>
    of.node === node && of.fromUs <= timeUs && (of.toUs > timeUs || of.toUs === data.endUs)
  return {
    states: [...data.members, ...data.states].filter(isActive),
    isolation: data.isolations.find(isActive),
  }
}

function StateTable(props: PanelProps & { eventsShown: number }) {
  const { data, eventsShown } = props
  const { timeUs } = props.moment
  return (
    <table class="states">
      <thead>
        <tr>
          <th>node</th>
          <th>state</th>
          <th>last events</th>
        </tr>
      </thead>
      <tbody>
        {data.nodes.map((node) => {
          const { states, isolation } = stateOf(node, props)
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
                    {event.timeUs < timeUs && <span class="quiet">· {duration(timeUs - event.timeUs)} earlier</span>}
                  </div>
                ))}
              </td>
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}
