import { appendFileSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { validRun } from '../../store/examples.fixture.ts'
import { readLogs } from './logs.ts'

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'faultline-logs-'))
  mkdirSync(join(dir, 'logs'))
})
afterEach(() => rmSync(dir, { recursive: true, force: true }))

const environment = { ...validRun({ ops: 10 }).environment, startedAt: '2026-12-23T00:54:15.000Z' }
const outcome = { ...validRun({ ops: 10 }).outcome!, clientsBeganAt: '2026-12-23T00:54:20.000Z' }
const log = (node: string, ...lines: string[]): string => {
  writeFileSync(join(dir, 'logs', `${node}.log`), lines.map((line) => `${line}\n`).join(''))
  return `logs/${node}.log`
}

const read = (files: string[], aroundUs = 0) => readLogs({ dir, environment, files, outcome }, aroundUs)
const timesOf = (...lines: string[]) => read([log('n1', ...lines)]).lines.map(({ timeUs }) => timeUs)
const unixS = Date.parse('2026-12-23T00:54:24Z') / 1000

test.each([
  ['this project', '2026-12-23T00:54:24.500Z role leader, term 1'],
  ['etcd', '2026-12-23 00:54:24.500000 I | etcdmain: etcd Version: 3.4.23'],
  ['etcd, as JSON', '{"level":"info","ts":"2026-12-23T00:54:24.500Z","msg":"became leader"}'],
  ['MongoDB', '{"t":{"$date":"2026-12-23T00:54:24.500+00:00"},"s":"I","msg":"Waiting for connections"}'],
  ['JSON that ends with its time', `{"msg":"up since 00:50:00 ${'.'.repeat(90)}","time":"2026-12-23T00:54:24.5Z"}`],
  ['Redis', '10008:C 23 Dec 2026 00:54:24.500 # Configuration loaded'],
  ['PostgreSQL', '2026-12-23 00:54:24.500 UTC [17] LOG:  starting PostgreSQL 15.18'],
  ['NATS', '[301] 2026/12/23 00:54:24.500000 [INF] Server is ready'],
  ['ZooKeeper', '2026-12-23 00:54:24,500 [myid:1] - INFO LEADING'],
  ['glog', 'I1223 00:54:24.500000   17 raft.cc:90] elected'],
  ['a web server', '[23/Dec/2026:00:54:24.500 +0000] GET /'],
  ['a clock of twelve hours', 'Dec 23, 2026 12:54:24.500 AM ready'],
  ['Unix seconds', `{"level":"info","ts":${unixS}.5,"msg":"ready"}`],
  ['Unix milliseconds', `${unixS}500 ready`],
  ['a node with a local time', '2026-12-23 06:39:24.500 +0545 ready'],
  ['a node with colours', '\u001b[32m00:54:24.500\u001b[0m ready'],
])('the lines of %s are put on the clock of the history', (_name, line) => {
  expect(read([log('n1', line, '  more of it')]).lines).toMatchObject([{ timeUs: 4_500_000, more: ['  more of it'] }])
})

test('the lines go on to the end of a loss', () => {
  const files = [log('n1', ...Array.from({ length: 1500 }, (_, ms) => `${unixS * 1000 + ms} line`))]
  const lastUs = (untilUs: number) => readLogs({ dir, environment, files, outcome }, 4e6, untilUs).lines.at(-1)?.timeUs
  expect([lastUs(4e6), lastUs(5.2e6)]).toEqual([4.5e6, 5.2e6])
})

test('the lines of all nodes are merged by time, and logs without times come last', () => {
  const { lines } = read([
    log('n1', 'no times', 'at all'),
    log('n2', '00:54:21.0 a', '  continued', '$ start again', '00:54:25.0 d'),
    log('n3', '$ start', '00:54:22.0 b', '00:54:23.0 c'),
  ])
  expect(lines.map(({ node, text }) => `${node} ${text}`)).toEqual([
    'n2 00:54:21.0 a',
    'n3 $ start',
    'n3 00:54:22.0 b',
    'n3 00:54:23.0 c',
    'n2 $ start again',
    'n2 00:54:25.0 d',
    'n1 no times',
    'n1 at all',
  ])
})

