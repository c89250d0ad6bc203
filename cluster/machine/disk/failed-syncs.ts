/**
 * The bytes of one file that failed syncs have left only in the page cache. Linux marks them as clean, so a later sync
 * succeeds without writing them (Rebello et al., 2020). `docs/disks.md` says why only the same process loses them.
 */

interface Range {
  readonly offset: number
  /** What the disk has there. */
  bytes: Uint8Array
  readonly process: unknown
  /** The process whose sync failed has synced the file again, and so considers the bytes durable. */
  isLost: boolean
}

export class FailedSyncs {
  /** The oldest comes first. */
  #ranges: Range[] = []

  /** `onDisk` is what the disk has from `offset` to the end of the file. */
  failed(process: unknown, offset: number, onDisk: Uint8Array): void {
    this.#ranges.push({ offset, bytes: onDisk, process, isLost: false })
  }

  synced(process: unknown): void {
    this.#ranges = this.#ranges.filter((range) => range.isLost || range.process === process)
    for (const range of this.#ranges) range.isLost = true
  }

  /** Bytes that are written again reach the disk like any others. */
  written(at: number, written: Uint8Array): void {
    for (const { bytes, offset } of this.#ranges) {
      const [from, to] = [Math.max(at, offset), Math.min(at + written.length, offset + bytes.length)]
      if (from < to) bytes.set(written.subarray(from - at, to - at), from - offset)
    }
  }

  truncated(size: number): void {
    for (const range of this.#ranges) range.bytes = range.bytes.subarray(0, Math.max(0, size - range.offset))
  }

  /** Puts what the disk has into the content of the file. Returns the places that have changed. */
  losePower(content: Uint8Array): { readonly offset: number; readonly askedBytes: number }[] {
    this.truncated(content.length)
    return this.#ranges.splice(0).flatMap(({ bytes, isLost, offset }) => {
      if (!isLost || bytes.every((byte, at) => byte === content[offset + at])) return []
      content.set(bytes, offset)
      return { offset, askedBytes: bytes.length }
    })
  }
}
