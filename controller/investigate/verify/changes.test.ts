import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { parseYaml } from '../../../cluster/base/yaml-text.ts'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'
import type { Layer } from '../../../results/findings/relation.ts'
import { validRun } from '../../../results/store/examples.fixture.ts'
import { hashesOf } from '../../planning/inputs/field-hashes.ts'
import { definitionOf, systemNamed } from '../../planning/inputs/parts.ts'
import { changedFields, hidingFields } from './changes.ts'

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
  ['race', 'store.mjs', 'store.mjs --fsync', ['start'], true],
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
  ['crash', 'PUT /{key}', 'PUT /safe/{key}', ['operations.write'], true],
  ['rule', 'PUT /{key}', 'PUT /ignored/{key}', ['operations.write'], true],
  ['read', 'protocol', 'headers: { Consistency: strong }\nprotocol', ['headers.Consistency'], true],
  ['write', 'protocol', 'stopTimeoutMs: 60000\nprotocol', ['stopTimeoutMs'], true],
  ['recovery', 'protocol: raft', '', ['protocol'], true],
  ['recovery', 'protocol', 'summary: a store\nvary: { nodes: [3] }\nprotocol', ['summary', 'vary.nodes'], false],
  ['read', 'protocol', 'faults: { compact: { begin: echo done } }\nprotocol', ['faults.compact'], false],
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

const workloadText = (name: string, wrap = '') => `import { limit } from './limit.mjs'
import { shared } from './shared.mjs'
${wrap && "import { defineWorkload } from 'faultline'"}
import rules from './rules.json' with { type: 'json' }
import { margin } from '#margin'
const slack = 1
export default ${wrap}({
  name: '${name}',
  operations: { read: { returns: Number } },
  *client({ send, key }) { yield* send.read(key()) },
  model: { init: () => limit + shared + slack + margin + rules.extra, step: (state) => ({ state, result: state }) },
})`

const project = {
  'store.mjs': "import './shared.mjs'",
  'shared.mjs': 'export const shared = 1',
  'limit.mjs': 'export const limit = 1',
  'rules.json': '{ "extra": 1 }',
  'margin.mjs': 'export const margin = 1',
  'package.json': '{ "imports": { "#margin": "./margin.mjs" } }',
  'listed.mjs': workloadText('listed'),
  'given.mjs': workloadText('given'),
  'imported.mjs': workloadText('imported', 'defineWorkload'),
  'break.sh': 'echo 1',
  'fault.mjs': `import { defineFault } from 'faultline'
export default defineFault({ name: 'imported', begin: () => 'took 1' })`,
  'store.yaml': `${before}workloads: [./listed.mjs]\nfaults: { break: { begin: sh break.sh } }`,
  'system.mjs': `import { defineFault } from 'faultline'
import fault from './fault.mjs'
import workload from './imported.mjs'
export default {
  ports: { http: 'both' },
  start: () => ['node', 'store.mjs'],
  connect: () => ({}),
  operations: { read: () => 0 },
  workloads: [workload],
  faults: [fault, defineFault({ name: 'inline', begin: () => 'took 1' })],
}`,
}

test.each<[keyof typeof project, string, string[]]>([
  ['listed.mjs', 'store.yaml', ['./listed.mjs']],
  ['limit.mjs', 'store.yaml', ['./limit.mjs']],
  ['rules.json', 'store.yaml', ['./rules.json']],
  ['margin.mjs', 'store.yaml', ['./margin.mjs']],
  ['given.mjs', 'store.yaml', ['./given.mjs']],
  ['break.sh', 'store.yaml', ['./break.sh']],
  ['shared.mjs', 'store.yaml', []],
  ['imported.mjs', 'system.mjs', ['./imported.mjs']],
  ['fault.mjs', 'system.mjs', ['./fault.mjs', './system.mjs#faults.imported']],
  ['system.mjs', 'system.mjs', ['./system.mjs#faults.inline']],
])('an edit of %s hides a failure of %s through %j', { tags: ['slow'] }, (edited, file, hiding) => {
  const [old, now] = [project, { ...project, [edited]: project[edited].replace('1', '2') }].map((files) => {
    const dir = freshRoot()
    onTestFinished(() => rmSync(dir, { recursive: true }))
    for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, name), text)
    return { name: join(dir, file), workload: edited === 'given.mjs' ? join(dir, edited) : 'register' }
  })
  if (!old || !now) throw new Error('there are two projects')
  const { plan } = validRun()
  const reproducer = {
    finding: { signature: 'store/illegal/any', sightings: [] },
    title: '',
    mode: 'real',
    plan: { ...plan, system: { ...plan.system, name: now.name }, workload: { ...plan.workload, name: now.workload } },
    keepsSeed: false,
    faults: [],
    definition: definitionOf(systemNamed(old.name), old.workload),
  } as const
  expect(hidingFields(reproducer)).toEqual(hiding)
  // A run of 0.8.0 has no hashes of these files.
  expect(hidingFields({ ...reproducer, definition: systemNamed(old.name).fieldHashes })).toEqual([])
})

test.each([
  ['while it is loaded', "const rules = readFileSync(join(import.meta.dirname, ['rules', 'json'].join('.')))"],
  ['during a run', "const rules = () => readFileSync(join(import.meta.dirname, 'rules.json'))"],
])('a file that a workload reads %s belongs to the definition', (_when, line) => {
  const workload = `import { readFileSync } from 'node:fs'
    import { join } from 'node:path'
    ${line}
    export default {
      name: 'own',
      operations: { read: { returns: Number, readOnly: true } },
      *client({ send, key }) { yield* send.read(key()) },
      model: { init: () => 0, step: (state) => ({ state, result: state }) },
    }`
  const files = { 'store.yaml': `${before}workloads: [./own.mjs]`, 'own.mjs': workload, 'other.json': '' }
  const [strict = {}, lax = {}] = ['1', '2'].map((rules) =>
    definitionOf(systemNamed(join(projectWith({ ...files, 'rules.json': rules }), 'store.yaml'))),
  )
  expect(Object.keys(strict).filter((name) => strict[name] !== lax[name])).toEqual(['./rules.json'])
  expect(strict).not.toHaveProperty(['./other.json'])
})
