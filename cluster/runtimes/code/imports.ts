/** Finds the modules that scripts import. */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, resolve } from 'node:path'
import { realPathOf, statsOf } from '../../definitions/project/files/list-files.ts'
import { headOf, scripts } from './code-files.ts'

/**
 * The contents of these scripts and of the modules that they import from their own package, by real path. Loading a module
 * would execute it, so this reads the text, and may list a module whose import is commented out.
 */
export function withImports(paths: readonly string[]): Map<string, string> {
  const texts = new Map<string, string>()
  const open = paths.filter((path) => isScript(realPathOf(path)))
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const path = realPathOf(next)
    if (texts.has(path)) continue
    const text = readFileSync(path, 'utf8')
    texts.set(path, text)
    for (const [, specifier = ''] of text.matchAll(
      /\b(?:from|import|require)\s*\(?\s*['"]((?:\.\.?\/|#)[^'"]+)['"]/g,
    )) {
      const found = candidatesFor(specifier, path).find(isModule)
      if (found !== undefined) open.push(found)
    }
  }
  return texts
}

const endings = ['.js', '.ts', '.json', '/index.js', '/index.ts']

/** The files that an import in `importer` may mean. Node.js resolves a name such as `#model` from `imports` in package.json. */
function candidatesFor(specifier: string, importer: string): string[] {
  if (specifier.startsWith('#')) {
    try {
      return [createRequire(importer).resolve(specifier)]
    } catch {
      return [] // A missing module is reported by the run that needs it.
    }
  }
  const base = resolve(dirname(importer), specifier)
  return [base, base.replace(/js$/, 'ts'), ...endings.map((ending) => base + ending)]
}

/** A script may import its settings from a JSON file. */
function isModule(path: string): boolean {
  return path.endsWith('.json') ? statsOf(path)?.isFile() === true : isScript(path)
}

/** A compiled program is left out, because the build of the store changes it too. */
export function isScript(path: string): boolean {
  try {
    return statsOf(path)?.isFile() === true && (headOf(path, 2) === '#!' || scripts.test(path) || path.endsWith('.sh'))
  } catch {
    return false // A file that cannot be read is reported by the run that needs it.
  }
}
