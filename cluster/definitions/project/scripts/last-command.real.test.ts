import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { asOneCommand } from '../../../base/scratch.ts'
import { masked } from '../../../base/secrets.ts'
import { isInstalled } from '../../check-definition.ts'
import { projectWith, startsIn } from '../project.fixture.ts'
import { useScriptsOf } from './last-command.ts'
import { environmentWith, type Variables } from './recorder.ts'

function project(scripts: object, files: Record<string, string> = {}): string {
  return projectWith({
    'a.js': "require('fs').writeFileSync('served', '')",
    'a.ts': '',
    'dist/main.js': '',
    'node_modules/.bin/tsx': '',
    'package.json': JSON.stringify({ main: 'dist/main', scripts }),
    ...files,
  })
}

const threeNodes = (directory: string, start = 'env ID={id} DATA={dir} npm start -- {port.http}') =>
  startsIn(directory, `start: ${start}`, ['n1', 'n2', 'n3'])

test.each([
  ['pnpm tsx a.ts --id n1', 'npx tsx ~/a.ts --id n1'],
  ['pnpm -C dist exec tsx main.js', 'npx tsx ~/dist/main.js'],
  ['npm exec -- tsx a.ts --id n1', 'npx tsx ~/a.ts --id n1'],
  ['yarn run tsx watch --clear-screen=false --ignore data a.ts', 'npx tsx ~/a.ts'],
  ['yarn node .', 'node ~/dist/main.js'],
  ['pnpm exec nodemon --watch src -e js,json -q a.js -e js 5 -- -w 1', 'node ~/a.js 5 -w 1'],
  ['pnpm exec nodemon -r dotenv/config a.ts', 'npx ts-node -r dotenv/config ~/a.ts'],
  ['yarn node --watch-path . --watch-path=src -r ./a a.js --watch', 'node -r ~/a.js ~/a.js --watch'],
  ['pnpm exec ts-node-dev --respawn --watch src -T a.ts', 'npx ts-node -T ~/a.ts'],
  ['pnpm exec nest start', 'pnpm exec nest start'],
])('%s runs %s', (start, expected) => {
  const directory = project({})
  expect(startsIn(directory, `start: ${start}`)[0]?.commands['']?.words.join(' ').replaceAll(directory, '~')).toBe(
    expected,
  )
})

test.for(['node --run start --', 'node --run=outer --'])(
  '%s gives its script what Node.js gives it',
  { tags: ['slow'] },
  (start) => {
    const print = `const { ID, NODE_RUN_PACKAGE_JSON_PATH, NODE_RUN_SCRIPT_NAME, PATH } = process.env
    console.log(process.argv.slice(1), ID, NODE_RUN_PACKAGE_JSON_PATH, NODE_RUN_SCRIPT_NAME, PATH)`
    const scripts = { prestart: 'exit 1', start: 'ID=own-$ID node a.js first', outer: 'node --run start -- second' }
    const directory = project(scripts, { 'a.js': print })
    const {
      env = {},
      managed,
      words = [],
    } = startsIn(directory, `start: ID=1 ${start} 'a b' {id}`)[0]?.commands[''] ?? {}
    const outputOf = ([file = '', ...args]: readonly string[], variables: Variables): string =>
      execFileSync(file, args, { cwd: directory, env: environmentWith(variables), encoding: 'utf8' })
    expect([managed, words]).toEqual([undefined, expect.arrayContaining([join(directory, 'a.js')])])
    expect(outputOf(words, env)).toBe(outputOf([...start.split(' '), 'a b', 'n1'], { ID: '1' }))
  },
)

test('a script that is missing is reported for node --run', () => {
  expect(() => threeNodes(project({}), 'node --run start')).toThrow("has no script 'start'")
})

