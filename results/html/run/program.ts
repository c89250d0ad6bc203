/**
 * The interactive part of a report, which Vite builds into one file (`npm run build:page`). If the file is missing or
 * older than its sources, it is built on first use. If that fails, the report has everything else.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../../cluster/base/package-root.ts'

const root = fileURLToPath(packageRoot)
/** Its path is the same in a clone and in the npm package. */
export const builtProgram = join(root, 'results', 'html', 'browser', 'dist', 'page.html')
let loaded: string | undefined

/** The elements `style` and `script` of the program; empty without it. They are read once per process. */
export function pageProgram(): string {
  if (loaded === undefined && !isCurrent())
    spawnSync(process.execPath, [join(root, 'scripts', 'build-page.ts')], { stdio: 'ignore', timeout: 60_000 })
  loaded ??= existsSync(builtProgram) ? readFileSync(builtProgram, 'utf8') : ''
  return loaded
}

/** The source of the program for a Content-Security-Policy that forbids all others. */
export function policyFor(program: string): string {
  const [, script] = /<script>([\s\S]*)<\/script>/.exec(program) ?? []
  return script === undefined ? "'none'" : `'sha256-${createHash('sha256').update(script).digest('base64')}'`
}

/** Whether the built program exists and is newer than its sources. The npm package contains no sources. */
function isCurrent(): boolean {
  if (!existsSync(builtProgram)) return false
  const builtMs = statSync(builtProgram).mtimeMs
  const folders = ['html/browser', 'analysis/raft', 'html/run', 'html/run/messages', 'html/run/panels']
    .map((name) => join(root, 'results', name))
    .filter((folder) => existsSync(folder))
  const sources = folders.flatMap((folder) => readdirSync(folder).map((file) => join(folder, file)))
  return sources.every((file) => !/(?<!\.test)\.(tsx?|css)$/.test(file) || statSync(file).mtimeMs <= builtMs)
}
