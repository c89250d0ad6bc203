/**
 * Lets users load a TypeScript file, for example a model, from any folder. The file is always loaded as an ES module,
 * even if the nearest package.json declares CommonJS, as `npm init` does by default. Its imports from `faultline` work
 * even if that package is not installed, as in a clone.
 */
import { existsSync, readFileSync } from 'node:fs'
import module from 'node:module'
import { fileURLToPath } from 'node:url'
import { packageRoot } from '../../../cluster/base/package-root.ts'

/** The file behind each import of the package, without its extension. */
export const entryPoints = {
  faultline: 'index',
  'faultline/checker': 'controller/library/checker',
  'faultline/systems': 'controller/library/systems',
}

const isClone = existsSync(new URL('index.ts', packageRoot))
const entries = new Map(
  Object.entries(entryPoints).map(([name, file]) => [
    name,
    new URL(isClone ? `${file}.ts` : `dist/${file}.js`, packageRoot),
  ]),
)

/** Changes how this thread loads modules. Returns a function that undoes the change. */
export function allowUserModules(): () => void {
  return process.features.typescript ? addHooks() : addTranslator()
}

/** For a program that calls faultline: its own imports are not affected. */
export function withUserModules<Result>(load: () => Result): Result {
  const undo = allowUserModules()
  try {
    return load()
  } finally {
    undo()
  }
}

function addHooks(): () => void {
  const hooks = module.registerHooks({
    resolve(specifier, context, next) {
      const found = next(entries.get(specifier)?.href ?? specifier, context)
      return found.format === 'commonjs-typescript' ? { ...found, format: 'module-typescript' } : found
    },
    // `require`, which loads system definitions, ignores the format above.
    load(url, context, next) {
      return url.endsWith('.ts') && context.format !== 'module-typescript'
        ? next(url, { ...context, format: 'module-typescript' })
        : next(url, context)
    },
  })
  return () => hooks.deregister()
}

/** Node.js 20 runs no TypeScript. There, `jiti` translates it. */
function addTranslator(): () => void {
  const require = module.createRequire(import.meta.url)
  const load = (loading: NodeJS.Module, path: string): void => {
    const { createJiti } = require('jiti')
    const virtualModules = Object.fromEntries([...entries].map(([name, url]) => [name, require(fileURLToPath(url))]))
    // With `tryNative`, JavaScript packages that the file imports are not translated.
    const jiti = createJiti(path, { tryNative: true, fsCache: false, virtualModules })
    loading.exports = jiti.evalModule(readFileSync(path, 'utf8'), { filename: path })
  }
  const before = ['.ts', '.mts', '.cts'].map((ending) => [ending, require.extensions[ending]] as const)
  for (const [ending] of before) require.extensions[ending] = load
  return () => {
    for (const [ending, earlier] of before) {
      if (earlier === undefined) delete require.extensions[ending]
      else require.extensions[ending] = earlier
    }
  }
}
