import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { outcomeJson } from '../../../results/headline/outcome-file.ts'
import { readRun } from '../../../results/store/load.ts'
import { launch } from '../../tests/fixtures/launch.ts'

/** n1 holds the only copy, in memory. The other nodes pass requests on. */
const store = `import http from 'node:http'
const [index, port, all] = process.argv.slice(2)
const data = {}
http.createServer(async ({ method, url }, response) => {
  const [, key, value] = url.split('/')
  if (index === '0') {
    if (method === 'PUT') data[key] = Number(value)
    return response.end(JSON.stringify({ value: data[key] ?? null }))
  }
  const text = await fetch('http://' + all.split(',')[0] + url, { method }).then((each) => each.text()).catch(() => '')
  response.writeHead(text ? 200 : 502).end(text)
}).listen(port)`

const definition = `ports: { http: both }
start: node store.mjs {index} {port.http} {all.shown.http}
operations:
  read: { request: 'GET /{key}', value: value }
  write: { request: 'PUT /{key}/{value}' }
promises: { progress: false }`

test.each(['v6-plain-4', 'v6-plain-5'])(
  'among many kills, the trail of a lost write has the restart of the only copy, with the seed %s',
  { tags: ['long'] },
  async (seed) => {
    const cwd = mkdtempSync(join(tmpdir(), 'faultline-examples-'))
    onTestFinished(() => rmSync(cwd, { recursive: true }))
    writeFileSync(join(cwd, 'store.mjs'), store)
    writeFileSync(join(cwd, 'store.yaml'), definition)
    const flags = '--nodes 3 --faults kill:one --fault-length 0.3 --calm 0.3 --time 8 --clients 2 --with keys=40'
    const { stdout } = await launch(['simulate', '--system', 'store.yaml', '--seed', seed, ...flags.split(' ')], {
      cwd,
    })
    const [, headline, trail] = stdout.split('\n\n')
    expect(headline).toMatch(/^The value was /m)
    expect(headline).toMatch(/\. In between, n1 died \(SIGKILL\)\.$/m)
    expect(trail).toContain('n1 starts, and reads no stored file')
    // The deaths and restarts of other nodes have rows only between the write and the read.
    const [, writeS, readS] = /acknowledged by n1 at ([\d.]+)\. Until ([\d.]+):/.exec(trail!)!.map(Number)
    const othersS = [...trail!.matchAll(/([\d.]+) {2}n[23] (?:dies|starts)/g)].map(([, time]) => Number(time))
    expect(othersS.filter((time) => time < writeS! || time > readS!)).toEqual([])
  },
)

test.each([
  {
    title: 'a failed start shows the death that emptied its file',
    flags:
      '--system calibration/library/kv.yaml --nodes 3 --scenario stumble --clients 4 --time 10 --set bug=snapshot-in-place --set snapshotEvery=10 --with rate=8 --seed v6-2',
    shown: /truncates snapshot to 0 bytes.*\n.* dies .*\n.* starts, .*snapshot \(0 bytes\)/,
    source: { type: 'crash' },
  },
  {
    title: 'a forwarded read shows the node that produced its result',
    flags: '--plan calibration/pipelined/plans/sessions-only-on-leader.json',
    shown: /For the read, n2 asked n1, where that request was open/,
    source: { type: 'message', node: 'n1', to: 'n2' },
  },
])('$title, and blames nothing', { tags: ['long'] }, async ({ flags, shown, source }) => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-examples-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const cwd = join(import.meta.dirname, '../../..')
  const { stdout } = await launch(['simulate', '--root', root, ...flags.split(' ')], { cwd })
  const { clues, why } = outcomeJson(readRun(join(root, 'latest')).outcome!)
  expect(stdout).toMatch(shown)
  expect([why, clues?.sources]).toMatchObject([undefined, [source]])
})

test('the summary of a campaign and the replay of its finding have the trail', { tags: ['slow'] }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-examples-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  await launch('simulate --bug follower-local-read --faults none --time 3 --runs 1'.split(' '), { cwd })
  const [summary = ''] = globSync(join(cwd, 'results/campaigns/*/summary.md'))
  expect(readFileSync(summary, 'utf8')).toMatch(/^ {4}The read was open at /m)
  expect((await launch(['replay', 'latest'], { cwd })).stdout).toMatch(/^The read was open at /m)
})

/** It appends behind the remains of a short write, and stops reading its log there. */
const carelessStore = `import fs from 'node:fs'
import http from 'node:http'
const data = {}
try {
  for (const line of fs.readFileSync('log', 'utf8').split('\\n')) Object.assign(data, JSON.parse(line))
} catch {}
http.createServer(({ method, url }, response) => {
  const [, key, value] = url.split('/')
  try {
    if (method === 'PUT') fs.appendFileSync('log', JSON.stringify({ [key]: Number(value) }) + '\\n', { flush: true })
  } catch {
    return response.writeHead(500).end()
  }
  if (method === 'PUT') data[key] = Number(value)
  response.end(JSON.stringify({ value: data[key] ?? null }))
}).listen(process.argv[3])`

test('a write that a single node has lost shows the short write before it', { tags: ['slow'] }, async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-examples-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'store.mjs'), carelessStore)
  writeFileSync(join(cwd, 'store.yaml'), `nodes: 1\n${definition}`)
  const words = 'test store.yaml --scenario short-write --first-seed v6-1 --jobs 1'.split(' ')
  const { exitCode, stdout } = await launch(words, { cwd })
  expect([exitCode, stdout]).toEqual([1, expect.stringMatching(/n1 fills its disk .* of log, and keeps \d+ of them/)])
})
