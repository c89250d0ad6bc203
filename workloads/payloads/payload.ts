/** Payloads: the strings that stand for the numbers of the workload `register`, and the option that chooses them. */
import type { Options } from '../../cluster/base/settings.ts'
import { setting, UsageError } from '../../cluster/base/usage.ts'
import { type PayloadKind, payloadKinds } from '../../cluster/interfaces/payloads.ts'

/** A payload repeats one phrase, so the probe has tried every sequence of special characters that a run sends. */
const phrases: { readonly [kind in PayloadKind]?: string } = {
  unicode: 'é日本語ж😀ß',
  quotes: ` "z" 'z'\\n,z:z=z|z;`,
  newlines: '\nz\r\nz\t',
}

/** The kinds that the option `payloads` asks for. Throws a `UsageError` for an unknown one. */
export function askedKinds({ isOwn, options }: { readonly isOwn?: boolean; readonly options: Options }): PayloadKind[] {
  const { payloads = 'auto' } = options
  // A user's workload may have its own option of this name.
  if (isOwn || payloads === 'auto' || payloads === 'none') return []
  if (payloads === 'all') return [...payloadKinds]
  const names = String(payloads).split('+')
  if (names.every((name) => payloadKinds.some((kind) => kind === name)))
    return payloadKinds.filter((kind) => kind === 'letters' || names.includes(kind))
  throw new UsageError({
    given: `payloads=${payloads}`,
    expected: `auto, none, all, or some of ${payloadKinds.join('+')}`,
    type: setting('with', { name: 'payloads', value: 'all' }),
  })
}

/**
 * The payload begins with its number, by which reads and trails recognize it, as in `7003xpggkzpggkz`. It has at least one
 * phrase. A longer one stays within `bytes` even if it is escaped for JSON, and then for a URL.
 */
export function payloadOf(number: number, kind: PayloadKind, bytes: number): string {
  if (kind === 'empty') return ''
  const head = `${number}x`
  // A trail would take further digits for other values. With vowels, some numbers would spell a word that a definition
  // looks for in responses, as in `absent: { $body: /nil/ }`.
  const tag = String(number).replace(/\d/g, (digit) => 'ghjklmnpqr'.charAt(Number(digit)))
  const block = `${tag}${phrases[kind] ?? ''}z`
  const blockBytes = encodeURIComponent(JSON.stringify(block).slice(1, -1)).length
  return head + block.repeat(Math.max(1, Math.floor((bytes - head.length) / blockBytes)))
}

/** The number with which a payload begins, even if its rest is damaged or missing. */
export function numberIn(text: string): number | undefined {
  const [digits] = /^\d+(?=x|$)/.exec(text) ?? []
  return digits === undefined ? undefined : Number(digits)
}

/** Where a string that was read differs from the one that was written. */
export interface Difference {
  readonly atByte: number
  readonly written: Excerpt
  readonly read: Excerpt
}

interface Excerpt {
  /** The size of the whole string. */
  readonly bytes: number
  /** A few characters from the first difference on. */
  readonly text: string
}

const excerptLength = 12

export function differenceOf(strings: { readonly written: string; readonly read: string }): Difference {
  const [written, read] = [[...strings.written], [...strings.read]]
  let at = 0
  while (at < written.length && written[at] === read[at]) at++
  const bytesOf = (characters: readonly string[]): number => Buffer.byteLength(characters.join(''))
  const excerptOf = (all: readonly string[]): Excerpt => ({
    bytes: bytesOf(all),
    text: all.slice(at, at + excerptLength).join(''),
  })
  return { atByte: bytesOf(written.slice(0, at)), written: excerptOf(written), read: excerptOf(read) }
}
