import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { HistoryEvent } from 'porcupine-ts/formats'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { SystemEvent } from '../../cluster/interfaces/system-event.ts'
import { writeOutcome } from '../headline/outcome-file.ts'
import { exampleEnvironment as environment, illegalRun, examplePlan as plan } from './examples.fixture.ts'
import { matchedOperations } from './operations.ts'
import { createRoot, createRun, listRuns, readRun, resolveRun, runName } from './store.ts'

const head = { workload: 'register', model: 'register' }
const invoke: HistoryEvent = { index: 0, timeUs: 10, process: 0, type: 'invoke', f: 'write', key: 'k', value: 'ä\n✓' }
const ok: HistoryEvent = { ...invoke, index: 1, timeUs: 20, type: 'ok', output: { version: 1 } }
const ready: SystemEvent = { timeUs: 5, type: 'node-ready', node: 'n1' }
const name = '20260131-142503-register-raft-kv-1729'

let root = ''
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'faultline-store-'))
})
afterEach(() => rmSync(root, { recursive: true }))

const create = (as = name) => createRun(root, as, { plan, environment })

test('a usual root that cannot be created is not advised again', () => {
  writeFileSync(join(root, 'results'), '')
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(root)
  onTestFinished(() => cwd.mockRestore())
  for (const usual of ['results/runs', 'results/campaigns']) expect(() => createRoot(usual)).toThrow('--root DIR/runs')
  expect(() => createRoot('results/other/runs')).toThrow('--root DIR/runs')
})

test('a missing root is created with its parents, and a root that cannot be created is a usage error', () => {
  expect(createRun(join(root, 'a', 'b'), name, { plan, environment }).name).toBe(name)
  writeFileSync(join(root, 'file'), '')
  for (const bad of [join(root, 'file'), join(root, 'file', 'below')]) {
    expect(() => createRun(bad, name, { plan, environment })).toThrow('a root that cannot be created')
  }
})

test("a run's name has its start time, workload, bug or system, and seed", () => {
  expect(runName(plan, environment)).toBe(name)
  const unsafe = { ...plan, seed: '../../x y;$(z)', system: { ...plan.system, bug: 'commit-old-term' } }
  expect(runName(unsafe, environment)).toBe('20260131-142503-register-commit-old-term-.._.._x_y_z_')
})

test.each([
  ['../../up', '_.._up'],
  ['/etc', '_etc'],
  ['..', 'run-'],
  ['', 'run-'],
  ['latest', 'run-latest'],
  ['-rf', 'rf'],
])('the name %j becomes the directory %j below the root', (given, expected) => {
  expect(create(given).dir).toBe(join(root, expected))
})

test('a run is read back exactly as it was written', () => {
  const { history, events, evidence, outcome } = illegalRun({ ops: 200 })
  const stored = create()
  const historyWriter = stored.historyWriter(head)
  for (const event of history) historyWriter.add(event)
  historyWriter.close()
  const eventsWriter = stored.eventsWriter()
  for (const event of events) eventsWriter.add(event)
  eventsWriter.close()
  stored.writeEvidence(evidence)
  writeOutcome(stored.dir, outcome!)
  writeFileSync(join(stored.logs, 'n1.log'), 'started\n')
  const loaded = readRun(stored.dir)
  expect(loaded).toEqual({
    dir: stored.dir,
    name,
    plan,
    environment,
    header: expect.objectContaining({ 'faultline-history': 1, ...head }),
    history: history.map((event) => expect.objectContaining(event)),
    operations: matchedOperations(loaded.history),
    events,
    evidence,
    outcome,
    notes: [],
    files: [
      'plan.json',
      'environment.json',
      'history.jsonl',
      'events.jsonl',
      'evidence.json',
      'outcome.json',
      'logs/n1.log',
    ],
  })
  writeFileSync(join(stored.dir, 'report.html'), '<p>')
  expect(readRun(stored.dir)).toEqual(loaded)
})

test("the command that repeats a run can contain the run's directory", () => {
  const stored = createRun(root, name, { plan, environment, repeat: (dir) => `faultline replay ${basename(dir)}` })
  expect(readRun(stored.dir).environment.repeat).toBe(`faultline replay ${name}`)
})

test('runs with the same name get separate directories, and latest points to the newest', () => {
  const names = [create(), create(), create()].map((run) => run.name)
  expect(names).toEqual([name, `${name}-2`, `${name}-3`])
  expect(readlinkSync(join(root, 'latest'))).toBe(`${name}-3`)
  expect(listRuns(root)).toEqual(names)
})

test('a directory named latest is not removed, and is an error', () => {
  mkdirSync(join(root, 'latest'))
  expect(() => create()).toThrow(/^could not write .*latest$/)
})

