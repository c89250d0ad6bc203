import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import { definedNodes } from '../nodes.ts'
import { templateDefinition } from '../yaml/template.ts'
import { type NodeStart, startOf } from './node-start.ts'
import { definedIn } from './project-files.ts'

/** Returns a directory with these files, which is removed after the test. */
export function projectWith(files: Readonly<Record<string, string>>, parent = tmpdir()): string {
  const directory = realpathSync(mkdtempSync(join(parent, 'faultline-project-')))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true })
    writeFileSync(join(directory, name), text)
  }
  return directory
}

/** How the nodes of a definition in YAML start. `fields` has `start`, and any other lines. */
export function startsIn(directory: string, fields: string, nodes = ['n1']): NodeStart[] {
  const text = `${fields}\nports: { http: clients }\noperations: { read: { request: GET /, value: v }, write: { request: PUT / } }\n`
  const definition = { ...templateDefinition(text, directory), [definedIn]: directory }
  const ports = Object.fromEntries(nodes.map((id, at) => [id, { http: 8001 + at }]))
  const views = definedNodes({ definition, directory: '/nodes', ports, shared: {}, options: {} })
  return views.map((node) => startOf(definition, node))
}
