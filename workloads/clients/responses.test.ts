import { expect, test } from 'vitest'
import { Responses } from './responses.ts'

test('a long run keeps its oldest and its newest responses, within the limit', () => {
  const responses = new Responses(40_000)
  const times = Array.from({ length: 5000 }, (_, timeUs) => timeUs)
  for (const timeUs of times) {
    const event = { index: timeUs, timeUs, process: 0, type: 'invoke', f: 'read' } as const
    responses.add(event, event, { texts: ['x'.repeat(96)] })
  }
  const kept = times.filter((callUs) => responses.textsOf({ process: 0, callUs }).length > 0)
  expect(kept).toEqual([...times.slice(0, 100), ...times.slice(-100)])
})
