import { expect, test } from 'vitest'
import { collectingWarnings } from '../../base/warnings.ts'
import { words } from '../command-words.ts'
import { projectWith } from './project.fixture.ts'
import { commandInProject } from './start-command.ts'

const files = { 'a.js': '', 'a.ts': '', 'conf/a.env': '', 'dist/main.js': '', 'tsconfig.json': '{}' }

function resolved(start: string, scripts: object = {}, warnings: string[] = []): string {
  const directory = projectWith({
    ...files,
    'package.json': JSON.stringify({ main: 'dist/main', scripts }),
    'store/package.json': '{}',
    'store/server.js': '',
    'node_modules/.bin/tsx': '',
    'node_modules/.bin/nest': '',
  })
  const command = collectingWarnings(warnings, () => commandInProject(words(start), { directory, written: {} }))
  return command.join(' ').replaceAll(directory, '~')
}

test.each([
  ['npm start -- 1 --id n1', { start: 'node a.js' }, 'node ~/a.js 1 --id n1'],
  ['npm run -s serve 1', { serve: 'node .' }, 'node ~/dist/main.js 1'],
  ['pnpm start --id n1', { start: 'tsx a.ts' }, 'npx tsx ~/a.ts --id n1'],
  ['pnpm tsx a.ts --id n1', {}, 'npx tsx ~/a.ts --id n1'],
  ['pnpm tsx 1', { tsx: 'node a.js' }, 'node ~/a.js 1'],
  ['pnpm -C store tsx server.js', {}, 'npx tsx ~/store/server.js'],
  ['pnpm exec tsx a.ts --id n1', { tsx: 'node a.js' }, 'npx tsx ~/a.ts --id n1'],
  ['npm exec -- tsx a.ts --id n1', {}, 'npx tsx ~/a.ts --id n1'],
  ['yarn tsx a.ts', {}, 'npx tsx ~/a.ts'],
  ['yarn run tsx a.ts', {}, 'npx tsx ~/a.ts'],
  ['yarn node a.js', {}, 'node ~/a.js'],
  ['npm start', { start: 'pnpm tsx watch a.ts' }, 'npx tsx ~/a.ts'],
  ['pnpm nest start', {}, 'pnpm --dir ~ nest start'],
  ['pnpm exec nest start', {}, 'pnpm exec nest start'],
  ['yarn dev', { dev: 'nodemon a.js' }, 'node ~/a.js'],
  ['npm start', { start: 'nodemon --watch src -e js,json -q a.js -w 1' }, 'node ~/a.js -w 1'],
  ['npm start', { start: 'nodemon -r dotenv/config a.ts' }, 'npx ts-node -r dotenv/config ~/a.ts'],
  ['npm start', { start: 'nodemon --exec=babel-node a.js' }, 'npm --prefix ~ run start'],
  ['npm start', { start: 'tsx watch --clear-screen=false --ignore data a.ts' }, 'npx tsx ~/a.ts'],
  ['npm start', { start: 'node --watch-path . --watch-path=src -r ./a a.js' }, 'node -r ~/a.js ~/a.js'],
  ['npm start', { start: 'ts-node-dev --respawn --watch src -T a.ts' }, 'npx ts-node -T ~/a.ts'],
  ['npm start', { start: './node_modules/.bin/tsx a.ts' }, 'npx tsx ~/a.ts'],
  ['npm start', { start: 'MAIN=a.js; node $MAIN' }, 'env MAIN=a.js node ~/a.js'],
  ['npm start', { start: `node a.js a#b '# c' # it's prod; really` }, 'node ~/a.js a#b # c'],
  ['npm --prefix store start', {}, 'node ~/store/server.js'],
  ['npm start', { start: 'cd store && node server' }, 'node ~/store/server.js'],
  ['npm start -- 2', { start: 'A=1 npm run b -- 1', b: 'cross-env B=2 node a.js' }, 'env A=1 B=2 node ~/a.js 1 2'],
  ['env A=1 npm start', { start: `node a.js $A "\${NOT_SET_:-2}" '$A;'` }, 'env A=1 node ~/a.js 1 2 $A;'],
  ['npm start', { start: 'export A=1 && node --watch a.js --watch' }, 'env A=1 node ~/a.js --watch'],
  ['npm start', { start: 'node a.js | pino-pretty' }, 'npm --prefix ~ run start'],
  ['npm start', { start: 'node a.js & node a.js' }, 'npm --prefix ~ run start'],
  ['env A=1 npm start 1', { start: 'nest start' }, 'env A=1 npm --prefix ~ run start -- 1'],
  ['npm start', { start: 'npm start' }, 'npm --prefix ~ run start'],
  ['node --env-file=conf/a.env -r ./a a.js --x=a.js', {}, 'node --env-file=~/conf/a.env -r ~/a.js ~/a.js --x=a.js'],
  ['node --env-file-if-exists conf/a.env dist/main', {}, 'node --env-file-if-exists ~/conf/a.env ~/dist/main.js'],
  [
    'npx ts-node -r tsconfig-paths/register a.ts',
    {},
    'env TS_NODE_PROJECT=~/tsconfig.json npx ts-node -r tsconfig-paths/register ~/a.ts',
  ],
])('%s with the scripts %j runs %s', (start, scripts, command) => {
  expect(resolved(start, scripts)).toBe(command)
})

test('one warning lists the commands that are not run', () => {
  const warnings: string[] = []
  const scripts = { prestart: 'rm -rf dist/*', start: 'npm run build && node dist/main' }
  for (const _start of [1, 2]) expect(resolved('npm start', scripts, warnings)).toBe('node ~/dist/main.js')
  expect(warnings).toEqual([expect.stringMatching(/Run this yourself.*: rm -rf dist\/\* && npm run build$/)])
})

test('a missing script is named, with those that exist', () => {
  expect(() => resolved('npm run serve', { dev: '' })).toThrow("package.json has no script 'serve'. Its scripts: dev")
  expect(() => resolved('pnpm run tsx')).toThrow(/no script 'tsx'. Its scripts: none$/)
  expect(() => resolved('pnpm no-such-tool')).toThrow('If no-such-tool is a program, install it')
})
