import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { type HttpClient, http } from '../../../cluster/definitions/clients/http.ts'
import { defineSystem, type Members } from '../../../cluster/definitions/definition.ts'
import { workload } from '../../../cluster/interfaces/workload.fixture.ts'
import { realClock } from '../../../cluster/machine/processes/clock.ts'
import { thirdPartySystem } from '../../../cluster/runtimes/third-party/system.ts'
import { tryMembers } from './members.ts'
import { recordingChecklist } from './testbed.fixture.ts'

const store = join(import.meta.dirname, '../../../cluster/runtimes/third-party/fixtures/store.ts')

/** Starts three stores, and tries these members. Each directory has a file `stale` before that. */
async function tried(members: Members<unknown>, limitMs: number) {
  const directory = mkdtempSync(join(tmpdir(), 'faultline-members-'))
  const definition = defineSystem<HttpClient>({
    ports: { http: 'both' },
    files: ({ generation, joins, members }) => ({ config: `${joins} ${generation} ${members?.map(({ id }) => id)}` }),
    start: ({ address }) => [process.execPath, store, address],
    connect: ({ address }) => http(address),
    retries: true,
    operations: {
      read: (client, key) => client.call('GET', `/${key}`),
      write: (client, key, value) => client.call('PUT', `/${key}`, value),
    },
    members,
  })
  const nodes = ['n1', 'n2', 'n3']
  const setup = { workload, nodes, options: {}, directory, logDirectory: directory, clock: realClock(), seed: 'a' }
  const system = await thirdPartySystem(definition).runtimes.real!.create(setup)
  onTestFinished(async () => {
    await new Promise<void>((resolve) => system.stop(resolve))
    rmSync(directory, { recursive: true })
  })
  expect(await new Promise((resolve) => system.start(resolve))).toBeUndefined()
  for (const node of nodes) writeFileSync(join(directory, node, 'stale'), '')
  const { checklist, lines } = recordingChecklist()
  await tryMembers(checklist, system, limitMs)
  return { directory, lines: lines.map((line) => line.replace(/[\d.]+ s/, 'TIME')) }
}

const founders = () => new Map(['n1', 'n2', 'n3'].map((node) => [node, node]))
const listOf = (members: ReadonlyMap<string, string>) => Array.from(members, ([id, node]) => ({ id, node }))

test('a node is removed, wiped and added as a new generation, and a list without a quorum is reported', {
  tags: ['slow'],
}, async () => {
  const members = founders()
  const { directory, lines } = await tried(
    {
      list: () => listOf(members),
      add: (_client, { generation, id }) => members.set(`${id}.${generation}`, id),
      remove: (_client, id) => members.delete(id),
    },
    600_000,
  )
  expect(lines).toEqual([
    '✔ n3 was removed after TIME',
    '✔ n3 was wiped, added again, and was ready after TIME',
    expect.stringContaining('! n1, n2, n3 listed the members while isolated.'),
  ])
  expect([...members.keys()]).toEqual(['n1', 'n2', 'n3.1'])
  expect(readdirSync(join(directory, 'n3'))).toEqual(['config'])
  expect(readFileSync(join(directory, 'n3/config'), 'utf8')).toBe('true 1 n1,n2,n3')
  expect(readFileSync(join(directory, 'n1/config'), 'utf8')).toBe('false 0 n1,n2,n3')
})

test('a removal that fails is shown with its responses, and the node keeps its data', { tags: ['slow'] }, async () => {
  const refuse = () => Promise.reject(new Error('forbidden'))
  const { directory, lines } = await tried({ list: () => listOf(founders()), add: refuse, remove: refuse }, 1)
  expect(lines).toEqual([expect.stringMatching(/^✘ members.remove did not remove n3 .*remove at n1: forbidden/s)])
  expect(readdirSync(join(directory, 'n3'))).toContain('stale')
})

/** Members that are added as learners. */
function withLearners() {
  const members = founders()
  const learners = new Set<string>()
  const requests: Members<unknown> = {
    list: () => listOf(members).map((member) => ({ ...member, isLearner: learners.has(member.id) })),
    add: (_client, { id }) => learners.add(`${id}.1`) && members.set(`${id}.1`, id),
    remove: (_client, id) => members.delete(id),
  }
  return { learners, requests }
}

test('a learner is promoted, also if the first request is refused', { tags: ['slow'] }, async () => {
  const { learners, requests } = withLearners()
  let attempts = 0
  const promote = async (_client: unknown, id: string) =>
    attempts++ === 0 ? Promise.reject(new Error('not in sync')) : learners.delete(id)
  const { lines } = await tried({ ...requests, promote }, 600_000)
  expect(lines[2]).toBe('✔ n3 joined as a learner, and was a voter after TIME')
})
