/** Finds the links of Markdown files that lead to no file or no heading. Links to other sites are not followed. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

/** `files` are relative to `root`. Returns each broken link as `FILE: TARGET`. A link must not leave `root`. */
export function brokenLinks(root: string, files: readonly string[]): string[] {
  return files.flatMap((file) =>
    linksOf(join(root, file))
      .filter((link) => !leadsSomewhere(root, file, link))
      .map((link) => `${file}: ${link}`),
  )
}

/** Whether a link in `file` leads to a file within `root`, and to its heading if it names one. */
export function leadsSomewhere(root: string, file: string, link: string): boolean {
  const [path = '', anchor] = link.split('#').map(decodeURIComponent)
  const target = path === '' ? join(root, file) : join(root, dirname(file), path)
  if (relative(root, target).startsWith('..') || !existsSync(target)) return false
  return anchor === undefined || !target.endsWith('.md') || anchorsOf(target).includes(anchor)
}

/** The targets of inline links, images and link definitions. */
function linksOf(page: string): string[] {
  const text = proseOf(page).replace(/`[^`\n]*`/g, '')
  return [...text.matchAll(/(?:\]\(|^\[[^\]]+\]: +)([^)\s]+)/gm)]
    .map(([, link = '']) => link)
    .filter((link) => !/^[a-z]+:/.test(link))
}

/** The anchors that GitHub gives the headings. A repeated heading gets a number. */
function anchorsOf(page: string): string[] {
  const names = [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .replace(/\]\([^)]*\)/g, '')
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  )
  return names.map((name, at) => {
    const earlier = names.slice(0, at).filter((other) => other === name).length
    return earlier === 0 ? name : `${name}-${earlier}`
  })
}

function proseOf(page: string): string {
  return readFileSync(page, 'utf8').replace(/^ *(`{3,}).*?^ *\1/gms, '')
}
