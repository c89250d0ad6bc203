/** A part of `bench:test`: an owner sees a failure, edits the store, and runs `test` with its defaults. */

import assert from 'node:assert/strict'
import { cpSync, existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { bugs } from '../../calibration/false-fixes/bugs.ts'
import { type Bug, definition, writeProject } from '../../calibration/false-fixes/project.ts'
import { casesOf } from './verify-false-fixes.ts'
import { type Finished, faultline, type User } from './verify-user.ts'

interface Owner extends Pick<User, 'projects' | 'release'> {
  readonly verifies: boolean
}

/** Each call has new seeds, and a bug may need several. */
const mostCalls = 5

export async function falseFixesAfterTest(chosen: readonly string[], owner: Owner): Promise<string> {
  const results: { isTrue: boolean; passesTest: boolean; passesBoth: boolean }[] = []
  for (const bug of bugs) {
    const flags = ['--set', `bug=${bug.name}`, '--jobs', '1']
    for (const { edit, kind, label } of casesOf(bug)) {
      const [name, isTrue] = [`${bug.name}/${label}`, label === 'true']
      if (chosen.length > 0 && ![name, bug.name, String(isTrue)].some((each) => chosen.includes(each))) continue
      const project = await failedProject(bug, flags, owner)
      const copy = `${project}.${label}`
      rmSync(copy, { recursive: true, force: true })
      cpSync(project, copy, { recursive: true, verbatimSymlinks: true })
      edit(copy)
      const tested = await faultline(['test', definition, ...flags], copy, owner)
      assert([0, 1].includes(tested.exitCode ?? -1), `test gave no answer; see ${copy}.log`)
      const passesTest = tested.exitCode === 0
      const verified = passesTest && owner.verifies ? await faultline(['verify', ...flags], copy, owner) : undefined
      results.push({ isTrue, passesTest, passesBoth: verified?.exitCode === 0 })
      console.error(`${name} (${kind}): test ${shown(tested)}${verified ? `, verify ${shown(verified)}` : ''}`)
      rmSync(copy, { recursive: true })
    }
  }
  return [...Map.groupBy(results, ({ isTrue }) => isTrue)]
    .map(([isTrue, same]) => {
      const countOf = (field: 'passesBoth' | 'passesTest'): number => same.filter((each) => each[field]).length
      const both = owner.verifies ? `, and ${countOf('passesBoth')} also pass verify` : ''
      return `Of ${same.length} ${isTrue} fixes, ${countOf('passesTest')} pass test${both}.`
    })
    .join('\n')
}

/** Calls `test` until it fails, unless an earlier call has left the project in the folder. */
async function failedProject(bug: Bug, flags: readonly string[], owner: Owner): Promise<string> {
  const project = join(owner.projects, bug.name)
  if (existsSync(`${project}.failed`)) return project
  rmSync(project, { recursive: true, force: true })
  writeProject(bug, project)
  for (let calls = 1; calls <= mostCalls; calls++) {
    const tested = await faultline(['test', definition, ...flags], project, owner)
    console.error(`${bug.name}, call ${calls}: ${shown(tested)}`)
    if (tested.exitCode !== 1) continue
    writeFileSync(`${project}.failed`, '')
    return project
  }
  assert.fail(`no call shows ${bug.name}; see ${project}.log`)
}

function shown({ cpuS, exitCode, wallS }: Finished): string {
  return `exits with ${exitCode} after ${Math.round(wallS)} s (${Math.round(cpuS)} CPU s)`
}
