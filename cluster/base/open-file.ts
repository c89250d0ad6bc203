/** File descriptors for `using`. Node.js can dispose only of those of its asynchronous API. */
import { closeSync, openSync } from 'node:fs'

export interface OpenedFile extends Disposable {
  readonly fd: number
}

export function openedFile(path: string | Buffer, flags: string | number = 'r'): OpenedFile {
  const fd = openSync(path, flags)
  return { fd, [Symbol.dispose]: () => closeSync(fd) }
}
