/** A git repository in which one commit gives a tiny store a bug, for the test and the benchmark of bisections. */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { execa } from 'execa'
import { bisectCommands } from '../../../results/findings/revisions.ts'
import { readFindings } from '../../../results/findings/store.ts'
import { quoted } from '../../../results/format/shell.ts'
import { defaultRoot } from '../../../results/store/run.ts'

export interface History {
  readonly commits: number
  /** The first commit with the bug. Commit 0 is good. */
  readonly firstBad: number
  /** This commit has a syntax error. */
  readonly broken: number
  /** The share of tries in which the bug shows. */
  readonly rate: number
}

const launcher = join(import.meta.dirname, '../../launch.js')

/** Runs shell commands in which `npx faultline` is this checkout, and git has no settings of the user. */
export function typedIn(cwd: string, commands: string) {
  const script = commands.replaceAll('npx faultline', `${quoted(process.execPath)} ${quoted(launcher)}`)
  const env = { GIT_CONFIG_GLOBAL: '/dev/null', LC_ALL: 'C', NO_COLOR: '1', XDG_CACHE_HOME: join(cwd, '.git/cache') }
  return execa('sh', ['-ec', script], { cwd, env, all: true, reject: false, stdin: 'ignore' })
}

/** Fills an empty directory, finds the bug and measures its rate. Returns the commits, and the commands of the finding's page. */
export async function preparedBisection(cwd: string, history: History): Promise<{ ids: string[]; commands: string }> {
  const typed = async (commands: string, expected = 0): Promise<string> => {
    const { all, exitCode, stdout } = await typedIn(cwd, commands)
    assert.equal(exitCode, expected, all)
    return stdout
  }
  cpSync(join(import.meta.dirname, '../../tests/fixtures/stores/journal.yaml'), join(cwd, 'journal.yaml'))
  await typed('git init -q; git config user.name test; git config user.email test@example.com')
  const ids: string[] = []
  for (let at = 0; at < history.commits; at++) {
    writeFileSync(join(cwd, 'journal.mjs'), storeAt(at, history))
    ids.push(await typed(`git add .; git commit -qm ${at}; git rev-parse HEAD`))
  }
  const settings = '--workload register --faults none --time 2 --clients 2 --with rate=100 --with keys=1'
  await typed(
    `npx faultline simulate --system journal.yaml --plain ${settings} --first-seed v6-1 --runs 50 --jobs 1`,
    1,
  )
  const [finding] = readFindings(join(cwd, defaultRoot))
  assert(finding)
  const { signature } = finding
  await typed(`npx faultline verify ${signature}`, 1)
  const revisionAt = (at: number) => ({ commit: ids.at(at) ?? '', dirty: false })
  const lastPassed = { campaign: '', runs: 1, revision: revisionAt(0) }
  const commands = bisectCommands({ signature, firstRevision: revisionAt(-1), lastPassed }, defaultRoot)
  assert(commands)
  return { ids, commands }
}

function storeAt(commit: number, { broken, firstBad, rate }: History): string {
  return `// Version ${commit}
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
const data = new Map(${commit === broken ? '' : ')'}
const isFaulty = Math.random() < ${commit >= firstBad ? rate : 0}
let reads = 0
createServer(async (request, response) => {
  const { f, key, value } = await json(request)
  if (f === 'write') data.set(key, value)
  const isWrong = isFaulty && f === 'read' && ++reads === 30
  response.end(JSON.stringify({ value: isWrong ? -7 : data.get(key) }))
}).listen(Number(process.argv[2]))
`
}
