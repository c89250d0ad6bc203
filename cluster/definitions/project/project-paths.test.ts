import { expect, test } from 'vitest'
import { projectWith, startsIn } from './project.fixture.ts'

const files = { 'a.js': '', 'a.ts': '', 'conf/a.env': '', 'dist/main.js': '', 'tsconfig.json': '{}' }

test.each([
  ['node --env-file=conf/a.env -r ./a a.js --x=a.js', 'node --env-file=~/conf/a.env -r ~/a.js ~/a.js --x=a.js'],
  ['node --env-file-if-exists conf/a.env dist/main', 'node --env-file-if-exists ~/conf/a.env ~/dist/main.js'],
  [
    'npx ts-node -r tsconfig-paths/register a.ts',
    'env TS_NODE_PROJECT=~/tsconfig.json npx ts-node -r tsconfig-paths/register ~/a.ts',
  ],
])('%s runs %s', (start, command) => {
  const directory = projectWith(files)
  expect(startsIn(directory, `start: ${start}`)[0]?.commands['']?.words.join(' ').replaceAll(directory, '~')).toBe(
    command,
  )
})
