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
  ['java -cp dist:conf/*:none:/opt Main dist', 'java -cp dist:~/dist:conf/*:~/conf/*:none:/opt Main dist'],
  ['java -classpath . Main -p dist', 'java -classpath .:~ Main -p dist'],
  ['java --class-path=a.js:* Main', 'java --class-path=a.js:~/a.js:*:~/* Main'],
  ['java -cp . --add-modules app -p dist Main', 'java -cp .:~ --add-modules app -p dist:~/dist Main'],
  ['java -jar none.jar -p dist', 'java -jar none.jar -p dist'],
  ['java -Xmx1g -p dist -m app/Main', 'java -Xmx1g -p dist:~/dist -m app/Main'],
  ['env CLASSPATH=dist DATA=dist java Main', 'env CLASSPATH=dist:~/dist DATA=dist java Main'],
  [`sh -c 'exec java -cp "dist/*" Main'`, 'sh -c exec java -cp "dist/*:~/dist/*" Main'],
  [`sh -c 'PYTHONPATH="dist" python3 -m main'`, 'sh -c PYTHONPATH="dist:~/dist" python3 -m main'],
])('%s runs %s', (start, command) => {
  const directory = projectWith(files)
  expect(startsIn(directory, `start: ${start}`)[0]?.commands['']?.words.join(' ').replaceAll(directory, '~')).toBe(
    command,
  )
})
