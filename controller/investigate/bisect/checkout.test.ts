import { execSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../../cluster/definitions/project/project.fixture.ts'
import { type Bisection, isOnlyMark, unbuiltCode } from './checkout.ts'

/** A repository of six commits, which tracks only `main.js`. */
function after(commands: string): Bisection {
  const top = projectWith({ 'main.js': '', 'dist/kv.js': '', 'notes.txt': '' })
  const commit = 'git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m change; '
  execSync(`git init -q; git add main.js; ${commit.repeat(6)} ${commands}`, { cwd: top, stdio: 'ignore' })
  return { top, commit: '', origin: '', startedAtMs: Infinity }
}

test('a tracked program may load a module that no build has written', { tags: ['slow'] }, () => {
  const bisection = after(':')
  const path = (name: string): string => join(bisection.top, name)
  const codeWith = (name: string) => ({ programs: [path('main.js')], files: [path('main.js'), path(name)] })
  expect(unbuiltCode(codeWith('dist/kv.js'), bisection)).toEqual({ module: path('dist/kv.js') })
  expect(unbuiltCode(codeWith('dist/kv.js'), { ...bisection, startedAtMs: 0 })).toEqual({})
  expect(unbuiltCode(codeWith('notes.txt'), bisection)).toEqual({})
})

test.for([
  ['git bisect start HEAD HEAD~4 HEAD~5', true],
  ['git bisect start; git bisect bad; git bisect good HEAD~5', true],
  ['git bisect start HEAD HEAD~5; git bisect good', false],
] as const)('after `%s`, no step was good: %s', { tags: ['slow'] }, ([commands, expected]) => {
  expect(isOnlyMark('bad', after(commands))).toBe(expected)
})
