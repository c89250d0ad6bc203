/** The law of advice: each line is accepted when it is pasted into the definition, and removes the complaint. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { parse } from 'yaml'
import { advice, writtenOf } from '../../../cluster/definitions/clients/advice.ts'
import { ClientConnection } from '../../../cluster/definitions/clients/client-connection.ts'
import { prepareSystem } from '../../../cluster/definitions/clients/trial.ts'
import type { SystemDefinition } from '../../../cluster/definitions/definition.ts'
import { definedNodes, nodeNamed } from '../../../cluster/definitions/nodes.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import { proxyAdvice } from '../../../cluster/runtimes/third-party/start-advice.ts'
import { thirdPartySystem } from '../../../cluster/runtimes/third-party/system.ts'
import { workloadNamed } from '../../../workloads/index.ts'
import { checkResponses } from '../../run/probe/healthy.ts'
import {
  type Fields,
  type Form,
  fieldsIn,
  forms,
  load,
  type Op,
  pasted,
  project,
  type Response,
  requestIn,
  serve,
} from './advice.fixture.ts'
import { recordingChecklist } from './checklist.fixture.ts'
import { fittingPace, recommend } from './pace.ts'

/** Replaces the response of a correct store, which `apply` computes. */
type Quirk = (op: Op & { readonly node: string }, apply: (op: Op) => Response) => Response

interface Case {
  /** Default: all. */
  readonly forms?: readonly Form[]
  readonly quirk?: Quirk
  /** Changes the definition that the user begins with. */
  readonly fields?: (form: Form) => Fields
  /** The settings of single operations in YAML. */
  readonly settings?: Readonly<Record<string, Fields>>
  /** Default: the trial, and the tests of responses. */
  readonly complaints?: (definition: SystemDefinition) => Promise<string> | string
  /** In TypeScript, the advice has a line too, and does not only describe a change. */
  readonly hasCode?: boolean
  /** The line uncovers another complaint, whose advice must work too. */
  readonly hasSequel?: boolean
  readonly isSlow?: boolean
}

const inYaml = forms.filter((form) => form !== 'TypeScript')
const notLeader = { success: false, error: 'not the leader' }
const atN2 =
  (f: string, response: Response): Quirk =>
  (op, apply) =>
    op.node === 'n2' && op.f === f ? response : apply(op)
const unwritten =
  (response: Response): Quirk =>
  (op, apply) =>
    op.f === 'read' && apply(op)[1].value === null ? response : apply(op)
const reads =
  (change: (value: unknown) => Fields): Quirk =>
  (op, apply) =>
    op.f === 'read' ? [200, { success: true, ...change(apply(op)[1].value) }] : apply(op)
const answering =
  (f: string, body: Fields): Quirk =>
  (op, apply) =>
    op.f === f ? [200, body] : apply(op)

const encodedPair = { key: '{key}', from: '{from|json}', to: '{to|json}' }
const withStrings = (form: Form): Fields => ({
  operations: {
    read: { ...requestIn(form, 'read', { key: '{key}' }), value: 'value|unjson' },
    write: requestIn(form, 'write', { key: '{key}', to: '{value|json}' }),
    cas: { ...requestIn(form, 'cas', encodedPair), value: 'success' },
  },
})

