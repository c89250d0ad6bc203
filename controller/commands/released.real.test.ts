import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { realDisk } from '../../cluster/disk/disk.ts'
// biome-ignore lint/style/noRestrictedImports: the test opens the files of a released node.
import { type Recovered, Storage } from '../../cluster/raft-kv/node/storage.ts'
import { type Site, serving } from '../../results/serve/serving.fixture.ts'
import { listRuns } from '../../results/store/load.ts'
import { readDefinition, realRuns } from '../batch/planned-runs.ts'
import { CampaignResults } from '../campaign/results.ts'
import { sharedProcess } from '../fixtures/launch.ts'
import { shapeOf } from '../fixtures/released/shape.ts'

/**
 * Released versions wrote these archives: `runs`, `campaigns` and a node's data. Most logs, pages and files of nodes are
 * left out of the runs. The small archive holds a campaign that was interrupted.
 */
const released = join(import.meta.dirname, '../fixtures/released')
const interrupted = '6088cb4-campaign'

const cwd = mkdtempSync(join(tmpdir(), 'faultline-released-'))
const { typed, end } = sharedProcess(cwd)
afterAll(() => {
  end()
  rmSync(cwd, { recursive: true })
})

function unpacked(archive: string, root: string): void {
  mkdirSync(root)
  execFileSync('tar', ['-xzf', join(released, `${archive}.tar.gz`), '-C', root])
}

describe.each([interrupted, '6088cb4', 'b6601e8', '43956cf'])('what the archive %s holds', (archive) => {
  const root = join(cwd, archive)
  const read = (run: string, file: string) => readFileSync(join(root, 'runs', run, file), 'utf8')
  const summaryOf = (run: string) => {
    const { latencies, longestGapMs, faults, ...summary } = JSON.parse(read(run, 'summary.json'))
    const { bit, tookEffect = bit, ...planned } = faults // The name in 6088cb4 was `bit`.
    return { ...summary, faults: { ...planned, tookEffect } }
  }
  /** The runs that had an outcome when they were stored. */
  let runs: readonly string[]
  beforeAll(() => {
    unpacked(archive, root)
    runs = listRuns(join(root, 'runs')).filter((run) => existsSync(join(root, 'runs', run, 'summary.json')))
  })

  test('is listed with the outcomes, causes and faults of that time', async () => {
    const { out } = await typed('runs', '--json', '--root', join(root, 'runs'))
    const rows = new Map(JSON.parse(out).runs.map((row: { readonly name: string }) => [row.name, row]))
    expect(runs.length).toBeGreaterThan(0)
    for (const run of runs) {
      const { outcome, cause, ops, faults } = summaryOf(run)
      const { planned, tookEffect } = faults
      expect(rows.get(run)).toMatchObject({ outcome, cause, ops, faultsPlanned: planned, faultsTookEffect: tookEffect })
    }
  })

  test('gives the same reports again, and the same runs', async () => {
    for (const run of runs) {
      const [summary, text] = [summaryOf(run), read(run, 'report.txt')]
      const wasRewound =
        existsSync(join(root, 'runs', run, 'report.html')) && read(run, 'report.html').includes('id="inevitable"')
      const { code, out } = await typed('report', join(root, 'runs', run))
      expect(code).toBe(summary.exitCode)
      expect(summaryOf(run)).toMatchObject(summary) // New fields are welcome.
      const { title, example } = summaryOf(run)
      expect(out).toContain(`${text.split(':')[0]}: ${title}\n${example}\n`)
      // The wording has changed, but each number of the released headline is still there.
      const numbersIn = (line = '') => line.match(/\d+(?:[.,]\d+)*/g) ?? []
      expect(numbersIn(`${title} ${example}`)).toEqual(expect.arrayContaining(numbersIn(text.split('\n')[0])))
      expect(`${title} ${example}`).not.toMatch(/answered ops|ops were answered|that bit|: a (stale read|lost)/)
      expect(out.match(/^ +[·✕] c\d+/gm)).toEqual(text.match(/^ +[·✕] c\d+/gm)) // The steps of the proof.
      expect(/become inevitable|always lead to this failure/.test(out)).toBe(wasRewound)
      if (summary.mode !== 'sim') continue
      const replayed = await typed('replay', join(root, 'runs', run))
      expect(replayed).toMatchObject({ code, out: expect.stringMatching(/^identical: /) })
    }
  })

  test('starts a node with all its data', async () => {
    const { snapshot, entries } = await new Promise<Recovered>((done, fail) =>
      new Storage(realDisk(join(root, 'node-n1'))).open((error, recovered) =>
        recovered ? done(recovered) : fail(error),
      ),
    )
    expect(JSON.parse(snapshot?.chunks[0] ?? '')).toContainEqual(['k1', expect.any(Number), expect.any(Number)])
    expect(entries[0]?.index).toBe((snapshot?.index ?? 0) + 1)
  })

  if (archive !== interrupted) return

  test('continues an interrupted campaign with the runs that are left', () => {
    const dir = join(root, 'campaigns', 'small')
    const summary = JSON.parse(readFileSync(join(dir, 'summary.json'), 'utf8'))
    const failed = { id: 'while shrinking 1', group: '', outcome: 'illegal', cause: '', dir: `../../runs/${runs[0]}` }
    summary.runs.push({ ...failed, seconds: 1 })
    writeFileSync(join(dir, 'summary.json'), JSON.stringify(summary))
    const results = new CampaignResults({ dir, root, system: 'raft-kv', modes: ['real'], known: [] })
    results.begin(realRuns(readDefinition(dir)))
    expect([results.next()?.id, results.next()?.id, results.next()]).toEqual([
      'register none 2',
      'register pause 2',
      undefined,
    ])
    expect(results.findings()).toMatchObject([{ signature: 'raft-kv/illegal/stale-read', example: { cause: '' } }])
  })
})

