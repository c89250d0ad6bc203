/** A secret that the user has exported reaches no output and no file, also if the command is interrupted. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { launch } from '../fixtures/launch.ts'

const definition = `nodes: 1
ports: { http: clients }
start: node kv.mjs {port.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}', body: { value: '{value}' } }
`

beforeEach(() => void vi.stubEnv('BACKUP_SECRET', 'MadeUpHeronValue'))
afterEach(() => void vi.unstubAllEnvs())

async function filesWithSecret(cwd: string): Promise<string> {
  return (await execa('grep', ['-rlis', 'UpHeron', '.'], { cwd, reject: false })).stdout
}

test('a crash that quotes it is masked, also in the name of its finding', async () => {
  const store = `import { createServer } from 'node:http'
    import { json } from 'node:stream/consumers'
    const data = new Map()
    let writes = 0
    createServer(async (request, response) => {
      if (request.method === 'PUT') data.set(request.url, (await json(request)).value)
      if (request.method === 'PUT' && ++writes === 20) throw new Error('refused ' + process.env.BACKUP_SECRET)
      response.end(JSON.stringify({ value: data.get(request.url) }))
    }).listen(Number(process.argv[2]))`
  const cwd = projectWith({ 'kv.yaml': definition, 'kv.mjs': store })
  const words = 'simulate kv.yaml --plain --first-seed 1 --runs 1 --jobs 1 --faults none --time 2 --json'
  const { exitCode, stderr, stdout } = await launch(words.split(' '), { cwd })
  expect([exitCode, JSON.parse(stdout).findings[0].signature]).toEqual([
    1,
    expect.stringContaining('env-backup-secret'),
  ])
  expect(stdout + stderr).not.toMatch(/UpHeron/i)
  expect(await filesWithSecret(cwd)).toBe('')
}, 120_000)

test('an interrupted check leaves no log with it', async () => {
  const store = 'console.log(process.env.BACKUP_SECRET); setInterval(() => undefined, 1000)'
  const cwd = projectWith({ 'kv.yaml': definition, 'kv.mjs': store })
  mkdirSync(join(cwd, 'tmp'))
  vi.stubEnv('TMPDIR', join(cwd, 'tmp'))
  const check = launch(['check-system', 'kv.yaml'], { cwd })
  await expect.poll(() => filesWithSecret(cwd), { timeout: 60_000 }).toContain('n1.log')
  check.kill('SIGTERM')
  await check
  expect(await filesWithSecret(cwd)).toBe('')
}, 120_000)
