/** Finds an older Node.js, for tests of the launcher and of the packed checker. */
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { $ } from 'zx'

/** Returns the path of a Node.js in PATH that cannot run TypeScript directly. */
export function olderNode(): string | undefined {
  return (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, 'node'))
    .find((node) => existsSync(node) && majorOf(node) < 24)
}

function majorOf(node: string): number {
  return Number(/^v(\d+)/.exec($.sync`${node} --version`.stdout)?.[1])
}
