import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import * as root from '../api/index.ts'
import * as worker from '../api/threads/worker.ts'
import * as visualize from '../api/visualize/index.ts'
import * as formats from '../formats/index.ts'
import * as models from '../models/index.ts'

/** The examples import the package by name. These are the source modules behind its names. */
const modules: Readonly<Record<string, object>> = {
  'fast-check': fc,
  'faultline/checker': { ...root, ...formats, ...models },
  'porcupine-ts': root,
  'porcupine-ts/formats': formats,
  'porcupine-ts/models': models,
  'porcupine-ts/visualize': visualize,
  'porcupine-ts/worker': worker,
}

/** The examples use `await`, so they run inside an async function. */
const AsyncFunction = Object.getPrototypeOf(async () => {}).constructor

test('the examples of the README and of the page on histories run and print what their comments say', async () => {
  const { stripTypeScriptTypes } = await import('node:module')
  const pages = ['../README.md', '../../docs/histories.md']
  const text = pages.map((page) => readFileSync(join(import.meta.dirname, page), 'utf8')).join('\n')
  const printed: unknown[] = []
  for (const [, example = ''] of text.matchAll(/```ts\n(.*?)```/gs)) {
    const body = stripTypeScriptTypes(example)
      .replace(/^import \* as (\w+) from ('[^']*')/gm, 'const $1 = modules[$2]')
      .replace(/^import \{([^}]*)\} from '([^']*)'/gm, (_, names, from) => {
        return `const {${String(names).replace(/type \w+/g, '')}} = modules['${from}']`
      })
    const tests = new Map<string, () => Promise<void>>()
    const runner = { test: (title: string, run: () => Promise<void>) => tests.set(title, run) }
    const log = (...line: readonly unknown[]) => printed.push(line.join(' '))
    await new AsyncFunction('modules', 'console', body)({ ...modules, 'node:test': runner }, { log })
    for (const [title, run] of tests) await run().then(() => log('passed:', title))
  }
  expect(printed).toEqual([
    'passed: the cache is linearizable',
    'the history is not linearizable',
    'illegal',
    'stale read: c1 got the acknowledgement of a write of 3 to the register at event 3. Afterwards c3 read the register=2 at event 5. Nothing wrote 2 again.',
    'valid',
    'illegal',
  ])
})

test.each(['../README.md', '../../docs/check.md', '../../docs/histories.md'])(
  'the records in %s need no mapping',
  (page) => {
    const examples = [...readFileSync(join(import.meta.dirname, page), 'utf8').matchAll(/```(?:csv|json)\n(.*?)```/gs)]
    expect(examples).not.toEqual([])
    for (const [, text = ''] of examples)
      expect(root.examine(formats.readHistory(text, undefined, { keepsAllFields: false })).verdict).toBe('valid')
  },
)

test('the page on histories shows the draft of its records', () => {
  const page = readFileSync(join(import.meta.dirname, '../../docs/histories.md'), 'utf8')
  const [, shown = ''] = /history\.jsonl: not checked: (.*?)\n```/s.exec(page) ?? []
  const records = Array.from(shown.matchAll(/^ {2}line \d+: (.*)/gm), ([, record]) => record)
  expect(() => formats.readHistory(records.join('\n'))).toThrow(shown.replaceAll('\n  ', '\n'))
})
