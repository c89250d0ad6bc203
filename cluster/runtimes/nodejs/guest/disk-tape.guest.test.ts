import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { DiskStep } from '../../../interfaces/tape.ts'
import { MachineClock } from '../../node-clock.ts'
import { Machines } from './machines.ts'
import { type Main, projectWith, sourceOf } from './programs.fixture.ts'
import { StackTaker } from './stack-taker.ts'

/** Only the first program is a node. The second one stands for the tester. */
async function stepsOf(main: Main, tester: Main = () => undefined): Promise<DiskStep[] | undefined> {
  const machines = new Machines()
  const project = projectWith({ 'main.cjs': sourceOf(main), 'tester.cjs': sourceOf(tester) })
  const taker = new StackTaker(machines.loop.clock)
  try {
    const { machine } = machines.start(join(project, 'main.cjs')).process
    machines.start(join(project, 'tester.cjs'))
    taker.disk.starting(Object.assign(machine, { clock: new MachineClock(machines.loop.clock) }), '/faultline/n1')
    taker.disk.retiring(machine)
    await machines.run()
    return taker.disk.steps()?.slice(1)
  } finally {
    taker.close()
  }
}

function lineOf(step: DiskStep): string {
  if (step.type === 'state') return `${step.cause} leaves ${step.files.map(({ path }) => path)}`
  const detail = step.type === 'write' ? Buffer.from(step.bytes) : step.type === 'error' ? step.code : ''
  return `${step.type} ${step.path} ${step.type === 'rename' ? step.to : detail}`.trim()
}

test('each call has the present name of its file, its own bytes and a stack', async () => {
  const steps = await stepsOf(async (require) => {
    const fs = require('node:fs')
    const bytes = Buffer.from('a')
    fs.mkdirSync('new')
    const fd = fs.openSync('new/log', 'as')
    fs.renameSync('new', 'data')
    fs.writeSync(fd, bytes)
    bytes.fill('b')
    await fs.promises.writeFile('data/log', bytes)
    fs.rmSync('data', { recursive: true })
    await fs.promises.readFile('vote').catch(() => undefined)
  })
  expect(steps?.map(lineOf)).toEqual([
    'create new/log',
    'rename new/log data/log',
    'write data/log a',
    'sync data/log',
    'truncate data/log',
    'write data/log b',
    'remove data/log',
    'error vote ENOENT',
  ])
  expect(steps?.filter((step) => step.type === 'state' || step.stack === undefined)).toEqual([])
})

test('a wipe is one state, with the files that the node has elsewhere', async () => {
  const steps = await stepsOf(
    (require) => ['log', 'vote', '/tmp/n1.state'].map((path) => require('node:fs').writeFileSync(path, 'a')),
    (require) => setTimeout(() => ['log', 'vote'].map((name) => require('node:fs').rmSync(`../n1/${name}`)), 1000),
  )
  expect(steps?.slice(-2).map(lineOf)).toEqual(['write /tmp/n1.state a', 'wipe leaves /tmp/n1.state'])
})

test('a store that writes too much has no disk on its tape', { tags: ['slow'] }, async () => {
  const steps = await stepsOf((require) => {
    const bytes = Buffer.alloc(2 ** 20)
    for (let count = 0; count < 300; count++) require('node:fs').writeFileSync('state', bytes)
  })
  expect(steps?.length).toBeUndefined()
})
