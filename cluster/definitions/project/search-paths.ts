/** Lets a node find the code of its project through a search path, such as the class path of Java. */
import { existsSync } from 'node:fs'
import { isAbsolute, resolve } from 'node:path'

const flag = /^(-cp|-classpath|--class-path|--module-path)$/
const prefix = /^(--class-path|--module-path|-Djava\.(class|library)\.path|CLASSPATH|PYTHONPATH|LD_LIBRARY_PATH)=/
/** The options of `java` whose value is the next word, which is thus not the main class. */
const flagWithValue =
  /^(-p|-cp|-classpath|--[\w-]+-path|--add-\w+|--limit-modules|--patch-module|--enable-native-access|--source)$/

/**
 * If the word is a search path, each of its entries that exists in the project is followed by its full path: `lib/*` becomes
 * `lib/*:/project/lib/*`. The relative entry stays, because the node may have its own files there.
 */
export function withSearchPath(word: string, before: readonly string[], directory: string): string {
  const [start = ''] = prefix.exec(word) ?? []
  if (start === '' && !expectsSearchPath(before)) return word
  const isInProject = (entry: string): boolean =>
    entry !== '' && !isAbsolute(entry) && existsSync(resolve(directory, entry.replace(/\*$/, '')))
  const entries = word.slice(start.length).split(':')
  return start + entries.flatMap((entry) => (isInProject(entry) ? [entry, resolve(directory, entry)] : entry)).join(':')
}

/** `-p` is the module path only among the options of `java`. After the main class, it belongs to the store. */
function expectsSearchPath(before: readonly string[]): boolean {
  const last = before.at(-1) ?? ''
  if (last !== '-p') return flag.test(last) || prefix.exec(last)?.[0] === last
  const program = before.findLast((word, at) => !word.startsWith('-') && !flagWithValue.test(before[at - 1] ?? ''))
  return /(^|\/)java$/.test(program ?? '')
}