describe('a run whose controller died', () => {
  test('can be read, with notes about the missing files', () => {
    const { history, events, evidence, outcome, notes } = readRun(create().dir)
    expect({ history, events, evidence, outcome, notes }).toEqual({
      history: [],
      events: [],
      evidence: [],
      outcome: undefined,
      notes: [
        'There is no history: the run ended before any client started.',
        'There is no evidence.json, so it is not known whether the faults took effect.',
        'There is no outcome: the run was interrupted, or has not been checked yet.',
      ],
    })
  })

  test('may have incomplete last lines, which are left out with a note', () => {
    const stored = create()
    const history = stored.historyWriter(head)
    history.add(invoke)
    history.add(ok)
    history.close()
    const path = join(stored.dir, 'history.jsonl')
    writeFileSync(path, readFileSync(path).subarray(0, -7))
    const events = stored.eventsWriter()
    events.add(ready)
    events.close()
    appendFileSync(join(stored.dir, 'events.jsonl'), '{"timeUs":9')
    const loaded = readRun(stored.dir)
    expect(loaded.history).toEqual([expect.objectContaining(invoke)])
    expect(loaded.events).toEqual([ready])
    expect(loaded.notes.slice(0, 2)).toEqual([
      'history.jsonl: line 3 is incomplete and was left out.',
      'events.jsonl: the last line is incomplete and was left out.',
    ])
  })
})

test.each(['outcome', 'evidence'])('a run with the %s of a later version is refused, and stays as it is', (name) => {
  const stored = create()
  writeFileSync(join(stored.dir, `${name}.json`), `{"faultline-${name}":2}`)
  expect(() => readRun(stored.dir)).toThrow(
    `${name}.json has version 2, and this faultline reads versions up to 1: install a newer one`,
  )
})

describe('a damaged run', () => {
  test('is refused if its history was changed', () => {
    const stored = create()
    const history = stored.historyWriter(head)
    history.add(invoke)
    history.add(ok)
    history.close()
    const path = join(stored.dir, 'history.jsonl')
    writeFileSync(path, readFileSync(path, 'utf8').replace('"timeUs":10', '"timeUs":11'))
    expect(() => readRun(stored.dir)).toThrow(/history\.jsonl is damaged: line 2, column \d+: the checksum/)
  })

  test.each(['plan.json', 'environment.json'])('is refused if its %s is damaged or missing', (file) => {
    const stored = create()
    writeFileSync(join(stored.dir, file), '{"plan":')
    expect(() => readRun(stored.dir)).toThrow(`${file} is damaged, or was written by another version of faultline`)
    rmSync(join(stored.dir, file))
    expect(() => readRun(stored.dir)).toThrow(`is not a run: it has no ${file}`)
  })

  test('opens if only its outcome, evidence or events are damaged, with notes about them', () => {
    const stored = create()
    writeFileSync(join(stored.dir, 'outcome.json'), '{"outcome":"fine"}')
    writeFileSync(join(stored.dir, 'evidence.json'), '[3]')
    writeFileSync(join(stored.dir, 'events.jsonl'), `nonsense\n${JSON.stringify(ready)}\n`)
    const loaded = readRun(stored.dir)
    expect(loaded.outcome).toBeUndefined()
    expect(loaded.events).toEqual([ready])
    expect(loaded.notes).toEqual(
      expect.arrayContaining([
        'events.jsonl: 1 damaged line left out.',
        'evidence.json is damaged, or was written by another version of faultline; it was left out.',
        'outcome.json is damaged, or was written by another version of faultline; it was left out.',
      ]),
    )
  })
})

describe('resolveRun', () => {
  test('finds a run by its name, the beginning of its name, its path, or as latest', () => {
    const first = create().dir
    const second = create('20260201-000000-register-raft-kv-3').dir
    expect(resolveRun(root, name)).toBe(first)
    expect(resolveRun(root, '20260131')).toBe(first)
    expect(resolveRun('nowhere', first)).toBe(first)
    expect(resolveRun(root, 'latest')).toBe(second)
    rmSync(join(root, 'latest'))
    expect(resolveRun(root, 'latest')).toBe(second)
  })

  test('fails with an error that names the given run, the existing runs and what to type', () => {
    expect(() => resolveRun(root, 'x')).toThrow(/given the run "x";.*which holds no runs yet\. Try: npx faultline run$/)
    for (let day = 1; day <= 7; day++) create(`2026010${day}-run`)
    expect(() => resolveRun(root, 'x')).toThrow(
      /which has 20260107-run, 20260106-run, .*20260103-run and 2 older\. Try: latest$/,
    )
    expect(() => resolveRun(root, '2026010')).toThrow('20260107-run')
    expect(() => resolveRun(root, '')).toThrow('given the run ""')
  })
})

test('the outcome is written into the space that was reserved for it', () => {
  const stored = create()
  const { outcome } = illegalRun()
  stored.reserveOutcome()
  const { ino } = statSync(join(stored.dir, '.outcome.json.new'))
  expect(readRun(stored.dir).outcome).toBeUndefined()
  writeOutcome(stored.dir, outcome!)
  const file = join(stored.dir, 'outcome.json')
  expect([statSync(file).ino, readFileSync(file, 'utf8').slice(-2)]).toEqual([ino, '}\n'])
  expect(readRun(stored.dir).outcome).toEqual(outcome)
})
