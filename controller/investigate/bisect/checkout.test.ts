import { execSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { type Bisection, bisectionIn, isLastStep, isOnlyMark, unbuiltCode } from './checkout.ts'

/** A repository of six commits, which tracks only `main.js`. */
function after(commands: string): Bisection {
  const top = projectWith({ 'main.js': '', 'dist/kv.js': '', 'notes.txt': '' })
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change; '
  execSync(`git init -q; git add main.js; ${commit.repeat(6)} ${commands}`, { cwd: top, stdio: 'ignore' })
  return bisectionIn(top) ?? { top, commit: '', origin: '', startedAtMs: Infinity, terms: { good: 'good', bad: 'bad' } }
}

test('a tracked program may load a module that no build has written', { tags: ['slow'] }, () => {
  const bisection = after(':')
  const path = (name: string): string => join(bisection.top, name)
  const codeWith = (name: string) => ({ programs: [path('main.js')], files: [path('main.js'), path(name)] })
  expect(unbuiltCode(codeWith('dist/kv.js'), bisection)).toEqual({ modules: [path('dist/kv.js')] })
  expect(unbuiltCode(codeWith('dist/kv.js'), { ...bisection, startedAtMs: 0 })).toEqual({ modules: [] })
  expect(unbuiltCode(codeWith('notes.txt'), bisection)).toEqual({ modules: [] })
})

test.for([
  ['git bisect start HEAD HEAD~4 HEAD~5', true],
  ['git bisect start; git bisect bad; git bisect good HEAD~5', true],
  ['git bisect start HEAD HEAD~5; git bisect good', false],
  ['git bisect start; git bisect new; git bisect old HEAD~5', true],
  ['git bisect start --term-old=c++ --term-new=slow HEAD HEAD~5; git bisect c++', false],
] as const)('after `%s`, no step was good: %s', { tags: ['slow'] }, ([commands, expected]) => {
  expect(isOnlyMark('bad', after(commands))).toBe(expected)
})

test.for(['', '--term-old=fast --term-new=slow'])(
  'git names the last step after `start %s`',
  { tags: ['slow'] },
  (terms) => {
    const [short, long] = [
      after(`git bisect start ${terms} HEAD HEAD~2`),
      after(`git bisect start ${terms} HEAD HEAD~4`),
    ]
    for (const mark of ['good', 'bad'] as const)
      expect([isLastStep(mark, short), isLastStep(mark, long)]).toEqual([true, false])
  },
)
