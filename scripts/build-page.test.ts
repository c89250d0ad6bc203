import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { builtProgram } from '../results/html/run/program.ts'

test("the page is built without the settings of the user's project", { tags: ['slow'] }, () => {
  const cwd = mkdtempSync(join(tmpdir(), 'faultline-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  writeFileSync(join(cwd, 'package.json'), '{}')
  writeFileSync(join(cwd, 'postcss.config.cjs'), 'throw new Error("this belongs to the user")')
  const script = join(import.meta.dirname, 'build-page.ts')
  expect(execFileSync(process.execPath, [script], { cwd, encoding: 'utf8' })).toContain(builtProgram)
})
