/** Compares the recorded start with that of the real package manager. The program prints its words and its environment. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { isInstalled } from '../../check-definition.ts'
import { words } from '../../command-words.ts'
import { projectWith, startsIn } from '../project.fixture.ts'
import { environmentWith } from './recorder.ts'

const print = `console.log('\\nseen ' + JSON.stringify({ words: [...process.execArgv, ...process.argv.slice(1)], env: process.env }))`

const files = {
  'a.js': print,
  'server.js': print,
  'sub/b.js': print,
  'sub/package.json': JSON.stringify({ name: 'sub', version: '2.0.0', scripts: { start: 'node b.js sub' } }),
  'env.sh': 'export SYNC=off\nexport RAFT=$((PORT + 1000))\nLOCAL="a b"\n',
  'plain.env': 'ONE=1\nTWO="two words"\n',
  'version.txt': '1.2.3\n',
}

/** Stands for cross-env and dotenv-cli, which set variables and run their last arguments. */
const launcherCode = '#!/bin/sh\nLAUNCHED=yes exec env "$@"\n'

type Case = readonly [script: string | Record<string, string>, call?: string, more?: Record<string, string>]

const common: readonly Case[] = [
  ['node a.js'],
  ['node a.js', 'start -- {port.http}'],
  ['node a.js', 'run start 1 2'],
  [{ prestart: 'cp a.js built.js', start: 'node built.js', poststart: 'true' }],
  ['. ./env.sh && node a.js "$LOCAL" $RAFT'],
  ['A=1 B="x $NODE_ID" node a.js "$(cat version.txt)"'],
  ['node a.js $npm_package_version $npm_package_name'],
  ['cross-env A=$NODE_ID node a.js'],
]

const ofNpm: readonly Case[] = [
  ...common,
  ['node a.js', `start -- --id {id} 'two words' "" 'a"b' "it's" '$HOME' '*' 'a;b'`],
  [{}, 'start'],
  ['node a.js $npm_config_port', 'start --port={port.http}'],
  ['node a.js', 'start --id {id} -- x'],
  ['node a.js', '--silent run-script start'],
  ['node a.js', 'start -w sub -- {id}'],
  ['node a.js', '--workspace=sub run start'],
  ['node a.js', '--prefix sub start'],
  ['node a.js "$NAME" $NAME \'$NAME\' \\$NAME'],
  [`node a.js \${MISSING:-default} \${PORT:+set} \${#NODE_ID} \${NODE_ID#n}`],
  ['node a.js $((PORT + 1))'],
  ['node a.js `echo back ticks` "$(echo "in;side" && echo b)"'],
  ['node a.js $EMPTY "$EMPTY" $@ "$@"', 'start -- x'],
  [`node a.js a#b '# c' # it's prod; really`],
  ['node a.js # comment', 'start -- lost'],
  ['node a.js a\\ b a\\;b "a && b"'],
  ['node a.js --glob=nothing*'],
  ['node a.js;'],
  ['exec node a.js'],
  ['node \\\n  a.js \\\n  x'],
  ['# build\ntrue &&\n  export A=1\nnode a.js'],
  ['node --no-warnings --max-old-space-size=200 a.js'],
  ['NODE_OPTIONS="--no-warnings --no-deprecation" node a.js'],
  ['A=$NAME node a.js'],
  ['A=1; node a.js $A'],
  ['A=1 node a.js "$A"'],
  ['MAIN=a.js; node $MAIN'],
  ['export A=1 B=$PORT && node a.js'],
  ['unset NAME EMPTY HOME; node a.js'],
  ['env -u NAME A=2 node a.js'],
  ['set -a; . ./plain.env; set +a; node a.js'],
  ['set -eu; node a.js'],
  ['export $(grep ONE plain.env | xargs) && node a.js'],
  ['eval "$(echo export A=evaluated)" && node a.js'],
  ['read V <version.txt && A=$V node a.js'],
  ['command . ./env.sh && node a.js'],
  ['choose() { export A=$NODE_ID; }; choose && node a.js'],
  ['PORT=9 node a.js $PORT'],
  ['[ "$NODE_ID" = n1 ] && export FIRST=yes; node a.js'],
  ['if [ "$NODE_ID" = n2 ]; then export ROLE=second; else ROLE=other; fi; node a.js $ROLE'],
  ['case $NODE_ID in n1) A=one;; *) A=other;; esac; node a.js $A'],
  ['for each in a b; do ALL="$ALL$each"; done; node a.js $ALL'],
  ['ls no-such-file >/dev/null 2>&1 && export FOUND=yes || export FOUND=no; node a.js'],
  ['cd sub && node b.js'],
  ['(cd sub && cp b.js ../built.js) && node built.js'],
  ['mkdir -p dist && cat a.js | tee dist/main.js >/dev/null && node dist/main.js'],
  ["node -e \"require('fs').copyFileSync('a.js', 'built.js')\" && node built.js"],
  ['"$npm_node_execpath" a.js'],
  ['node a.js $npm_package_config_mode'],
  [
    { start: 'npm run build && npm run serve -- one', build: 'cp a.js built.js', serve: 'A=1 node built.js' },
    'start -- two',
  ],
  [{ start: 'A=$PORT npm run serve', preserve: 'cp a.js built.js', serve: 'node built.js $A' }, 'start -- two'],
  ['source ./env.sh && [[ $SYNC == off ]] && node a.js {a,b}', 'start', { '.npmrc': 'script-shell=bash' }],
  [{ prestart: 'exit 1', start: 'node a.js' }, 'start', { '.npmrc': 'ignore-scripts=true' }],
]

