import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { readRun } from '../../../results/store/load.ts'
import { reportText } from '../../../results/text/run/text.ts'
import { killAll, launch } from '../fixtures/launch.ts'

/** It has words that reports of 0.1.0 used, and that are translated in such reports. */
const line = 'panic - It did not lead, 12 ops were answered'

const definition = `nodes: 1
ports: { http: clients }
start: sh -c 'echo "${line}"; exit 1'
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}' }
`

test('reports quote the command and the log of a node unchanged, also in a run of an older release', {
  tags: ['slow'],
}, async () => {
  const cwd = realpathSync(mkdtempSync(join(tmpdir(), 'faultline-quoted-')))
  onTestFinished(() => {
    killAll(cwd)
    rmSync(cwd, { recursive: true })
  })
  writeFileSync(join(cwd, 'system.yaml'), definition)
  const { exitCode } = await launch('run --system system.yaml --faults none --time 2 --root runs'.split(' '), { cwd })
  expect(exitCode).toBe(3)
  const dir = join(cwd, 'runs/latest')
  const read = (file: string): string => readFileSync(join(dir, file), 'utf8')
  for (const file of ['report.txt', 'report.html', 'summary.md', 'junit.xml']) {
    expect(read(file), file).toContain(line)
    expect(read(file), file).not.toMatch(/was not the leader|12 operations succeeded/)
  }
  expect(read('report.txt')).toMatch(/^HARNESS: The system did not start\n/)
  expect(read('report.txt')).toContain(`echo "${line}"; exit 1'\n${line}\n`)

  const today = reportText(readRun(dir))
  const { setupError, traits: _traits, ...older } = JSON.parse(read('outcome.json'))
  expect(setupError.kind).toBe('start')
  writeFileSync(join(dir, 'outcome.json'), JSON.stringify(older))
  expect(reportText(readRun(dir))).toBe(today)
})