describe.each(['b6601e8', '43956cf'])('programs for %s', (release) => {
  const surface: Readonly<Record<'commands' | 'exports', Readonly<Record<string, readonly string[]>>>> = JSON.parse(
    readFileSync(join(released, `surface-${release}.json`), 'utf8'),
  )

  test('find each command and flag', async () => {
    for (const [command, flags] of Object.entries(surface.commands)) {
      const { code, out } = await typed(command, '--help')
      expect([command, code, flags.filter((flag) => !out.includes(flag))]).toEqual([command, 0, []])
    }
  })

  test('find each export', async () => {
    for (const [name, wanted] of Object.entries(surface.exports)) {
      const found = await import(name === 'faultline' ? '../../index.ts' : name)
      expect([name, wanted.filter((each) => !(each in found))]).toEqual([name, []])
    }
  })
})

// Each program asserts its own results, and `npm run types` checks its types.
test.each(['6088cb4', 'b6601e8', '43956cf'])('a program written for %s gets the same results', async (release) => {
  await expect(import(join(released, `program-${release}.ts`))).resolves.toBeDefined()
})

/** `shapes.json` has the fields that b6601e8 and 43956cf wrote for the same input. More fields are welcome. */
describe('other programs find', () => {
  const shapes: Readonly<Record<string, object>> = JSON.parse(readFileSync(join(released, 'shapes.json'), 'utf8'))
  const root = join(cwd, 'served')
  const [runs, valid, illegal] = [
    join(root, 'runs'),
    '20261222-204516-register-raft-kv-21',
    '20261222-204606-register-leader-local-read-551',
  ]
  let site: Site
  beforeAll(async () => {
    unpacked('b6601e8', root)
    site = await serving(runs, join(root, 'campaigns'))
  })
  afterAll(() => site.close())
  const get = (path: string) => fetch(new URL(path, site.serving.url), { redirect: 'manual' })
  const expectShape = (name: string, text: string) => {
    expect(shapes).toHaveProperty([name])
    expect(shapeOf(JSON.parse(text))).toMatchObject(shapes[name]!)
  }

  test('the fields of check --json, runs --json and /runs.json', async () => {
    expectShape('check --json', (await typed('check', '--json', join(runs, illegal, 'history.jsonl'))).out)
    expectShape('runs --json', (await typed('runs', '--json', '--root', runs)).out)
    expectShape('runs --json', await (await get('/runs.json')).text())
  })

  test('the fields of the files of a simulated failure', async () => {
    await typed('simulate', '--plan', join(runs, illegal, 'plan.json'), '--root', join(root, 'again'))
    for (const file of ['summary.json', 'regression.json']) {
      expectShape(file, readFileSync(join(root, 'again', 'latest', file), 'utf8'))
    }
  })

  test('the fields of the stream of a run', async () => {
    const text = await (await get(`/runs/${valid}/live`)).text()
    expectShape('live', /^data: (.*)/.exec(text)?.[1] ?? '')
    expect(text).toMatch(/\n\nevent: over\ndata: {}\n\n$/)
  })

  test.each([
    ['/', 'text/html', valid],
    ['/campaigns/', 'text/html', 'two-bugs'],
    ['/campaigns/two-bugs/', 'text/html', 'raft-kv/illegal/'],
    ['/campaigns/two-bugs/summary.json', 'application/json', '"faultline-campaign-summary": 1'],
    [`/runs/${illegal}/`, 'text/html', 'leader-local-read'],
    [`/runs/${illegal}/report.html`, 'text/html', 'leader-local-read'],
    [`/runs/${valid}/history.jsonl`, 'text/plain', '"faultline-history":1'],
    [`/runs/${valid}/live`, 'text/event-stream', '"isOver":true'],
    [`/runs/${valid}/archive.tar.gz`, 'application/gzip', '\x1f'],
    [`/compare?run=${valid}&run=${illegal}`, 'text/html', /Two runs compared.*ok read, median.*×.*system\.bug/s],
  ])('the route %s', async (path, type, part) => {
    const response = await get(path)
    expect([response.status, response.headers.get('content-type')?.split(';')[0]]).toEqual([200, type])
    expect(await response.text()).toMatch(part)
  })
})
