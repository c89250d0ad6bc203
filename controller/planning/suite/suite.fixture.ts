/** Definitions whose suites are only planned. */
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { freshRoot } from '../../../results/catalog/runs.fixture.ts'

const fields = `ports: { http: both }
start: node store.js {listen.http} {others.shown.http}
operations:
  read: { request: 'GET /{key}' }
  write: { request: 'PUT /{key}/{value}' }
  append: { request: 'POST /{key}/{value}' }`

/** The path of a definition with these further lines. It is removed after the test. */
export function definitionWith(lines = ''): string {
  const dir = freshRoot()
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'store.js'), '')
  writeFileSync(join(dir, 'store.yaml'), `${fields}\n${lines}`)
  return join(dir, 'store.yaml')
}