/** These describe the shell's own process. */
const ofShell = /^(PWD|OLDPWD|SHLVL|_)$/

/** The variables that differ between two calls of a package manager, or that quote its arguments in its own way. */
const differing = {
  npm: /^$/,
  pnpm: /^(npm_lifecycle_script|npm_package_scripts_start)$/,
  yarn: /^(npm_config_argv|BERRY_BIN_FOLDER|npm_(node_)?execpath)$/,
}

/** Unlike npm, pnpm and Yarn pass flags on. */
const withFlag: Case = ['node a.js --port $PORT', `start --id {id} 'two words' ""`]

/** Yarn 2 and later run no `pre` scripts, source no files, and find only the programs of dependencies. */
const isModernYarn = /^[2-9]/.test(String(spawnSync('yarn', ['--version']).stdout))
const ofYarn = common.filter((each) => !isModernYarn || !/prestart|env\.sh|cross-env/.test(JSON.stringify(each)))

const cases: Record<keyof typeof differing, readonly Case[]> = {
  npm: ofNpm,
  pnpm: [...common, withFlag, ['node a.js', '--filter sub start {id}'], ['node a.js', '-C sub start']],
  yarn: [...ofYarn, withFlag, ['node a.js', 'workspace sub start {id}'], ['node a.js', '--cwd sub start']],
}

for (const manager of ['npm', 'pnpm', 'yarn'] as const) {
  describe.skipIf(!isInstalled(manager))(`a node starts as with the real tool (needs ${manager})`, () => {
    for (const each of cases[manager]) {
      const [script, call = 'start', more = {}] = each
      const tags = [manager === 'npm' && common.includes(each) ? 'slow' : 'long']
      test(`${JSON.stringify(script)} with ${manager} ${call}`, { tags }, () => compare(manager, [script, call, more]))
    }
  })
}

/** The folder with the program `yarn` of the package @yarnpkg/cli-dist. Yarn 1 has the same name on the path. */
const yarn4 = process.env.FAULTLINE_YARN_4

