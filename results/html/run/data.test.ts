import { inflateRawSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { outcomeJson } from '../../headline/outcome-file.ts'
import { illegalRun, validRun } from '../../store/examples.fixture.ts'
import { matchedOperations } from '../../store/operations.ts'
import { packData, pageData } from './data.ts'

test.each(['</script><script>alert(1)</script>', '<!--', ']]>', '\u2028\u2029', '\u0000\ud800', '&lt;', '\'"`'])(
  'a key %j cannot end the element that contains the data, and is read back unchanged',
  (key) => {
    const history = validRun({ ops: 20 }).history.map((event) => ({ ...event, key }))
    const run = { ...validRun({ ops: 20 }), operations: matchedOperations(history) }
    const text = packData(pageData(run, 1e6))
    expect(text).toMatch(/^[A-Za-z0-9+/]+={0,2}$/)
    const data = JSON.parse(inflateRawSync(Buffer.from(text, 'base64')).toString())
    // JSON escapes lone surrogates, so they survive the encoding as UTF-8.
    expect(new Set(data.ops.map((op: { key: string }) => op.key))).toEqual(new Set([key]))
  },
)

test('the ops of an anomaly are named by the index of their invocation', () => {
  const run = illegalRun({ ops: 400 })
  const { core, ops } = pageData(run, 2e7)
  expect(core.map((id) => ops.find((op) => op.id === id)!.text)).toEqual(
    outcomeJson(run.outcome!).anomaly!.core.map(({ text }) => text),
  )
})

test('a leader has a term only if the nodes report elections', () => {
  const role = (role: 'candidate' | 'leader') =>
    ({ timeUs: 0, type: 'trace', node: 'n1', event: { type: 'role', role, term: 1 } }) as const
  const run = validRun({ ops: 10 })
  const textOf = (...events: ReturnType<typeof role>[]) => pageData({ ...run, events }, 1e6).states[0]?.text
  expect([textOf(role('leader')), textOf(role('candidate'), role('leader'))]).toEqual(['leader', 'leader of term 1'])
})