test.each([
  ['whole seconds stay behind exact times', ['00:54:21.7 a', 'raft 00:54:21 b', 'raft 00:54:22 c'], [1.7, 1.7, 2]],
  ['addresses are no times', ['00:54:21.0 a', 'link 02:42:00:54:30:11', 'fe80::00:54:30'], [1]],
  ['the time of a banner is ignored', ['built at 17:03:09', '00:54:21.0 a', '00:54:22.0 b'], [1, 1, 2]],
  [
    'a long run keeps its time zone',
    ['00:54:21.0 a', '00:54:22.0 b', '01:04:20.0 c', '01:14:20.0 d'],
    [1, 2, 600, 1200],
  ],
  [
    'a log goes on after an hour of silence',
    ['00:54:21.0 a', '00:54:22.0 b', '01:54:20.0 c', '01:54:21.0 d'],
    [1, 2, 3601],
  ],
])('%s', (_name, lines, seconds) => {
  expect(timesOf(...lines)).toEqual(seconds.map((each) => each * 1e6))
})

test('a long stack trace keeps its start, its end and the lines before it', () => {
  const trace = Array.from({ length: 5000 }, (_, at) => `frame ${at}`)
  const { files, lines } = read([log('n1', '00:54:21.0 ready', '00:54:22.0 panic', ...trace)], 9e6)
  expect(lines.map(({ more }) => more)).toEqual([
    undefined,
    [...trace.slice(0, 60), '… 4,900 lines omitted', ...trace.slice(-40)],
  ])
  expect(files).toEqual([{ node: 'n1', isCut: true, hasTimes: true }])
})

test('a log may cross midnight', () => {
  const late = { ...outcome, clientsBeganAt: '2026-12-23T23:59:58.000Z' }
  const { lines } = readLogs({ dir, environment, files: [log('n1', '23:59:59.0 a', '00:00:01.0 b')], outcome: late }, 0)
  expect(lines.map(({ timeUs }) => timeUs)).toEqual([1e6, 3e6])
})

test('of a long log, the lines around the moment are kept, and long lines are cut', () => {
  const all = Array.from({ length: 9000 }, (_, at) => `00:54:${20 + Math.floor(at / 300)}.000 ${at}`)
  const { files, lines } = read([log('n1', ...all), log('n2', 'x'.repeat(100_000))], 14_500_000)
  expect(files).toEqual([
    { node: 'n1', isCut: true, hasTimes: true },
    { node: 'n2', isCut: false, hasTimes: false },
  ])
  expect(lines.map(({ text }) => text)).toEqual([...all.slice(3500, 5000), `${'x'.repeat(999)}…`])
})

test('empty logs and links are left out', () => {
  const files = [log('n1'), log('n2', 'ready'), 'logs/n3.log', 'plan.json']
  symlinkSync('n2.log', join(dir, 'logs', 'n3.log'))
  expect(read(files).lines).toEqual([{ node: 'n2', text: 'ready' }])
})

test('the logs of an unfinished run are merged, but get no times of the history', () => {
  const files = [log('n1', '00:54:22.0 b'), log('n2', '00:54:21.0 a')]
  expect(readLogs({ dir, environment, files }, 0).lines).toEqual([
    { node: 'n2', text: '00:54:21.0 a' },
    { node: 'n1', text: '00:54:22.0 b' },
  ])
})

test('a line that no string can hold is shortened', { tags: ['slow'] }, () => {
  const file = log('n1', 'first')
  truncateSync(join(dir, file), 600e6)
  appendFileSync(join(dir, file), '\nlast\n')
  expect(read([file]).lines.map(({ text }) => text)).toEqual(['first', `${'\0'.repeat(999)}…`, 'last'])
})

test('the logs of simulated nodes are merged by their virtual times, and not by those that they print', () => {
  const files = [log('n1', '  -3.152988 started', '   2.000000 00:00:01.000 leads'), log('n2', '   1.500000 voted')]
  const { lines } = readLogs({ dir, environment: { ...environment, mode: 'sim' }, files }, 0)
  expect(lines.map(({ node, timeUs }) => [node, timeUs])).toEqual([
    ['n1', -3_152_988],
    ['n2', 1_500_000],
    ['n1', 2_000_000],
  ])
})