describe.skipIf(!yarn4)("a node starts as in Yarn's own shell (needs Yarn 4)", { tags: ['slow'] }, () => {
  const useYarn4 = (): void => {
    vi.stubEnv('PATH', `${yarn4}${delimiter}${process.env.PATH}`)
    onTestFinished(() => void vi.unstubAllEnvs())
  }
  test.for<Case>([
    ['A=$NODE_ID; node a.js $1 $0 $#', `start {id} 'two words'`],
    [{ start: 'run build && run serve one', build: 'cp a.js built.js', serve: 'node built.js' }, 'start --id {id} ""'],
    [
      'ls missing && A=found || A=missing; cp sub/**/b.js sub/c.cjs && cd sub && "$npm_node_execpath" c.cjs',
      'start -- x',
    ],
    ['node a.js', 'workspace sub start {id}'],
  ])('%j', (each) => {
    useYarn4()
    compare('yarn', each)
  })

  test.for([
    ['cp a.js $ID.js; node a.js', /depends on the node/],
    ['cp a.js $0.js && node a.js', /reads the arguments/],
  ] as const)('unless its build depends on the node: %s', ([start, why]) => {
    useYarn4()
    const directory = projectWith({
      'a.js': '',
      ...settingsOf('yarn'),
      'package.json': JSON.stringify({ scripts: { start } }),
    })
    execFileSync('yarn', ['install'], { cwd: directory, stdio: 'ignore' })
    const [, second] = startsIn(directory, 'start: env ID={id} yarn start {id}', ['n1', 'n2'])
    expect(second?.commands['']?.managed?.why).toMatch(why)
  })
})

function compare(manager: keyof typeof differing, [script, call, more]: Case): void {
  const scripts = typeof script === 'string' ? { start: script } : script
  const manifest = {
    name: 'store',
    version: '1.0.0',
    private: true,
    workspaces: ['sub'],
    config: { mode: 'fast' },
    scripts,
  }
  const directory = projectWith({ ...files, ...more, ...settingsOf(manager), 'package.json': JSON.stringify(manifest) })
  if (manager !== 'npm')
    execFileSync(manager, ['install'], { cwd: directory, stdio: 'ignore', env: { ...process.env, CI: '' } })
  const launcher = join(directory, 'node_modules/.bin/cross-env')
  mkdirSync(dirname(launcher), { recursive: true })
  writeFileSync(launcher, launcherCode, { mode: 0o755 })
  const start = `env NODE_ID={id} PORT={port.http} 'NAME=a"b c' EMPTY= ${manager} ${call}`
  // The second node shows that the record does not keep the values of the first. Its build has run before the real tool.
  const {
    env = {},
    managed,
    words: recorded = [],
  } = startsIn(directory, `start: ${JSON.stringify(start)}`, ['n1', 'n2'])[1]?.commands[''] ?? {}
  expect(managed).toBeUndefined()
  const seen = ([file = '', ...args]: readonly string[], cwd: string, variables: NodeJS.ProcessEnv): unknown => {
    const { stderr, stdout } = spawnSync(file, args, {
      cwd,
      env: variables,
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const found = JSON.parse(/^seen (.*)$/m.exec(stdout)?.[1] ?? expect.fail(stdout + stderr))
    for (const name of Object.keys(found.env))
      if (ofShell.test(name) || differing[manager].test(name)) delete found.env[name]
    // Yarn puts a new temporary folder on the path.
    const isTemporary = (folder: string) => /\/(yarn--|xfs-)|node_modules\/\.bin$/.test(folder)
    if (manager === 'yarn')
      found.env.PATH = found.env.PATH.split(delimiter).filter((each: string) => !isTemporary(each))
    return found
  }
  const ours = seen(recorded, projectWith({}), environmentWith(env))
  const real = words(start.replaceAll('{id}', 'n2').replaceAll('{port.http}', '8002'))
  expect(ours).toEqual(seen(real, directory, { ...process.env, PWD: directory }))
}

function settingsOf(manager: string): Record<string, string> {
  if (manager === 'pnpm') return { 'pnpm-workspace.yaml': 'packages: [sub]' }
  return manager === 'yarn'
    ? { '.yarnrc.yml': 'nodeLinker: node-modules\nenableImmutableInstalls: false', 'yarn.lock': '' }
    : {}
}
