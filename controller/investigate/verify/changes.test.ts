import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseYaml } from '../../../cluster/base/yaml-text.ts'
import { responseCountsOf } from '../../../results/analysis/coverage/responses.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import { hashesOf } from '../../planning/inputs/field-hashes.ts'
import { changedFields, differences, hidingFields } from './changes.ts'

const before = `ports: { http: both }
start: node store.mjs {listen.http}
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}', text: '{value}' }
protocol: raft
`

test.each<[Layer, string, string, string[], boolean]>([
  ['read', 'ports: { http: both }', '# A comment.\nports:\n  http: both', [], false],
  ['read', 'GET /{key}', 'GET /{key}?fresh', ['operations.read'], true],
  ['rule', 'GET /{key}', 'GET /{key}?fresh', ['operations.read'], false],
  ['read', 'protocol', "  delete: { request: 'DELETE /{key}' }\nprotocol", ['operations.delete'], false],
  ['write', 'store.mjs', 'store.mjs --fsync', ['start'], false],
  ['write', 'protocol', 'surelyFailed: [500]\nprotocol', ['surelyFailed'], true],
  ['rule', 'protocol: raft', '', ['protocol'], true],
  ['anomaly', 'protocol', 'promises: { progress: false }\nprotocol', ['promises.progress'], true],
  [
    'recovery',
    'protocol',
    'leads: { request: GET /, value: leads }\nprotocol',
    ['leads.request', 'leads.value'],
    false,
  ],
  ['crash', 'protocol', 'workBudget: 10\nprotocol', ['workBudget'], true],
])('beside a failure of the layer %s, %j becomes %j', (layer, text, replacement, fields, isHiding) => {
  const name = join(freshRoot(), 'store.yaml')
  onTestFinished(() => rmSync(join(name, '..'), { recursive: true }))
  writeFileSync(name, before.replace(text, replacement))
  const { plan } = validRun()
  const reproducer = {
    finding: { signature: 'store/illegal/any', sightings: [], layer },
    title: '',
    mode: 'real',
    plan: { ...plan, system: { ...plan.system, name } },
    keepsSeed: false,
    faults: [],
    definition: hashesOf(parseYaml(before).toJS()),
  } as const
  expect([changedFields(reproducer), hidingFields(reproducer)]).toEqual([fields, isHiding ? fields : []])
})

function runWith(errors: Readonly<Record<string, number>>, snapshots = 0) {
  const ends = Object.entries({ '': 90, ...errors }).flatMap(([error, times]) => Array<string>(times).fill(error))
  const event = { index: 0, timeUs: 0, process: 0, f: 'read' }
  return {
    responses: responseCountsOf(
      ends.map((error) => (error ? { ...event, type: 'fail', error } : { ...event, type: 'ok' })),
    ),
    coveragePoints: { 'snapshot-taken': snapshots || ({ obstacle: 'chance', advice: '' } as const) },
  }
}

test.each<[string, ReturnType<typeof runWith>, string[]]>([
  ['the same error with another node', runWith({ 'status 409: ask n3': 10 }, 2), []],
  ['an error of the network', runWith({ 'connection refused': 2 }, 2), []],
  ['no snapshot', runWith({}), ['the tries had no snapshots taken, unlike the failed run']],
  [
    'a new error',
    runWith({ 'status 503: busy': 10 }, 2),
    ['read now fails with a new error in 10 % of its calls: status 503: busy'],
  ],
  [
    'more of an old one',
    runWith({ 'status 409: ask n3': 90 }, 2),
    ['read now fails in 50 % of its calls, up from 10 %, mostly with: status 409: ask nN'],
  ],
])('what is said about tries with %s', (_title, now, sentences) => {
  const failed = [runWith({ 'status 409: ask n1': 10 }, 1)]
  expect(differences({ failed, old: [], alike: failed, now: [now, now, now] })).toEqual(sentences)
})
