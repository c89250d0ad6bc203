import { expect, test } from 'vitest'
import { Script } from '../script.fixture.ts'

test.each([
  [{}, 'If art tells their kind, name it in `audit.fields.type`. List its values'],
  [{ type: 'art' }, 'List'],
])('with a known term and the fields %j, the advice lists the kinds', (fields, start) => {
  const s = new Script(false, { fields: { term: 'amtszeit', ...fields } })
  const post = (from: string, to: string, body: object): void => {
    const request = s.deliver(s.send(from, to, { an: to, amtszeit: 1, ...body }, { path: '/raft' }))
    s.send(to, from, undefined, { request, status: 204 })
  }
  post('n1', 'n2', { art: 'bitte', ende: 0 })
  post('n2', 'n1', { art: 'stimme', ja: true })
  for (let vor = 0; vor < 40; vor++) {
    post('n1', 'n2', { art: 'nimm', runde: vor >> 3, vor })
    post('n2', 'n1', { art: 'genommen', runde: vor >> 3, gut: true })
  }
  const kinds = '"bitte" (ende), "stimme" (ja), "nimm" (runde, vor), "genommen" (runde, gut)'
  expect(s.audit.result().switchedOff[0]?.advice).toContain(`${start} ${kinds} in \`audit.kinds\``)
})
