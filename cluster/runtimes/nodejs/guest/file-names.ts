/** The system calls that create, move and remove names. They update the times, and throw a `FileError`. */

import { dirname, resolve } from 'node:path'
import { Directory, type Entry, File, FileError } from '../machine/files.ts'
import { atFailpoint } from './failpoints.ts'
import { changeNames, passStep } from './file-steps.ts'
import type { Process } from './process.ts'
import { StackTaker } from './stack-taker.ts'

export type Path = string | Uint8Array

export function pathOf(self: Process, path: Path): string {
  return resolve(self.cwd, typeof path === 'string' ? path : Buffer.from(path).toString())
}

export function find(self: Process, path: Path): Entry | undefined {
  return self.machine.files.find(pathOf(self, path))
}

export function create<Created extends Entry>(self: Process, given: Path, entry: Created, mode = 0o777): Created {
  const path = pathOf(self, given)
  if (find(self, path) === undefined) checkName(self, path, entry instanceof Directory)
  changeNames(self, 'creation', [path], () => self.machine.files.add(path, touched(self, entry)))
  StackTaker.active?.disk.named(self, { path, entry }, { type: 'create' })
  entry.createdUs = entry.accessedUs = entry.modifiedUs
  entry.permissions = mode & 0o777 & ~self.umask
  touchParent(self, path)
  return entry
}

/** A recursive call returns the first directory that it has created. */
export function mkdir(self: Process, given: Path, mode: number, isRecursive: boolean): string | undefined {
  const path = pathOf(self, given)
  if (isRecursive && find(self, path) instanceof Directory) return undefined
  const first = isRecursive && !find(self, dirname(path)) ? mkdir(self, dirname(path), mode, true) : path
  create(self, path, new Directory(), mode)
  if (!isRecursive) self.machine.files.shared.lock(self.machine.id, path)
  return isRecursive ? first : undefined
}

export function link(self: Process, from: Path, to: Path): void {
  const { files, id } = self.machine
  const [entry, path] = [files.get(pathOf(self, from)), pathOf(self, to)]
  if (!(entry instanceof File)) throw new FileError('EPERM')
  if (find(self, path) === undefined) for (const each of [pathOf(self, from), path]) checkName(self, each)
  changeNames(self, 'creation', [path], () => files.add(path, entry))
  StackTaker.active?.disk.named(self, { path, entry }, { type: 'create' })
  files.shared.lock(id, path)
  touchParent(self, path)
}

export function rename(self: Process, givenFrom: Path, givenTo: Path): void {
  const { files, id } = self.machine
  const [from, to] = [pathOf(self, givenFrom), pathOf(self, givenTo)]
  const entry = existing(self, from)
  for (const each of [from, to]) checkName(self, each)
  passStep(self, 'rename', from)
  changeNames(self, 'rename', [from, to], () => files.rename(from, to))
  StackTaker.active?.disk.named(self, { path: from, entry }, { type: 'rename', to })
  if (entry instanceof File) files.shared.write(id, to, 'replace')
  touchParent(self, from)
  if (dirname(to) !== dirname(from)) touchParent(self, to)
}

/** Without `kind`, it also removes a directory with all its entries. */
export function remove(self: Process, given: Path, kind?: 'file' | 'directory'): void {
  const { files, id } = self.machine
  const path = pathOf(self, given)
  if (kind === 'file' && existing(self, path) instanceof Directory) throw new FileError('EISDIR')
  if (kind === 'directory' && files.list(path).length > 0) throw new FileError('ENOTEMPTY')
  if (find(self, path)) checkName(self, path)
  passStep(self, 'remove', path)
  const entry = files.find(path)
  const effect = (): void => {
    changeNames(self, 'removal', [path], () => files.remove(path))
    StackTaker.active?.disk.named(self, { path, entry }, { type: 'remove' })
    files.shared.remove(id, path)
    touchParent(self, path)
  }
  if (entry) atFailpoint(self, 'remove', path, effect)
  else effect()
}

export function touched<Touched extends Entry>(self: Process, entry: Touched): Touched {
  entry.modifiedUs = entry.changedUs = self.machine.clock.wallUs()
  return entry
}

/** A call in a missing folder fails for that reason. */
function checkName(self: Process, path: string, isNewFolder = false): void {
  if (find(self, dirname(path))) self.machine.checkChange?.({ path, isOfName: true }, isNewFolder)
}

function touchParent(self: Process, path: string): void {
  touched(self, self.machine.files.get(dirname(path)))
}

function existing({ machine: { files } }: Process, path: string): Entry {
  try {
    return files.get(path)
  } catch (error) {
    files.shared.miss(path)
    throw error
  }
}
