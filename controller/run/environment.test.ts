import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { quoted } from '../../results/format/shell.ts'
import type { PlanOptions } from '../planning/inputs/options.ts'
import { planFileCommand, repeatCommand } from '../planning/inputs/repeat.ts'
import { typedCommand } from './environment.ts'

const simulate = 'npx faultline simulate'

test.each([
  ['results/runs/a-1', 'results/runs/a-1'],
  ['k=1', 'k=1'],
  ['', "''"],
  ['two words', "'two words'"],
  ["it's", `'it'"'"'s'`],
  ['$HOME;ls', "'$HOME;ls'"],
  ["it's \u001b[31m\\\n", "$'it\\'s \\u001b[31m\\\\\\u000a'"],
])('the word %j is quoted for the shell as %j', (word, typed) => {
  expect(quoted(word)).toBe(typed)
  expect(execFileSync('bash', ['-c', `printf %s. ${typed}`], { encoding: 'utf8' })).toBe(`${word}.`)
})

test.each([
  ['postgres://me:se@cr/et@db/faultline', 'postgres://me:PASSWORD@db/faultline'],
  ['--database=postgres://me:secret@db:5432/faultline', '--database=postgres://me:PASSWORD@db:5432/faultline'],
  ['postgres://me@db:5432/faultline', 'postgres://me@db:5432/faultline'],
])('the stored command line shows %j as %j', (word, shown) => {
  expect(typedCommand(['nightly', word])).toBe(`npx faultline nightly ${shown}`)
})

test('the stored command line has secret options by name', () => {
  const words = ['run', '--set', 'dbToken=made-up', '--set=dsn=pg://me:made-up-2@db', '--set', 'u=pg://me:{env.PW}@db']
  expect(typedCommand(words)).toBe(
    "npx faultline run --set 'dbToken={env.FAULTLINE_SET_DB_TOKEN}' '--set=dsn=pg://me:{env.FAULTLINE_SET_DSN_PASSWORD}@db' --set 'u=pg://me:{env.PW}@db'",
  )
})

test('the command that repeats a real run has all of its options and its seed', () => {
  expect(
    repeatCommand({
      seed: 'a b',
      bug: 'leader-local-read',
      nodes: 3,
      faults: ['kill', 'pause:leader'],
      durationMs: 2_500,
      systemOptions: { tickMs: 5 },
      workloadOptions: { keys: 2 },
    }),
  ).toBe(
    "npx faultline run --bug leader-local-read --nodes 3 --faults kill,pause:leader --time 2.5 --set tickMs=5 --with keys=2 --seed 'a b'",
  )
})

test.each<[string, Omit<PlanOptions, 'seed'>, string]>([
  ['with drawn settings', {}, '--seed 7'],
  ['without faults', { faults: [] }, '--faults none --seed 7'],
  ['with a given setting', { clients: 3 }, '--clients 3 --seed 7'],
  ['with another world seed', { worldSeed: '7/2' }, '--seed 7 --world 7/2'],
])('the command that repeats a simulated run %s has its seed', (_title, planOptions, words) => {
  expect(repeatCommand({ ...planOptions, seed: '7', isSimulated: true })).toBe(`${simulate} ${words}`)
})

test('a path with spaces is quoted in the command that runs its plan', () => {
  expect(planFileCommand('sim', 'my run/plan.json')).toBe(`${simulate} --plan 'my run/plan.json'`)
})