const cases: Record<keyof typeof advice, Readonly<Record<string, Case>>> = {
  success: {
    'a refused write': { quirk: atN2('write', [200, notLeader]), hasSequel: true },
    'a refused read': { quirk: atN2('read', [200, notLeader]) },
    'too wide an ok': {
      hasSequel: true,
      forms: inYaml,
      quirk: atN2('write', [200, notLeader]),
      settings: { write: { ok: { error: { not: 'x' } } } },
    },
  },
  absent: {
    'an empty string': { quirk: unwritten([200, { success: true, value: '' }]) },
    'an error': {
      forms: ['HTTP', 'gRPC', 'client', 'TypeScript'],
      quirk: unwritten([500, { error: 'key not found' }]),
    },
    'an error that names no reason': {
      forms: ['HTTP', 'gRPC', 'client', 'TypeScript'],
      quirk: unwritten([500, { error: 'oops' }]),
    },
    'a second form': {
      forms: inYaml,
      quirk: (op, apply) => unwritten([200, { success: true, value: op.node === 'n1' ? 'nil' : '' }])(op, apply),
      settings: { read: { absent: { value: 'nil' } } },
    },
  },
  valuePath: { 'another field': { quirk: reads((data) => ({ data })), isSlow: true } },
  decodedValue: {
    'a string': {
      forms: ['HTTP', 'lines', 'client', 'TypeScript'],
      quirk: reads((value) => ({ value: value && String(value) })),
    },
    Base64: {
      forms: inYaml,
      quirk: reads((value) => ({ value: value && btoa(String(value)) })),
      settings: { read: { value: 'value|unbase64' } },
    },
  },
  embeddedValue: {
    'a prefix': {
      quirk: reads((value) => ({ value: value && `Value: ${value}` })),
      forms: ['HTTP', 'lines', 'client', 'TypeScript'],
    },
    'the key and a line break': {
      forms: ['HTTP'],
      quirk: (op, apply) => reads((value) => ({ value: value && `${op.key} = ${value}\n` }))(op, apply),
    },
  },
  encodedValues: {
    'a typed decoder': {
      forms: ['HTTP', 'TypeScript'],
      quirk: (op, apply) =>
        typeof op.to === 'number' ? [400, {}] : apply({ ...op, from: op.from === 'null' ? null : op.from }),
    },
    'an error in a line': {
      forms: ['lines'],
      quirk: (op, apply) =>
        typeof op.to === 'number'
          ? [400, { error: 'bad' }]
          : apply({ ...op, from: op.from === 'null' ? null : op.from }),
      settings: { write: { ok: { success: true } } },
    },
  },
  mismatch: {
    'a mismatch that counts as a success': {
      forms: ['HTTP', 'gRPC', 'lines'],
      settings: { cas: { value: undefined, ok: { error: { not: 'x' } } } },
    },
    'a mismatch that is an error': {
      forms: ['HTTP', 'gRPC', 'client', 'TypeScript'],
      quirk: (op, apply) => {
        const [status, body] = apply(op)
        return body.success ? [status, body] : [500, { error: 'wrong value' }]
      },
    },
  },
  noAbsentKey: {
    'a cas that never matches an absent key': {
      quirk: (op, apply) => apply(op.from === null ? { ...op, from: 'nothing' } : op),
      hasCode: true,
    },
  },
  nullForAbsent: {
    'a store of strings that expects null': { forms: ['HTTP', 'gRPC', 'lines'], fields: withStrings },
    'beside a request for that case': {
      forms: ['HTTP'],
      fields: withStrings,
      settings: { cas: { fromAbsent: requestIn('HTTP', 'cas', encodedPair) } },
    },
    'a store of strings that never matches an absent key': {
      forms: ['HTTP'],
      quirk: (op, apply) => apply(op.from === null ? { ...op, from: 'nothing' } : op),
      fields: withStrings,
      hasSequel: true,
    },
  },
  refusedRead: { 'a refusal with an empty value': { quirk: atN2('read', [200, { success: false, value: '' }]) } },
  refusal: {
    'an error': { forms: ['HTTP', 'gRPC', 'client', 'TypeScript'], quirk: atN2('write', [500, notLeader]) },
    'a refusal that reads as a mismatch': { quirk: atN2('cas', [200, notLeader]) },
    'beside another refusal': {
      forms: inYaml,
      quirk: atN2('cas', [200, notLeader]),
      fields: () => ({ surelyFailed: { error: 'busy' } }),
    },
    "beside the operation's own": {
      forms: inYaml,
      quirk: atN2('cas', [200, notLeader]),
      settings: { cas: { surelyFailed: { error: 'busy' } } },
    },
  },
  follow: { 'a redirect': { forms: ['HTTP', 'TypeScript'], quirk: atN2('write', [307, {}]) } },
  decodedCount: {
    'a string': {
      forms: inYaml,
      quirk: answering('status', { data: '7' }),
      fields: (form) => ({ applied: { ...requestIn(form, 'status'), value: 'data' } }),
    },
  },
  defaults: {
    'a slow failover': { complaints: paceAdvice, hasCode: true },
    'beside other defaults': {
      complaints: paceAdvice,
      fields: () => ({ defaults: { calmMs: 100, faults: ['pause'] } }),
      hasCode: true,
    },
  },
  raft: {
    'messages like those of Raft': {
      complaints: (definition) => (definition.protocol ? '' : advice.raft(thirdPartySystem(definition))),
      hasCode: true,
    },
  },
  ownAddress: {
    'its own entry': { forms: ['TypeScript'], complaints: bindAdvice },
  },
  retries: {
    'a client that repeats a write': {
      forms: ['TypeScript'],
      fields(form) {
        const { write, ...others } = fieldsIn(form).operations as Record<string, string[]>
        return { operations: { ...others, write: [`try { ${write} } catch { ${write} }`] } }
      },
      hasCode: true,
    },
  },
}

