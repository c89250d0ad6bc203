import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { typedIn } from '../../commands/investigate/bisect.fixture.ts'

const definition = `nodes: 1
ports: { http: clients }
start: node kv.mjs {port.http}
operations:
  read: { request: POST /, body: { key: '{key}' }, value: value }
  write: { request: POST /, body: { key: '{key}', value: '{value}' } }
`

/** Keeps its data in memory. */
const store = `import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
const data = new Map()
createServer(async (request, response) => {
  const { key, value } = await json(request).catch(() => ({}))
  if (value !== undefined) data.set(key, value)
  response.end(JSON.stringify({ value: data.get(key) }))
}).listen(Number(process.argv[2]))
`

const simulate =
  'npx faultline simulate --system kv.yaml --plain --first-seed v6-1 --runs 1 --jobs 1 --time 6 --with rate=20 --with keys=4'
const exclude = "echo 'vary: { exclude: { kill: it has no disk } }' >> kv.yaml"

test('a finding is set aside for as long as the definition excludes its fault', {
  tags: ['slow'],
  timeout: 300_000,
}, async () => {
  const cwd = projectWith({ 'kv.yaml': definition, 'kv.mjs': store })
  const reason = 'kv/illegal/missing-write needs kill, which the definition now excludes'
  expect(await typedIn(cwd, `${simulate} --faults kill`)).toMatchObject({ exitCode: 1 })
  for (const command of [`${exclude}; ${simulate} --faults none --keep-going`, 'npx faultline verify'])
    expect(await typedIn(cwd, command)).toMatchObject({ exitCode: 0, all: expect.stringContaining(reason) })
  expect((await typedIn(cwd, 'npx faultline findings')).all).toMatch(/set aside +it needs kill/)
  const { all } = await typedIn(cwd, `sed -i '$d' kv.yaml; ${simulate} --faults none`)
  expect(all).toContain('1 earlier finding is still open')
})

test('findings and issue do not execute the definition', { tags: ['slow'], timeout: 300_000 }, async () => {
  const cwd = projectWith({ 'kv.yaml': definition, 'kv.mjs': store })
  expect(await typedIn(cwd, `${simulate} --faults kill`)).toMatchObject({ exitCode: 1 })
  const { all, exitCode } = await typedIn(
    cwd,
    `echo 'console.log("executed")' > kv.js; sed -i s/kv.yaml/kv.js/g results/runs/findings.json results/runs/*/plan.json
    npx faultline findings; npx faultline issue kv/illegal/missing-write`,
  )
  expect([exitCode, all]).toEqual([0, expect.not.stringContaining('executed')])
})
