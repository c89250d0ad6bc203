/** Finds the line of a program that imports a package. A static `import` is on no stack, so the sources are searched. */
import { existsSync, readFileSync } from 'node:fs'
import { isInPackage, pathOfUrl } from './own-code.ts'

/** The name of the package that has this file. */
export function packageOf(file: string): string | undefined {
  return /.*\/node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(file)?.[1]
}

/** Follows the imports of these modules back from a package, and returns the `FILE:LINE` at which they leave the program. */
export function importerOf(name: string, urls: Iterable<string>): string | undefined {
  const imports = [...urls].map(pathOfUrl).filter(existsSync).flatMap(importsIn)
  const names = new Set([name])
  for (const wanted of names)
    for (const { place } of imports.filter((each) => each.name === wanted)) {
      if (!isInPackage(place)) return place
      names.add(packageOf(place) ?? wanted)
    }
  return undefined
}

function importsIn(file: string): { name: string | undefined; place: string }[] {
  const lines = readFileSync(file, 'utf8').split('\n')
  return lines.flatMap((line, at) =>
    /^\s*(\/\/|\/?\*|import type\b)/.test(line)
      ? []
      : Array.from(line.matchAll(/\b(?:from|import)[\s(]*['"`]((?:@[\w.-]+\/)?[\w.-]+)/g), ([, name]) => ({
          name,
          place: `${file}:${at + 1}`,
        })),
  )
}