describe.each(Object.keys(cases) as (keyof typeof advice)[])('the advice %s', (kind) => {
  for (const [at, [title, each]] of Object.entries(cases[kind]).entries()) {
    for (const form of each.forms ?? forms) {
      const isQuick = form === 'HTTP' && !each.hasSequel
      const tags = each.isSlow || (at > 0 && form === 'client') ? ['long'] : isQuick ? [] : ['slow']
      test(`for ${title} works with ${form}`, { tags }, () => obeysLaw(kind, each, form))
    }
  }
})

async function obeysLaw(kind: keyof typeof advice, each: Case, form: Form): Promise<void> {
  const directory = project()
  const given = vi.spyOn(advice, kind)
  onTestFinished(() => given.mockRestore())
  const complaintsAbout = async (fields: Fields): Promise<string> => {
    const definition = load(form, fields, directory)
    return each.complaints?.(definition) ?? responseComplaints(definition, form, each.quirk)
  }
  const first = withSettings({ ...fieldsIn(form), ...each.fields?.(form) }, each.settings)
  const text = await complaintsAbout(first)
  const printed = given.mock.results.map(({ value }) => String(value)).filter((line) => text.includes(line))
  expect(printed, text).not.toEqual([])
  if (form === 'TypeScript') expect(text).not.toContain('In YAML')
  if (form === 'TypeScript' && !each.hasCode) return expect(text).toMatch(/In TypeScript, \S+ must /)
  const second = pasted(form, first, text)
  const next = await complaintsAbout(second)
  if (!each.hasSequel) return expect(next, text).toBe('')
  expect(next).not.toContain(kind === 'nullForAbsent' ? printed[0] : text.split('\n')[0])
  expect(await complaintsAbout(pasted(form, second, next)), next).toBe('')
}

function withSettings(fields: Fields, settings: Case['settings']): Fields {
  if (settings === undefined) return fields
  const own = Array.isArray(fields.operations) ? {} : Object(fields.operations)
  const operations = ['read', 'write', 'cas'].map((f) => [f, { ...own[f], ...settings[f] }])
  return JSON.parse(JSON.stringify({ ...fields, operations: Object.fromEntries(operations) }))
}

/** Checks two new nodes that share one map. */
async function responseComplaints(definition: SystemDefinition, form: Form, quirk?: Quirk): Promise<string> {
  const values = new Map<string, unknown>()
  const apply = ({ f, from, key, to }: Op): Response => {
    const value = values.get(key) ?? null
    if (f === 'read') return [200, { success: true, value }]
    if (f === 'cas' && value !== from) return [200, { success: false, error: 'wrong value' }]
    values.set(key, to)
    return [200, { success: true }]
  }
  const portOf = async (node: string) => ({
    api: await serve(form, (op) => quirk?.({ ...op, node }, apply) ?? apply(op)),
  })
  const ports = { n1: await portOf('n1'), n2: await portOf('n2') }
  const nodes = definedNodes({ definition, directory: '/', ports, shared: {}, options: {} })
  const workload = workloadNamed('register')
  // These nodes hold no election, so the wait for one is skipped.
  const now = performance.now.bind(performance)
  const clock = vi.spyOn(performance, 'now')
  try {
    await prepareSystem(
      { definition, workload, onRefusal: () => clock.mockImplementation(() => now() + 60_000) },
      nodes,
    )
  } catch (error) {
    return String(error)
  } finally {
    clock.mockRestore()
  }
  const connect = (id: string) =>
    new ClientConnection({ definition, workload, node: nodeNamed(id, nodes), clock: realClock(), onMistake: () => {} })
  const subject = { workload, operations: ['read', 'write', 'cas'], written: writtenOf(definition), timeoutMs: 60_000 }
  const findings = await checkResponses({ ...subject, system: { connect }, nodes: ['n1', 'n2'], visibleMs: 0 })
  return findings.flatMap(({ text, type }) => (type === 'passed' ? [] : text)).join('\n')
}

