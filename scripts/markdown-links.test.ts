import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { brokenLinks } from './markdown-links.ts'

test('each link in each Markdown file leads to a file and a heading that exist', () => {
  const root = join(import.meta.dirname, '..')
  const exclude = ['**/node_modules/**', '**/dist/**', '**/results/runs/**', '**/results/campaigns/**']
  const files = globSync('**/*.md', { cwd: root, exclude })
  expect(files).toEqual(expect.arrayContaining(['README.md', 'docs/definitions.md', 'checker/README.md']))
  expect(brokenLinks(root, files)).toEqual([])
})

test('missing files and headings are found, and code is ignored', () => {
  const root = mkdtempSync(join(tmpdir(), 'faultline-links-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  writeFileSync(join(root, 'b.md'), "# 1. Maelstrom's `log`\n## Same\n## Same\n```sh\n# comment\n[a](code.md)\n```\n")
  const good = ['b.md', 'b.md#1-maelstroms-log', 'b.md#same-1', '#top', 'https://example.com/#x']
  const bad = ['c.md', 'b.md#same-2', 'b.md#comment', '#bottom', '..']
  const links = [...good, ...bad].map((link) => `[\`a\`](${link})`)
  writeFileSync(join(root, 'a.md'), `# Top\n${links.join(' ')} \`[a](code.md)\`\n[a]: d.md\n`)
  expect(brokenLinks(root, ['a.md', 'b.md'])).toEqual([...bad, 'd.md'].map((link) => `a.md: ${link}`))
})
