/** Some functions of `node:fs` do all their work in one native job. This makes them use the simulated system calls. */
import type Fs from 'node:fs'
import { dirname } from 'node:path'
import { pathOf } from './file-names.ts'
import { binding, builtin } from './internals.ts'
import type { Process } from './process.ts'
import { type Original, replace } from './replace.ts'

const fs = builtin<typeof Fs>('node:fs')

type Options = Exclude<Fs.WriteFileOptions, string | null>

export function avoidFileJobs(): void {
  for (const [name, flag] of Object.entries({ readFile: 'r', writeFile: 'w', appendFile: 'a' })) openFirst(name, flag)
  // With a filter, Node.js walks a directory in JavaScript.
  for (const [module, name] of Object.entries({ cp: 'cpFn', 'cp-sync': 'cpSyncFn' })) {
    const copy: Original = replace(
      builtin(`internal/fs/cp/${module}`),
      name,
      (_self, from, to, options: Fs.CopyOptions) =>
        copy(from, to, { ...options, filter: options.filter ?? (() => true) }),
    )
  }
  replace(binding('fs'), 'cpSyncCheckPaths', prepareCopy)
  replace(
    binding('fs'),
    'cpSyncOverrideFile',
    (_self, from: string, to: string, mode: number, preserveTimestamps: boolean) => {
      fs.unlinkSync(to)
      fs.cpSync(from, to, { mode, preserveTimestamps })
    },
  )
}

/** Given an open file, these functions need no job. A call that Node.js rejects must not open, and so empty, its file. */
function openFirst(name: string, usualFlag: string): void {
  const { getOptions } = builtin<{ getOptions(given: unknown): Options }>('internal/fs/utils')
  const reads = usualFlag === 'r'
  const isData = (data: unknown): boolean => reads || typeof data === 'string' || ArrayBuffer.isView(data)
  const withCallback: Original = replace(fs, name, (_self, file: Fs.PathOrFileDescriptor, ...given: unknown[]) => {
    const done = given.findLast((each) => each !== undefined)
    if (typeof file === 'number' || typeof done !== 'function') return withCallback(file, ...given)
    const { flag, mode, signal } = getOptions(given[reads ? 0 : 1])
    if (signal?.aborted || !isData(given[0])) return withCallback(file, ...given)
    return fs.open(file, flag || usualFlag, mode, (error, fd) => {
      if (error) return done(error)
      const close = (...result: unknown[]): void => fs.close(fd, () => done(...result))
      withCallback(fd, ...given.slice(0, given.lastIndexOf(done)), close)
    })
  })
  const promised: Original = replace(fs.promises, name, async (_self, file: Fs.PathLike, ...given: unknown[]) => {
    const { flag, flush, mode, signal } = getOptions(given[reads ? 0 : 1])
    const isValid = isData(given[0]) || Symbol.iterator in Object(given[0]) || Symbol.asyncIterator in Object(given[0])
    if ('fd' in Object(file) || signal?.aborted || !isValid) return promised(file, ...given)
    const handle = await fs.promises.open(file, flag || usualFlag, mode)
    try {
      const result = await promised(handle, ...given)
      if (flush) await handle.sync()
      return result
    } finally {
      await handle.close()
    }
  })
}

function prepareCopy(self: Process, from: string, to: string, _dereferences: boolean, isRecursive: boolean): void {
  const fail = (code: string): never => {
    throw Object.assign(new Error(`Cannot copy ${from} to ${to}`), { code })
  }
  const isDirectory = fs.lstatSync(from).isDirectory()
  if (fs.statSync(to, { throwIfNoEntry: false })?.isDirectory() === !isDirectory)
    fail(isDirectory ? 'ERR_FS_CP_DIR_TO_NON_DIR' : 'ERR_FS_CP_NON_DIR_TO_DIR')
  if (`${pathOf(self, to)}/`.startsWith(`${pathOf(self, from)}/`)) fail('ERR_FS_CP_EINVAL')
  if (isDirectory && !isRecursive) fail('ERR_FS_EISDIR')
  fs.mkdirSync(dirname(pathOf(self, to)), { recursive: true })
}
