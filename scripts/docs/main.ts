/** `npm run docs`: writes the generated lists into the pages in `docs/`. */
import { writeFileSync } from 'node:fs'
import { generatedPages } from './pages.ts'

for (const { path, text } of await generatedPages()) writeFileSync(path, text)
