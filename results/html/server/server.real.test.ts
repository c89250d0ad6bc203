/** The web interface over real sockets: what it shows, and what it must never show. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { freshRoot, makeDirectory, makeRun } from '../../catalog/runs.fixture.ts'
import { storeFindings, withFailures } from '../../findings/findings.fixture.ts'
import { lockDirectory } from '../../store/disk.ts'
import { writeCampaignSummaries } from '../../text/campaign/campaign-files.ts'
import { pageScript, pageScriptSource } from '../run/page-script.ts'
import { serve } from './server.ts'
import { raw, rawGet, type Site, serving } from './serving.fixture.ts'

const secret = 'the-secret-outside'
const script = '<script>alert(1)</script>'
const image = '<img src=x onerror=alert(1)>'

let root = ''
let campaigns = ''
let outside = ''
let site: Site
let port = 0
beforeAll(async () => {
  root = freshRoot()
  outside = mkdtempSync(join(tmpdir(), 'faultline-outside-'))
  writeFileSync(join(outside, 'plan.json'), secret)
  writeFileSync(join(outside, 'n1.log'), secret)
  const valid = makeRun(root, {
    name: 'one',
    outcome: 'valid',
    seed: '1',
    faults: ['kill'],
    unbegun: ['weather'],
    startedAt: '2026-02-01T10:00:00.000Z',
  })
  writeFileSync(join(valid.dir, 'report.html'), '<p>the report</p>')
  writeFileSync(join(valid.dir, 'report.txt'), 'the report')
  writeFileSync(join(valid.logs, 'n1.log'), `\u001b[31m${script}\n`)
  mkdirSync(join(valid.nodes, 'n1'))
  writeFileSync(join(valid.nodes, 'n1', 'wal'), 'data of a node')
  makeRun(root, { name: 'two', outcome: 'illegal', cause: script, seed: script, bug: script, faults: [script] })
  makeDirectory(root, '<img src=x onerror=alert(1)>', { 'plan.json': '{' })
  const linked = makeRun(root, { name: 'linked', outcome: 'valid' })
  for (const file of ['report.html', 'report.txt']) symlinkSync(join(outside, 'plan.json'), join(linked.dir, file))
  symlinkSync(join(outside, 'n1.log'), join(linked.logs, 'n1.log'))
  rmSync(linked.nodes, { recursive: true })
  symlinkSync(outside, linked.nodes)
  const away = makeRun(root, { name: 'away', outcome: 'valid' })
  rmSync(away.logs, { recursive: true })
  symlinkSync(outside, away.logs)
  symlinkSync(outside, join(root, 'aside'))
  execFileSync('mkfifo', [join(away.dir, 'report.txt')])
  makeCampaigns()
  site = await serving(root, campaigns)
  port = site.serving.port
})
afterAll(async () => {
  await site.close()
  rmSync(root, { recursive: true })
  rmSync(outside, { recursive: true })
  rmSync(campaigns, { recursive: true })
})

function makeCampaigns(): void {
  campaigns = mkdtempSync(join(tmpdir(), 'faultline-campaigns-'))
  const makeCampaign = (name: string, cause: string, dir: string) => {
    mkdirSync(join(campaigns, name))
    const run = {
      id: `register ${cause} 1`,
      group: cause,
      outcome: 'illegal',
      cause,
      seconds: 3,
      repeat: cause,
    } as const
    const runs = [
      { ...run, dir },
      { ...run, id: 'two', outcome: 'valid' as const },
    ]
    writeCampaignSummaries(join(campaigns, name), {
      name,
      mode: 'sim',
      exitCode: 1,
      findings: [],
      situations: [{ name: 'leader-change', hits: 0, runs: 2, advice: `Add \`leads\`. ${cause}` }],
      runs: runs.map(withFailures),
      planned: 9,
    })
  }
  makeCampaign('night', 'stale', join(root, 'one'))
  makeCampaign(image, script, join(outside, 'x'))
  makeCampaign('linked', 'fine', join(root, 'aside'))
  rmSync(join(campaigns, 'linked', 'junit.xml'))
  symlinkSync(join(outside, 'plan.json'), join(campaigns, 'linked', 'junit.xml'))
  symlinkSync(outside, join(campaigns, 'aside'))
  makeDirectory(campaigns, 'hidden', { 'secret.txt': secret, 'summary.json': `{"secret":"${secret}"` })
  mkdirSync(join(campaigns, 'piped'))
  execFileSync('mkfifo', [join(campaigns, 'piped', 'summary.json')])
}
afterEach(() => expect(site.problems).toEqual([]))

const get = (path: string) => rawGet(port, path)

describe('the list', () => {
  test('shows every run with the word and symbol of its outcome, including damaged ones', async () => {
    const { status, body } = await get('/')
    expect(status).toBe(200)
    expect(body).toContain('5 runs')
    expect(body).toMatch(/<span aria-hidden="true">✓<\/span>passed/)
    expect(body).toMatch(/<span aria-hidden="true">✕<\/span>illegal/)
    expect(body).toContain('plan.json is damaged')
  })

  test('is filtered, searched and sorted by the query of its address', async () => {
    const namesIn = (body: string) => [...body.matchAll(/<tr><td><a href="[^"]+">([^<]+)</g)].map(([, name]) => name)
    expect(namesIn((await get('/?outcome=valid&sort=name&way=up')).body)).toEqual(['away', 'linked', 'one'])
    expect(namesIn((await get('/?fault=kill')).body)).toEqual(['one'])
    expect(namesIn((await get('/?q=alert+illegal')).body)).toEqual(['two'])
    expect(namesIn((await get('/?q=nothing')).body)).toEqual([])
    expect(namesIn((await get('/?run=one&run=two')).body)).toEqual(['one', 'two'])
  })

  test('names no fault that never began, and its chips count only what the search finds', async () => {
    expect((await get('/')).body).not.toContain('weather')
    expect((await get('/?q=failed')).body).toMatch(/>passed <b>0</)
    expect((await get('/?q=failed')).body).toMatch(/>illegal <b>1</)
  })

  test.each(['', '?run=one', '?run=one&run=two&run=away'])(
    'says that a comparison of %j needs two runs',
    async (query) => {
      expect(await get(`/compare${query}`)).toMatchObject({
        status: 400,
        body: expect.stringContaining('Tick two runs'),
      })
    },
  )

  test.each([
    '{"faultline-findings":2,"findings":[{"sig',
    '{"faultline-findings":2,"findings":[{"signature":"x/stuck","sightings":[]}]}',
  ])('opens with the findings %s, and says that they are damaged', async (text) => {
    writeFileSync(join(root, 'findings.json'), text)
    onTestFinished(() => rmSync(join(root, 'findings.json')))
    expect(await get('/')).toMatchObject({
      status: 200,
      body: expect.stringMatching(/findings cannot be shown.*5 runs/s),
    })
  })

  test('is also available as JSON', async () => {
    const { headers, body } = await get('/runs.json?outcome=valid')
    expect(headers['content-type']).toBe('application/json; charset=utf-8')
    expect(JSON.parse(body)).toMatchObject({ 'faultline-runs': 1, total: 3 })
  })
})

test('the first page has the open findings of all campaigns, and folds the others', async () => {
  const sighting = { hits: 3, runs: 40, groups: { register: 3 }, workloads: ['register'], bugs: {} }
  const sightings = [
    { ...sighting, campaign: 'monday', status: 'new' },
    { ...sighting, campaign: 'tuesday', status: 'not seen', hits: 0, groups: {} },
  ] as const
  const example = { mode: 'sim', cause: 'c1 read 1 again', run: 'one', failureId: 'stale-read' } as const
  const finding = { outcome: 'illegal', sightings, example } as const
  const issue = { name: '123', workloads: ['register'] }
  storeFindings(root, [
    { ...finding, signature: 'raft-kv/illegal/stale-read' },
    { ...finding, signature: 'raft-kv/illegal/lost-update', issue },
  ])
  try {
    const { body } = await get('/')
    const [open = '', folded = ''] = body.split('<details>')
    expect(open).toMatch(/1 open finding<.*stale-read">Stale read<.*monday: 3 of 40 runs.*tuesday: not seen/s)
    expect(folded).toMatch(/1 finding fixed, or explained by a known issue<.*lost-update.*issue 123.*5 runs</s)
    const { body: page } = await get('/findings/raft-kv/illegal/stale-read')
    expect(page).toContain(`npx faultline verify raft-kv/illegal/stale-read --root ${root}<`)
    expect(page).toMatch(/<h1>Stale read<.*href="\/runs\/one\/#failure-stale-read"/s)
    expect((await get('/findings/raft-kv/illegal/other')).status).toBe(404)
    const filtered = (await get('/?outcome=valid')).body
    expect(filtered).not.toContain('open finding')
    expect((await get(/href="([^"]*)" aria-current/.exec(filtered)![1]!)).body).toContain('open finding')
  } finally {
    rmSync(join(root, 'findings.json'))
  }
})

test('the address of a run leads to its report, and its files are sent unchanged', async () => {
  expect((await get('/runs/one')).headers.location).toBe('/runs/one/')
  const report = await get('/runs/one/')
  expect([report.status, report.body]).toEqual([200, '<p>the report</p>'])
  expect(report.headers['content-security-policy']).toMatch(/^sandbox allow-scripts; /)
  expect((await get('/')).body).toContain('"/runs/one/archive.tar.gz"')
  const log = await get('/runs/one/logs/n1.log')
  expect(log.headers['content-type']).toBe('text/plain; charset=utf-8')
  expect(log.body).toBe(readFileSync(join(root, 'one/logs/n1.log'), 'utf8'))
  expect(
    (await raw(port, `HEAD /runs/one/plan.json HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`)).body,
  ).toBe('')
})

describe('campaigns', () => {
  test('are listed with their results', async () => {
    expect((await get('/campaigns')).headers.location).toBe('/campaigns/')
    const { status, body } = await get('/campaigns/')
    expect(status).toBe(200)
    expect(body).toMatch(/href="\/campaigns\/night\/">night<.*✕ failed.*2 of 9<.*1 passed, 1 illegal</)
    expect((await get('/')).body).toContain('href="/campaigns/"')
  })

  test('have a page that links to their stored runs', async () => {
    expect((await get('/campaigns/night')).headers.location).toBe('/campaigns/night/')
    const { body } = await get('/campaigns/night/')
    expect(body).toContain('<a href="/runs/one/">register stale 1</a>')
    expect(body.replaceAll(/ data-name="[^"]*"/g, '')).toContain(
      '<td>cannot be observed: leader changes</td><td>Add <code>leads</code>.',
    )
    for (const file of ['summary.json', 'junit.xml', 'summary.md']) expect(body).toContain(`/campaigns/night/${file}"`)
    expect((await get('/campaigns/linked/')).body).not.toContain('href="/runs/')
    expect((await get('/campaigns/hidden/')).body).toContain('no readable summary')
  })

  test('have files that are sent unchanged and cannot run as code', async () => {
    const junit = await get('/campaigns/night/junit.xml')
    expect(junit.headers).toMatchObject({
      'content-type': 'text/plain; charset=utf-8',
      'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
    })
    expect(junit.body).toBe(readFileSync(join(campaigns, 'night', 'junit.xml'), 'utf8'))
    expect((await get('/campaigns/night/summary.json')).headers['content-type']).toMatch(/^application\/json/)
  })
})

describe('an archive', () => {
  const download = async (run: string): Promise<Buffer> => {
    const answer = await fetch(`${site.serving.url}runs/${run}/archive.tar.gz`)
    expect(answer.headers.get('content-disposition')).toBe(`attachment; filename*=UTF-8''${run}.tar.gz`)
    return Buffer.from(await answer.arrayBuffer())
  }

  test('contains the whole run, except the source code that 0.4.0 has put there', async () => {
    writeFileSync(join(root, 'one/code.json.gz'), 'private')
    const archive = await download('one')
    const to = mkdtempSync(join(tmpdir(), 'faultline-untar-'))
    execFileSync('tar', ['-xzf', '-', '-C', to], { input: archive })
    for (const file of ['plan.json', 'logs/n1.log', 'nodes/n1/wal']) {
      expect(readFileSync(join(to, 'one', file))).toEqual(readFileSync(join(root, 'one', file)))
    }
    expect(readdirSync(join(to, 'one'))).not.toContain('code.json.gz')
    rmSync(to, { recursive: true })
  })

  test('does not contain the files to which links lead', async () => {
    for (const run of ['linked', 'away'])
      expect(String(execFileSync('tar', ['-xzOf', '-'], { input: await download(run) }))).not.toContain(secret)
  })
})

describe('files outside the runs are never shown:', () => {
  test.each([
    '/runs/one/../../../../../etc/passwd',
    '/runs/../../../etc/passwd',
    '/../../../../etc/passwd',
    '/runs/one/%2e%2e/%2e%2e/etc/passwd',
    '/runs/one/%2e%2e%2f%2e%2e%2fetc%2fpasswd',
    '/runs/one/..%2f..%2f..%2fetc%2fpasswd',
    '/runs/one/..%5c..%5cetc%5cpasswd',
    '/runs/one/%252e%252e/plan.json',
    '/runs/%2e%2e/plan.json',
    '/runs/..%00/plan.json',
    '/runs/one/plan.json%00.html',
    '/runs/one/logs/../../two/plan.json',
    '/runs/one/logs/%2e%2e',
    '/runs/one/logs/..%2fplan.json',
    '/runs/one/nodes/n1/wal',
    '/runs/one//etc/passwd',
    '/runs//etc/passwd',
    '/runs/one/.index-1.sqlite',
    '/runs/.index-1.sqlite/',
    '/runs/aside/plan.json',
    '/runs/aside/archive.tar.gz',
    '/runs/aside/',
    '/runs/linked/report.html',
    '/runs/linked/report.txt',
    '/runs/linked/logs/n1.log',
    '/runs/linked/nodes/plan.json',
    '/runs/away/logs/n1.log',
    '/runs/away/report.txt',
    '/campaigns/../../../etc/passwd',
    '/campaigns/%2e%2e/summary.json',
    '/campaigns/..%2f..%2fetc%2fpasswd',
    '/campaigns/night/../night/../../etc/passwd',
    '/campaigns/night/%2e%2e%2fhidden%2fsecret.txt',
    '/campaigns/night/..%5csecret.txt',
    '/campaigns/night/plan.json',
    '/campaigns/night/summary.json%00.html',
    '/campaigns/night/summary.json/x',
    '/campaigns/night//etc/passwd',
    '/campaigns//etc/passwd',
    '/campaigns/hidden/secret.txt',
    '/campaigns/aside/',
    '/campaigns/aside/plan.json',
    '/campaigns/linked/junit.xml',
    '/campaigns/piped/summary.json',
    '/campaigns/constructor/',
    '/campaigns/night/constructor',
    '/runs/night/summary.json',
    '/assets/..%2fserver.ts',
    '/assets/__proto__',
    '/assets/constructor',
    'http://127.0.0.1/../etc/passwd',
    '*',
  ])('%s', async (path) => {
    const { status, body } = await get(path)
    expect([400, 404]).toContain(status)
    expect(body).not.toMatch(/root:|the-secret-outside|data of a node/)
  })

  test('requests with invalid bytes', async () => {
    for (const path of ['/runs/\x00', '/\xff\xfe', '/%', `/${'a'.repeat(20_000)}`]) {
      const { status } = await get(path)
      expect([400, 404, 431]).toContain(status)
    }
  })
})

describe('texts of a run are escaped:', () => {
  test.each([
    '/',
    '/?q=%3Cscript%3Ealert(1)%3C%2Fscript%3E',
    '/?workload=%22%3E%3Cscript%3Ealert(1)%3C%2Fscript%3E',
    '/?outcome=%22%3E%3Cscript%3Ealert(1)%3C%2Fscript%3E&since=%22%3E%3Cscript%3E',
    '/runs/two/',
    '/runs/%3Cimg%20src%3Dx%20onerror%3Dalert(1)%3E/',
    '/compare?run=one&run=two',
    `/compare?run=linked&run=${encodeURIComponent(image)}`,
    '/campaigns/',
    `/campaigns/${encodeURIComponent(image)}/`,
    '/campaigns/%3Cscript%3Ealert(2)%3C%2Fscript%3E/',
    '/%3Cscript%3Ealert(1)%3C%2Fscript%3E',
  ])('%s', async (path) => {
    const { body, headers } = await get(path)
    expect(body.replace(pageScript.markup, '')).not.toMatch(/<script|<img|onerror=[^&]*>[^&]*<img/i)
    expect(headers['content-security-policy']).toMatch(/^default-src 'none'; style-src 'self'; img-src 'self';/)
    expect(headers['content-security-policy']).not.toContain('unsafe')
    expect(headers['content-security-policy']).toContain(`; script-src ${pageScriptSource};`)
    expect(headers['x-content-type-options']).toBe('nosniff')
  })

  test('a report is sandboxed in a separate origin, and a log is sent as text', async () => {
    expect((await get('/runs/one/report.html')).headers['content-security-policy']).toMatch(/^sandbox allow-scripts; /)
    const log = await get('/runs/one/logs/n1.log')
    expect(log.headers).toMatchObject({
      'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
      'x-content-type-options': 'nosniff',
      'content-type': 'text/plain; charset=utf-8',
    })
  })
})

test('a request for a foreign host name is refused', async () => {
  const { status, body } = await rawGet(port, '/', 'evil.example')
  expect(status).toBe(421)
  expect(body).not.toContain('runs/one')
  expect((await rawGet(port, '/', `localhost:${port}`)).status).toBe(200)
  expect((await raw(port, 'GET / HTTP/1.0\r\n\r\n')).status).toBe(421)
})

test('requests that could change something are refused', async () => {
  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS']) {
    const request = `${method} /runs/one/plan.json HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`
    const { status, headers } = await raw(port, request)
    expect(status).toBe(405)
    expect(headers['access-control-allow-origin']).toBeUndefined()
  }
})

test('a run without a report says why it has none', async () => {
  const { dir } = makeRun(root, { name: 'live' })
  const unlock = lockDirectory(dir)
  expect((await get('/runs/live/')).body).toMatch(/running.*has no report.*still in progress/s)
  unlock?.()
  expect((await get('/runs/live/')).body).toMatch(/no outcome.*has no report.*faultline report live --root/s)
  rmSync(dir, { recursive: true })
})

test('the stream of a run sends its state until it has an outcome', { tags: ['slow'] }, async () => {
  const { dir } = makeRun(root, { name: 'followed' })
  const response = await fetch(`${site.serving.url}runs/followed/live`)
  writeFileSync(join(dir, 'outcome.json'), '{}')
  expect(response.headers.get('content-type')).toBe('text/event-stream; charset=utf-8')
  expect(await response.text()).toMatch(
    /^data: {"isOver":false.*\n\ndata: {"isOver":true.*\n\nevent: over\ndata: {}\n\n$/s,
  )
  rmSync(dir, { recursive: true })
})

test('a run that was deleted between two requests is not found, and other runs still are', async () => {
  const { dir } = makeRun(root, { name: 'brief', outcome: 'valid' })
  expect((await get('/runs/brief/')).status).toBe(200)
  rmSync(dir, { recursive: true })
  expect((await get('/runs/brief/')).status).toBe(404)
  expect((await get('/runs/one/')).status).toBe(200)
})

test('if the port is in use, serve reports the error and stops', async () => {
  const other = createServer()
  await new Promise<void>((done) => other.listen(0, '127.0.0.1', done))
  const taken = (other.address() as AddressInfo).port
  const options = { root, campaigns: root, host: '127.0.0.1', port: taken, onProblem: () => undefined }
  const error = await new Promise<Error | undefined>((done) => serve(options, done))
  expect(error).toMatchObject({ code: 'EADDRINUSE' })
  await new Promise((done) => other.close(done))
})
