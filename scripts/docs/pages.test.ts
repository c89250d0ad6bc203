import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { generatedPages } from './pages.ts'

test('each generated list in the manual is up to date', { tags: ['slow'] }, async () => {
  for (const { path, text } of await generatedPages()) {
    expect(readFileSync(path, 'utf8'), `${path} is stale: run \`npm run docs\``).toBe(text)
  }
})
