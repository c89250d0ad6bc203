/**
 * Packs porcupine-ts for the npm registry: `npm run pack:checker -- [--out DIRECTORY]`. The workspace runs from
 * TypeScript, but the package contains JavaScript with type declarations.
 */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { $ } from 'zx'
import { compile, compiled } from './compile.ts'

const source = join(import.meta.dirname, '..', 'checker')

/** Returns the path of the tarball. */
export async function packChecker(directory: string): Promise<string> {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'porcupine-ts-'))
  const stage = temporary.path
  const { exports, bin } = sourceManifest()
  await compile({
    source,
    exports: Object.values(exports),
    commands: Object.values(bin),
    dist: join(stage, 'dist'),
  })
  for (const file of ['README.md', 'LICENSE', 'CHANGELOG.md']) cpSync(join(source, file), join(stage, file))
  writeFileSync(join(stage, 'package.json'), `${JSON.stringify(packedManifest(), undefined, 2)}\n`)
  mkdirSync(directory, { recursive: true })
  const destination = resolve(directory)
  const { stdout } = await $({ cwd: stage })`npm pack --silent --ignore-scripts --pack-destination ${destination}`
  return join(destination, stdout.trim())
}

interface Manifest {
  readonly exports: Readonly<Record<string, string>>
  readonly bin: Readonly<Record<string, string>>
  readonly [field: string]: unknown
}

function sourceManifest(): Manifest {
  return JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'))
}

function packedManifest(): Manifest & object {
  // The workspace is private, so that its TypeScript sources cannot be published by mistake.
  const { private: _private, ...manifest } = sourceManifest()
  const targets = Object.entries(manifest.exports).map(([name, path]): [string, object] => [
    name,
    { types: `./dist/${compiled(path, '.d.ts')}`, default: `./dist/${compiled(path)}` },
  ])
  const commands = Object.entries(manifest.bin).map(([name, path]): [string, string] => [
    name,
    `dist/${compiled(path)}`,
  ])
  return {
    ...manifest,
    bin: Object.fromEntries(commands),
    exports: { ...Object.fromEntries(targets), './package.json': './package.json' } as Manifest['exports'],
    files: ['dist', 'CHANGELOG.md'],
  }
}

if (import.meta.main) {
  const { values } = parseArgs({ options: { out: { type: 'string', default: '.' } } })
  console.log(await packChecker(values.out))
}
