/** The whole run above the message diagram: stored messages, faults, elections, failures, and the part in view. */

import { useMemo } from 'preact/hooks'
import { timestamp } from '../../format/figures.ts'
import type { PageData } from '../run/data.ts'
import type { Diagram, Message } from '../run/messages/message-rows.ts'

const steps = 240

export interface Election {
  readonly timeUs: number
  readonly message?: Message
}

/** The first request for a vote in each term. Without such messages, the moments at which nodes became leaders. */
export function electionsOf({ messages, states }: Diagram): Election[] {
  const requests = messages.filter(({ type }) => type === 'vote-request')
  const votes = [...Map.groupBy(requests, ({ term }) => term).values()].flatMap(([message]) =>
    message ? [{ timeUs: message.receivedUs ?? message.sentUs, message }] : [],
  )
  if (votes.length > 0) return votes.sort((a, b) => a.timeUs - b.timeUs)
  return states.filter(({ state }) => state === 'leader').map(({ fromUs }) => ({ timeUs: fromUs }))
}

interface TimelineProps {
  readonly data: PageData
  readonly diagram: Diagram
  readonly elections: readonly Election[]
  /** The part in view. */
  readonly fromUs: number
  readonly toUs: number
  onPick(timeUs: number): void
}

export function Timeline({ data, diagram, elections, fromUs, toUs, onPick }: TimelineProps) {
  const { messages, marks } = diagram
  const startUs = Math.min(0, messages[0]?.sentUs ?? 0)
  const lengthUs = Math.max(data.endUs, messages.at(-1)?.sentUs ?? 0) - startUs
  const x = (timeUs: number) => `${(Math.max(0, timeUs - startUs) / lengthUs) * 100}%`
  const width = (us: number) => `${(us / lengthUs) * 100}%`
  const background = useMemo(() => {
    const counts = Map.groupBy(messages, ({ sentUs }) => Math.floor(((sentUs - startUs) / lengthUs) * steps))
    const most = Math.max(...[...counts.values()].map(({ length }) => length))
    const bars = [...counts].map(([step, { length }]) => `M${step} 30v${-2 - 16 * Math.sqrt(length / most)}h1V30z`)
    return (
      <>
        {data.bands.map(({ id, fault, target, tint, ...band }) => (
          <rect
            key={id}
            class="band"
            fill={`var(--tint${tint})`}
            x={x(band.fromUs)}
            width={width(band.toUs - band.fromUs)}
            height="30"
          >
            <title>{`${fault}: ${target}`}</title>
          </rect>
        ))}
        <svg viewBox={`0 0 ${steps} 30`} preserveAspectRatio="none" aria-hidden="true">
          <path class="density" d={bars.join('')} />
        </svg>
        {elections.map(({ timeUs }) => (
          <circle key={timeUs} class="election" cx={x(timeUs)} cy="5" r="2.5" />
        ))}
        {marks
          .filter(({ kind }) => kind === 'failure')
          .map(({ timeUs }) => (
            <line key={timeUs} class="failure" x1={x(timeUs)} x2={x(timeUs)} y2="30" />
          ))}
      </>
    )
  }, [diagram])
  const pick = (event: PointerEvent & { currentTarget: Element }) => {
    if (event.buttons !== 1) return
    const { left, width } = event.currentTarget.getBoundingClientRect()
    onPick(startUs + ((event.clientX - left) / width) * lengthUs)
  }
  return (
    <div class="timeline">
      <svg height="30" role="img" aria-label="Timeline" onPointerDown={pick} onPointerMove={pick}>
        {background}
        <rect class="in-view" x={x(fromUs)} width={width(Math.max(toUs - fromUs, lengthUs / 300))} y="1" height="28" />
      </svg>
      <p>
        <span>{timestamp(startUs)}</span>
        <span>stored messages, faults and ● elections; click to go there</span>
        <span>{timestamp(startUs + lengthUs)}</span>
      </p>
    </div>
  )
}
