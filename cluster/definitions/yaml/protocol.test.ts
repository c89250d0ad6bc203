import { expect, test } from 'vitest'
import { runningCluster } from '../../runtimes/already-running/cluster.ts'
import { clusterTemplate, isCluster } from '../../runtimes/already-running/definition.ts'
import { thirdPartySystem } from '../../runtimes/third-party/system.ts'
import { checkDefinition, definitionWarnings } from '../check-definition.ts'
import { definedNodes } from '../nodes.ts'
import { maelstromTemplate, templateDefinition } from './template.ts'

const clients = "operations: { read: { request: 'GET /{key}' } }\n"
const started = `${clients}ports: { http: both }\nstart: store\n`

test('protocol: raft reaches the system, with started nodes and in a running cluster', () => {
  const text = `${started}protocol: raft`
  expect([maelstromTemplate(text), clusterTemplate(text, '/')]).toEqual([undefined, undefined])
  const definition = templateDefinition(text)
  checkDefinition(definition)
  expect(thirdPartySystem(definition).protocol).toBe('raft')
  expect(thirdPartySystem(templateDefinition(started)).protocol).toBeUndefined()
  const cluster = clusterTemplate(`${clients}nodes: { a: '127.0.0.1:1' }\nprotocol: raft`, '/')
  expect(isCluster(cluster) && runningCluster(cluster).protocol).toBe('raft')
})

test('an unknown protocol is refused, with the known ones', () => {
  const text = `${started}protocol: paxos`
  expect(() => maelstromTemplate(text) ?? templateDefinition(text)).toThrow(
    `protocol is "paxos"; expected 'raft', 'maelstrom', or no protocol`,
  )
})

test.each([
  ['{"leads":true,"at":7}', { term: 7 }],
  ['{"leads":true,"at":"7"}', { term: 7 }],
  ['{"leads":true}', true],
  ['{"leads":false,"at":7}', false],
  ['{"at":7}', undefined],
])('with leads.term, the response %s means %j', async (response, expected) => {
  const definition = templateDefinition(`${started}leads: { command: 'echo ${response}', value: leads, term: at }`)
  const [node] = definedNodes({ definition, directory: '/', ports: { n1: { http: 1 } }, shared: {}, options: {} })
  expect(await definition.leads?.(await definition.connect(node!), node!)).toEqual(expected)
})

test('the settings of the audit reach the system, and unknown names are refused', () => {
  const withAudit = (audit: string) => templateDefinition(`${started}protocol: raft\naudit: ${audit}`)
  expect(thirdPartySystem(withAudit('false')).audit).toBe(false)
  expect(thirdPartySystem(withAudit('{ fields: { entryTerm: 0 } }')).audit).toEqual({ fields: { entryTerm: 0 } })
  expect(() => withAudit('{ fields: { entryTerm: -1 } }')).toThrow('a position in an array from 0')
  expect(thirdPartySystem(withAudit('{ fields: { term: epoch }, kinds: { append: 3 } }')).audit).toEqual({
    fields: { term: 'epoch' },
    kinds: { append: 3 },
  })
  expect(() => withAudit('{ fields: { prevLogIndex: a } }')).toThrow(/prevLogIndex.*one of type, term/s)
  expect(() => withAudit('{ skip: [votes] }')).toThrow('one of two-leaders')
  expect(definitionWarnings(templateDefinition(`${started}audit: { durable: false }`))).toEqual([
    expect.stringContaining('protocol: raft'),
  ])
})
