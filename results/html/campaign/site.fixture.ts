/** Follows the links of static pages, as a browser does over `file:`. */
import { readFileSync } from 'node:fs'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** The markup of each page that can be reached from `start`, by its path. Throws for a dead link. */
export function pagesFrom(start: string): Map<string, string> {
  const paths = new Set([start])
  const pages = new Map<string, string>()
  for (const path of paths) {
    const [main = ''] = /<main.*<\/main>/s.exec(readFileSync(path, 'utf8')) ?? []
    pages.set(path, main)
    for (const [, href = ''] of main.matchAll(/ href="([^"#]+)/g))
      paths.add(fileURLToPath(new URL(href, pathToFileURL(path))))
  }
  return pages
}