describe.skipIf(!isInstalled('npm'))('a script (needs npm)', { tags: ['slow'] }, () => {
  test('is built once for each command, however many nodes start', async () => {
    const directory = project(
      {
        prestart: 'echo pre >>builds',
        start: 'npm run build && . ./env.sh && node a.js $ID',
        build: 'echo build >>builds',
        poststart: 'echo post >>builds',
      },
      { 'env.sh': 'export NAME=node-$ID' },
    )
    const builds = () => readFileSync(join(directory, 'builds'), 'utf8').split('\n').join(' ')
    const starts = await asOneCommand(async () => [
      ...threeNodes(directory),
      ...threeNodes(directory, 'env ID=4 npm start'),
    ])
    expect(starts.map(({ commands }) => commands['']?.env?.NAME).slice(0, 4)).toEqual(
      ['n1', 'n2', 'n3', '4'].map((id) => `node-${id}`),
    )
    expect(builds()).toBe('pre build ')
    await asOneCommand(async () => threeNodes(directory))
    expect(builds()).toBe('pre build pre build ')
    expect(existsSync(join(directory, 'served'))).toBe(false)
  })

  test('never runs among old code, but its last command does', () => {
    const directory = project(
      { prestart: 'echo >built', start: '. ./build.sh && node a.js' },
      { 'build.sh': 'echo >built' },
    )
    const copy = join(projectWith({}), directory)
    cpSync(directory, copy, { recursive: true })
    useScriptsOf(directory, copy)
    expect(threeNodes(copy)[0]?.commands['']?.words).toContain(join(copy, 'a.js'))
    expect(existsSync(join(copy, 'built'))).toBe(false)
  })

  test.for([{ prestart: './build.sh', start: 'node a.js' }, { start: './build.sh && node a.js' }])(
    'shows the output of its failed build: %j',
    (scripts) => {
      const directory = project(scripts)
      writeFileSync(join(directory, 'build.sh'), 'echo >>builds; echo "a.ts(1): error TS1" >&2; exit 2', {
        mode: 0o755,
      })
      for (const _call of [1, 2])
        expect(() => threeNodes(directory)).toThrow(/start' has failed \(exit 2\):\na.ts\(1\): error TS1$/)
      expect(readFileSync(join(directory, 'builds'), 'utf8')).toBe('\n')
    },
  )

  test('that is missing gets the error of the package manager', () => {
    expect(() => threeNodes(project({ dev: '' }), 'npm run serve')).toThrow(
      /npm cannot run the script 'serve':.*Missing script/s,
    )
  })

  test.for([
    ['node a.js | cat', /a pipe/],
    ['node a.js >log', /a redirection/],
    ['node a.js || true', /a condition/],
    ['node a.js & node a.js', /in the background/],
    ['node a.js; echo stopped', /ends in echo/],
    ['node a.js && ./stop.sh', /ends in stop.sh/],
    ['nest start', /ends in nest/],
    ['node --no-warnings --run dev', /node --run/],
    ['nodemon --exec=babel-node a.js', /nodemon chooses/],
    ['cp a.ts $ID.ts && node a.js', /`cp a.ts \$ID.ts` depends on the node/],
    ['OWN=$ID; echo $OWN >id && node a.js', /depends on the node/],
    ['rm -rf $DATA && node a.js', /depends on the node/],
    ['sh init.sh && node a.js', /writes into the node's directory/],
    ['npm start', /in a loop/],
    ['node clean.js && node a.js', /a build reads DATA/],
    ['npm run name && node a.js', /a build reads ID/],
  ] as const)('such as %j is left to the package manager, with a warning', { tags: ['long'] }, ([start, why]) => {
    const directory = project(
      { start, name: 'echo $ID >id' },
      { 'init.sh': 'echo >$DATA/id', 'clean.js': 'process.env.DATA' },
    )
    const { commands, warnings } = threeNodes(directory, 'env ID={id} DATA={dir} npm start')[1] ?? {}
    expect(commands?.['']).toEqual({
      words: ['env', 'ID=n2', 'DATA=/nodes/n2', 'npm', 'start'],
      env: { npm_config_logs_dir: '/dev/null', npm_config_update_notifier: 'false' },
      managed: { directory, why: expect.stringMatching(why) },
    })
    expect(warnings).toEqual([expect.stringMatching(why)])
    expect([existsSync(join(directory, 'served')), existsSync('/nodes')]).toEqual([false, false])
  })

  test.for([
    ['mkdir -p $DATA && echo starting $ID && node a.js', []],
    ['ls no-such-file; node a.js', [/`ls no-such-file` has failed.*old code/]],
    ['ulimit -n 200 && node a.js', [/`ulimit -n 200`.* has no effect/]],
  ] as const)('such as %j is recorded, with the warnings %s', ([start, expected]) => {
    const { commands, warnings } = threeNodes(project({ start }))[1] ?? {}
    expect(commands?.['']?.managed).toBeUndefined()
    expect(warnings).toEqual(expected.map((each) => expect.stringMatching(each)))
  })

  test('is found within a plain line for a shell, and any other line gets the warning', () => {
    const directory = project({ start: 'node a.js' })
    const [plain] = threeNodes(directory, "sh -c 'A=1 exec npm start -- {id}'")
    expect(plain?.commands['']?.words).toEqual(['env', 'A=1', 'node', join(directory, 'a.js'), 'n1'])
    expect(threeNodes(directory, "sh -c 'sleep 1; npm start'")[0]?.warnings).toEqual([
      expect.stringContaining('a line for a shell'),
    ])
  })

  test('keeps its secrets out of the words, and has them masked', () => {
    const directory = project(
      { start: '. ./env.sh && CLUSTER_SECRET=made-up-in-script node a.js' },
      { 'env.sh': 'export JWT_KEY=made-up-in-file' },
    )
    expect(threeNodes(directory)[0]?.commands['']?.words.join(' ')).not.toContain('made-up')
    expect(masked('made-up-in-script made-up-in-file')).not.toContain('made-up')
  })
})
