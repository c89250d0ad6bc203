import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { isInstalled } from '../../../cluster/definitions/check-definition.ts'
import { freePorts } from '../../../cluster/machine/network/free-ports.ts'
import { writeCertificate } from '../../../cluster/runtimes/third-party/fixtures/certificate.ts'
import { eventually } from '../fixtures/launch.ts'

const store = join(import.meta.dirname, '../../../cluster/runtimes/third-party/fixtures/tls-store.ts')
const launcher = join(import.meta.dirname, '../../launch.js')
/** Each secret of these tests contains this. */
const mark = 'planted'
const token = { TOKEN: `token-${mark}` }
const settings = ['--set', `password=set-${mark}`, '--set', `url=db://me:url-${mark}@db`, '--set', 'one={env.ONE}']

const clientFields = `
options: { password: default-${mark}, adminToken: admin-${mark}, url: '', one: 0 }
ca: ca.pem
servername: store.test
headers: { Authorization: 'Bearer {env.TOKEN}' }
surelyFailed: [409]
operations: { read: { request: 'GET /{key}' }, write: { request: 'PUT /{key}', body: '{value}' } }`

describe.skipIf(!isInstalled('openssl'))('planted secrets (needs openssl)', () => {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-secrets-'))
  beforeAll(() => {
    writeCertificate(directory)
    const secrets = `{env.TOKEN} {options.password} {options.adminToken} {options.url} db://me:literal-${mark}@db`
    writeFileSync(
      join(directory, 'started.yaml'),
      `nodes: 1
ports: { client: clients }
url: 'https://{address}'
ready: { https: client, path: /health }
files: { store.conf: 'token = {env.TOKEN}' }
start: "'${process.execPath}' '${store}' {address} '${directory}' ${secrets}"${clientFields}`,
    )
  })
  afterAll(() => rmSync(directory, { recursive: true, force: true }))

  /** Runs a command whose files are all below `place`. */
  function faultline(place: string, args: readonly string[], env: Readonly<Record<string, string>> = token) {
    const cwd = join(directory, place)
    mkdirSync(cwd, { recursive: true })
    const variables = { XDG_STATE_HOME: join(cwd, 'state'), NO_COLOR: '1', ONE: '1', ...env }
    return execa(process.execPath, [launcher, ...args], {
      cwd,
      env: variables,
      all: true,
      reject: false,
      stdin: 'ignore',
    })
  }

  /** The files below `place` that contain a secret, or are sockets or FIFOs. */
  function unfitFiles(place: string): string[] {
    return readdirSync(join(directory, place), { recursive: true, withFileTypes: true })
      .map((entry) => ({ entry, path: join(entry.parentPath, entry.name) }))
      .filter(
        ({ entry, path }) =>
          entry.isSocket() || entry.isFIFO() || (entry.isFile() && readFileSync(path).includes(mark)),
      )
      .map(({ path }) => path)
  }

  const latest = (place: string, file: string) =>
    readFileSync(join(directory, place, 'results/runs/latest', file), 'utf8')

  test('a campaign stores and prints none, and its run can be replayed', { tags: ['slow'] }, async () => {
    const system = ['--system', '../started.yaml', ...settings]
    // A valid run needs 50 responses. Even on a busy machine, each client gets one.
    const runs = '--faults none --seeds 1 --time 1 --clients 80 --op-timeout 30000 --with rate=10'.split(' ')
    const campaign = await faultline('campaign', ['campaign', ...system, ...runs])
    expect(campaign.exitCode, campaign.all).toBe(0)
    const unset = await faultline('campaign', ['replay', '--times', '1'])
    expect([unset.exitCode, unset.all]).toEqual([254, expect.stringContaining('export FAULTLINE_SET_PASSWORD')])
    const passwords = { FAULTLINE_SET_PASSWORD: `set-${mark}`, FAULTLINE_SET_URL_PASSWORD: `url-${mark}` }
    const replay = await faultline('campaign', ['replay', '--times', '1'], { ...token, ...passwords })
    expect(replay.exitCode, replay.all).toBe(0)
    expect(latest('campaign', 'history.jsonl')).toContain('status 409: {env.TOKEN} {env.FAULTLINE_SET_PASSWORD}')
    expect(latest('campaign', 'logs/n1.log')).toContain('started with ***')
    expect([campaign, unset, replay].map(({ all }) => all).join()).not.toContain(mark)
    expect(unfitFiles('campaign')).toEqual([])
  })

  test('the run of a tester that is killed is cleaned too', { tags: ['slow'] }, async () => {
    const run = faultline('killed', ['run', '--system', '../started.yaml', '--faults', 'none', ...settings])
    const log = join(directory, 'killed/results/runs/latest/logs/n1.log')
    await eventually('the node listens', () => existsSync(log) && readFileSync(log, 'utf8').includes('listening'))
    run.kill('SIGKILL')
    await run
    await expect.poll(() => unfitFiles('killed')).toEqual([])
  })

  test('commands of a running cluster get them, and `heal` asks for those that it lacks', {
    tags: ['slow'],
  }, async () => {
    const address = `127.0.0.9:${freePorts(1)[0]}`
    const node = spawn(process.execPath, [store, address, directory, token.TOKEN], { cwd: directory })
    try {
      await once(node.stdout, 'data')
      const secrets = `{env.TOKEN} {options.password} db://me:literal-${mark}@db`
      writeFileSync(
        join(directory, 'running.yaml'),
        `nodes: { a: 'https://${address}' }
pause: sh -c 'echo "$@"; kill -STOP ${node.pid}' - ${secrets}
resume: sh -c 'echo "$@" | tee resumed; kill -CONT ${node.pid}; test -e repaired' - ${secrets}
logs: echo ${secrets}${clientFields}`,
      )
      const timing = '--time 4 --fault-length 0.3 --calm 1 --recovery 500 --op-timeout 10000'
      const plan = `--faults pause:all --seed 1 ${timing}`.split(' ')
      const run = await faultline('running', ['run', '--system', '../running.yaml', '--yes', ...plan, ...settings])
      expect(run.all).toContain('exited with code 1: {env.TOKEN} {env.FAULTLINE_SET_PASSWORD}')
      const unset = await faultline('running', ['heal'])
      expect([unset.exitCode, unset.all]).toEqual([3, expect.stringContaining('export FAULTLINE_SET_PASSWORD')])
      expect(unfitFiles('running')).toEqual([])
      writeFileSync(join(directory, 'repaired'), '')
      const passwords = { FAULTLINE_SET_PASSWORD: `set-${mark}`, FAULTLINE_COMMAND_PASSWORD: `literal-${mark}` }
      const healed = await faultline('running', ['heal'], { ...token, ...passwords })
      expect(healed.exitCode, healed.all).toBe(0)
      expect(readFileSync(join(directory, 'resumed'), 'utf8')).toBe(
        `token-${mark} set-${mark} db://me:literal-${mark}@db\n`,
      )
      expect([run, unset, healed].map(({ all }) => all).join()).not.toContain(mark)
    } finally {
      node.kill('SIGKILL')
    }
  })
})
