import { existsSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readRun } from '../../../results/store/load.ts'
import { killAll, launch, processesOf } from '../fixtures/launch.ts'

let cwd = ''
beforeEach(() => {
  cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-fail-fast-')))
})
afterEach(() => {
  killAll(cwd)
  rmSync(cwd, { recursive: true, force: true })
})

const latest = () => readRun(realpathSync(join(cwd, 'runs', 'latest')))

test('a run of nodes with a bug ends at the first violation, with all nodes frozen', { tags: ['long'] }, async () => {
  const timeS = 60
  const args = ['run', '--bug', 'leader-local-read', '--seed', '1', '--time', `${timeS}`, '--root', 'runs', '--quiet']
  const { exitCode, stdout } = await launch([...args, '--fail-fast', '--keep-running'], { cwd })
  expect(processesOf(cwd)).toEqual([])
  const { dir, outcome, events, history } = latest()
  expect([exitCode, outcome?.outcome]).toEqual([1, 'illegal'])
  // The old leader may serve a second stale read before it is frozen, and no final read shows the write again.
  const isLossNoted = outcome?.notes.some((note) => note.includes('may only have been stale'))
  const kind = isLossNoted ? 'lost acknowledged write' : 'stale read'
  expect(outcomeJson(outcome!).anomaly).toMatchObject({ class: kind, confirmed: true })
  expect(stdout).not.toContain('still running')
  const [, violatedS = '', frozenS = ''] =
    /illegal on key k\d+ at (\d+\.\d{3}) s, and all nodes were frozen at (\d+\.\d{3}) s; their files are in nodes\/ and their logs in logs\/$/.exec(
      outcome?.notes[0] ?? '',
    ) ?? []
  expect(Number(frozenS) - Number(violatedS)).toBeLessThan(1)
  expect(Number(frozenS)).toBeLessThan(timeS - 10)
  // Every node was frozen alive or had been killed before, and no node continued.
  const frozenUs = Number(frozenS) * 1e6
  const afterwards = events.filter(({ timeUs, type }) => timeUs > frozenUs + 1000 && type !== 'node-paused')
  expect(afterwards.map(({ type }) => type)).not.toContain('node-resumed')
  expect(events.filter(({ type }) => type === 'node-paused').length).toBeGreaterThanOrEqual(3)
  expect(history.at(-1)!.timeUs).toBeLessThan((timeS - 10) * 1e6)
  for (const node of ['n1', 'n2', 'n3']) {
    expect(readdirSync(join(dir, 'nodes', node))).not.toEqual([])
    expect(existsSync(join(dir, 'logs', `${node}.log`))).toBe(true)
  }
  expect(existsSync(join(dir, 'report.html'))).toBe(true)
})

test('a run of correct nodes is not ended early, and is valid', { tags: ['long'] }, async () => {
  const small = ['--clients', '4', '--nodes', '3', '--time', '6', '--seed', '1']
  const args = ['run', '--faults', 'kill', '--root', 'runs', '--quiet', '--fail-fast', ...small]
  const { exitCode } = await launch(args, { cwd })
  const { outcome } = latest()
  expect([exitCode, outcome?.outcome, outcome?.verdict]).toEqual([0, 'valid', 'valid'])
  expect(outcome?.notes.join('\n')).not.toContain('--fail-fast')
  expect(outcome?.recovery).toMatchObject({ behind: [] })
})
