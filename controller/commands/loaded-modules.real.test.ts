import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { afterAll, expect, test } from 'vitest'

const launcher = join(import.meta.dirname, '../launch.js')
const cwd = mkdtempSync(join(tmpdir(), 'faultline-check-'))
afterAll(() => rmSync(cwd, { recursive: true }))

const history = 'client,op,key,value,start,end\n1,put,x,1,1,2\n2,get,x,1,3,4\n'
writeFileSync(join(cwd, 'short.csv'), history)
writeFileSync(join(cwd, 'long.csv'), history.replaceAll(',x,', `,${'x'.repeat(8_100_000)},`))
writeFileSync(
  join(cwd, 'echo.edn'),
  '{:process 0 :type :invoke :f :echo :value "a"}\n{:process 0 :type :ok :f :echo :value {:echo "a"}}\n',
)
writeFileSync(
  join(cwd, 'spy.mjs'),
  `import { subscribe } from 'node:diagnostics_channel'
  import { appendFileSync } from 'node:fs'
  import { registerHooks } from 'node:module'
  const note = (line) => appendFileSync('used.txt', line + '\\n')
  registerHooks({ load: (url, context, next) => (note(url), next(url, context)) })
  for (const name of ['worker_threads', 'child_process']) subscribe(name, () => note('started ' + name))`,
)

/** The modules that a successful command loads, and the threads and processes that it starts. */
async function usedBy(...words: readonly string[]): Promise<readonly string[]> {
  writeFileSync(join(cwd, 'used.txt'), '')
  await execa(process.execPath, ['--import', './spy.mjs', launcher, ...words], { cwd })
  const root = new URL('../../', import.meta.url).href
  return readFileSync(join(cwd, 'used.txt'), 'utf8').replaceAll(root, '').split('\n')
}

test('a short check starts no thread or process, and loads no workload or stored run', { tags: ['slow'] }, async () => {
  const used = await usedBy('check', 'short.csv')
  expect(used).toContain('checker/cli/main.ts')
  const needless = /^started |^(?:workloads|nemesis|cluster\/systems|results\/(?:html|findings))\/|valibot/
  expect(used.filter((each) => needless.test(each))).toEqual([])
})

test('a long file gets the heartbeat, and the history of a workload gets its check', { tags: ['slow'] }, async () => {
  expect(await usedBy('check', 'long.csv')).toContain('started worker_threads')
  expect(await usedBy('check', 'echo.edn')).toContain('workloads/index.ts')
})

test('`test` loads no reader of the histories of other tools', { tags: ['slow'] }, async () => {
  const used = await usedBy('test', '--help')
  expect(used).toContain('controller/commands/test/once.ts')
  expect(used.filter((each) => /^checker\/(?:cli|formats\/(?:recorded|guess|etcd-report|write))/.test(each))).toEqual(
    [],
  )
})

test('the list of commands loads none of them', { tags: ['slow'] }, async () => {
  const used = await usedBy('--help')
  expect(used).toContain('controller/commands/index.ts')
  expect(used.filter((each) => /^controller\/commands\/.*\//.test(each))).toEqual([])
})

test.runIf(process.platform === 'linux').for([
  [['check', 'short.csv'], 'short.csv: valid'],
  [['list'], 'register'],
] as const)('%s works with too little address space for a thread', { tags: ['slow'] }, async ([words, expected]) => {
  const limited = ['-c', 'ulimit -v 2000000 && exec "$@"', 'sh', process.execPath, launcher, ...words]
  expect((await execa('sh', limited, { cwd })).stdout).toContain(expected)
})