/** The second of two nodes cannot open its port, as long as its command has the port of its proxy. */
function bindAdvice(definition: SystemDefinition): string {
  const [ports, shared] = [7000, 8000].map((first) => ({ n1: { api: first + 1 }, n2: { api: first + 2 } }))
  const node = nodeNamed(
    'n2',
    definedNodes({ definition, directory: '/', ports: ports!, shared: shared!, options: {} }),
  )
  return proxyAdvice('8002: Address already in use', definition, node) ?? ''
}

function paceAdvice(definition: SystemDefinition): string {
  const { checklist, lines } = recordingChecklist()
  const kind = thirdPartySystem(definition)
  recommend(checklist, fittingPace({ ms: 7200, hasOneWriter: true }, kind.defaults ?? {}), kind)
  return lines.join('\n')
}

/** The files whose strings `check-system` prints. The audit has its own law. */
const advisers = [
  'controller/commands/check-system/*.ts',
  'controller/run/probe/*.ts',
  'cluster/definitions/clients/*.ts',
  'cluster/definitions/host-names.ts',
  'cluster/runtimes/failed-start.ts',
  'cluster/runtimes/third-party/*.ts',
]

const top = 'the definition'

/**
 * The lines that stand within a sentence, because they are examples or follow a failed start. Each has the place in the
 * definition for which it is meant, and an instance if a part of it varies.
 */
const inlineLines: Readonly<Record<string, readonly [owner: string, instance?: string]>> = {
  "allowOutside: ['/']": [top],
  'files: { …': [top, "files: { data/.keep: '' }"],
  'grpc: SERVICE/METHOD': [top, 'leads: { grpc: Kv/Do }'],
  "hostname: '…": [top, "hostname: 'node{index}'"],
  "hostname: 'raft-{number}'": [top],
  'hostname: [alpha, beta, gamma]': [top],
  'hosts: false': [top],
  "id: '{requestId}'": ['operations.write.body'],
  'messages: { proto: FILE.proto }': [top, 'messages: { proto: kv.proto }'],
  'nodes: …': [top, 'nodes: 5'],
  'ok: { success: true }': ['operations.write'],
  'once: true': ['steps.init'],
  'ports: { …': [top, 'ports: { api: [8001, 8002, 8003], port2: 9000 }'],
  'projectFiles: […': [top, 'projectFiles: [kv.proto]'],
  'promises: { progress: false }': [top],
  'proto: FILE.proto': [top, 'proto: kv.proto'],
  'ready: { port: NAME }': [top, 'ready: { port: api }'],
  'startTimeoutMs: …': [top, 'startTimeoutMs: 60000'],
  "when: { leaderId: '{id}' }": ['leads'],
  'when: { role: LEADER }': ['leads'],
}

test('no file proposes a line that is in neither table', () => {
  const root = join(import.meta.dirname, '../../..')
  const code = globSync(advisers, { cwd: root })
    .filter((file) => !/\.(test|fixture)\.ts$|clients\/advice\.ts$/.test(file))
    .map((file) => readFileSync(join(root, file), 'utf8').replace(/\/\*.*?\*\/|(?<=^|\s)\/\/ .*?$/gms, ''))
    .join('\n')
  const schema = readFileSync(join(root, 'docs/definition.schema.json'), 'utf8')
  const found = code.matchAll(/(?<=`|\\n +|as in |\} or )(\w+): (\{ .*? \}(?!\})|'.*?'|[^`\n]*?(?=\\?`))/g)
  const lines = [...found]
    .filter(([, name]) => name === 'id' || schema.includes(`"${name}": {`))
    .map(([line]) => line.replace(/\$\{.*/, '…'))
  expect([...new Set(lines)].sort()).toEqual(Object.keys(inlineLines).sort())
  expect(code).not.toMatch(/give \S+ (this line|these lines)/)
})

test.each(Object.entries(inlineLines))('the line %s is accepted', (line, [owner, instance = line]) => {
  const status = requestIn('HTTP', 'status')
  const fields = { ...fieldsIn('HTTP'), proto: 'kv.proto', leads: status, steps: { init: { ...status } } }
  const text = `In YAML, give ${owner} this line, in place of its \`${Object.keys(parse(instance))}\`:\n    ${instance}`
  expect(() => load('HTTP', pasted('HTTP', fields, text), project())).not.toThrow()
})
