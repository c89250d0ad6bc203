import { readFileSync } from 'node:fs'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import type { Reply, Request } from '../../interfaces/operation.ts'
import { parse } from '../../machine/disk/records.ts'
import { orphanGuard } from '../../machine/processes/children.ts'
import { childrenOf, commandOf } from './fixtures/processes.ts'
import { call, makeRun, start, type TestRun } from './fixtures/run.ts'

const write = (value: number): Request => ({ f: 'write', key: 'a', value })
const read: Request = { f: 'read', key: 'a' }
const timeout: Reply = { type: 'info', error: 'time-out', contact: 'timed-out' }

/** Tests beyond `system.suite.ts`, about processes, logs and files. */
/** On a machine without setpriv, the log of each child process begins with a warning. */
const logHead = orphanGuard().length > 0 ? '' : '\nsetpriv is missing: a paused node may outlive its controller'

describe('a running system', () => {
  let run: TestRun

  beforeEach(async () => {
    run = makeRun()
    await start(run.system)
  })
  afterEach(() => run.end())

  test("a node's log includes what it prints", () => {
    expect(readFileSync(run.system.logs().n1!, 'utf8')).toContain('an unexpected line')
  })

  test('a node with a broken invariant exits with code 70, and its log says why', async () => {
    await run.get('n1', '/break').catch(() => {}) // The node dies before it answers.
    expect(await run.event('node-dead')).toMatchObject({ node: 'n1', wanted: false, how: 'exit 70' })
    const log = readFileSync(run.system.logs().n1!, 'utf8')
    expect(log).toMatch(/the node crashed: Error: told to break\n\s+at /)
  })

  test('the death of the link proxies is a failure of the harness', async () => {
    const pid = childrenOf(process.pid).find((child) => commandOf(child).includes('link-proxies'))
    process.kill(pid!, 'SIGKILL')
    expect(await run.event('harness')).toMatchObject({ what: `the link proxies died: SIGKILL${logHead}` })
  })
})

describe('links to clients', () => {
  test.each([
    ['requests', { from: 'clients', to: 'n1' }, 0],
    ['answers', { from: 'n1', to: 'clients' }, 1],
  ] as const)(
    'calls time out while the %s are cut; before the heal they take effect only if the answers are cut',
    { tags: ['slow'] },
    async (_, link, effect) => {
      const run = makeRun({ nodes: ['n1'], links: 'clients' })
      try {
        await start(run.system)
        expect(run.system.links).toContainEqual(link)
        const connection = run.system.connect('n1')
        await call(connection, write(0))
        run.system.controls.links?.cut([link])
        await run.event('link-cut')
        expect(await call(connection, write(1), 500)).toEqual(timeout)
        const data = run.system.logs().n1!.replace('.log', '/values')
        const records = () => parse(readFileSync(data), 'values').records
        await expect.poll(records).toHaveLength(1 + effect)
        expect(await call(run.system.connect('n1'), write(2), 500)).toEqual(timeout)
        await expect.poll(records).toHaveLength(1 + 2 * effect)
        run.system.controls.links?.heal([link])
        expect(await run.event('link-healed')).toMatchObject({ link, held: 2, destroyed: 1 })
        // A held request may still take effect after its time-out, on its own connection, so perhaps after a read.
        const value = effect === 0 ? 1 : 2
        await expect.poll(() => call(run.system.connect('n1'), read)).toEqual({ type: 'ok', output: { value } })
      } finally {
        await run.end()
      }
    },
  )
})

describe('start and stop', () => {
  test('a node that refuses to run makes the start fail, and the error shows its log', async () => {
    const run = makeRun({ options: { refuse: 'n2' } })
    try {
      await expect(start(run.system)).rejects.toThrow(
        new RegExp(
          String.raw`^n2 exited during startup \(exit 1\)\. .*n2\.log ends with:${logHead}\n.*refuses to run: told to refuse`,
        ),
      )
    } finally {
      await run.end()
    }
  })

  test('a stop during the start leaves no child process', async () => {
    const run = makeRun()
    const started = start(run.system)
    const stopped = new Promise<void>((resolve) => run.system.stop(resolve))
    await expect(started).rejects.toThrow('the system was stopped')
    await stopped
    expect(childrenOf(process.pid).filter((pid) => commandOf(pid).includes('link-proxies'))).toEqual([])
    await run.end()
  })
})
