/** Released seeds give the simulated histories of their release, which computed the stored hashes. Never edit them. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, test } from 'vitest'
import { hashOf } from '../../planning/planner/v1/fixtures/pinned.ts'
import { sharedProcess } from '../../tests/fixtures/launch.ts'

interface Pinned {
  /** A Node.js program repeats exactly only on this version. */
  readonly node: string
  /** By command. The stores in the commands are those in the archive of the release. */
  readonly runs: Readonly<Record<string, { readonly outcome: string; readonly history: string }>>
}

const released = join(import.meta.dirname, '../../tests/fixtures/released')

describe.each(['d69619b', '70bc53e', '72fc4df', '977253b', 'a018906'])('%s', (release) => {
  const { node, runs }: Pinned = JSON.parse(readFileSync(join(released, `histories-${release}.json`), 'utf8'))

  const project = mkdtempSync(join(tmpdir(), 'faultline-histories-'))
  const { typed, end } = sharedProcess(project)
  beforeAll(() => void execFileSync('tar', ['-xzf', join(released, `${release}.tar.gz`), '-C', project]))
  afterAll(() => {
    end()
    rmSync(project, { recursive: true })
  })

  for (const [at, [command, expected]] of Object.entries(runs).entries()) {
    test(`${command} gives the same history`, { tags: at === 0 && release === 'd69619b' ? [] : ['slow'] }, async ({
      expect,
      skip,
    }) => {
      skip(command.includes('.yaml') && node !== process.version, `needs Node.js ${node}`)
      const root = join(project, `root-${at}`)
      const { out } = await typed(...command.split(' '), '--root', root)
      const read = (file: string): string => readFileSync(join(root, 'latest', file), 'utf8')
      const lines = read('history.jsonl').trimEnd().split('\n').slice(1)
      // The wording of errors may change.
      const events = lines.map((line) => ({ ...JSON.parse(line), error: undefined }))
      expect({ outcome: JSON.parse(read('outcome.json')).outcome, history: hashOf(events) }, out).toEqual(expected)
    })
  }
})
