/**
 * Builds the program of the report page into one file: `npm run build:page`. This also runs when the first report is
 * written, and before `npm pack`. If Vite is not installed, as in production, it only prints a message.
 */
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { builtProgram } from '../results/html/run/program.ts'

// Under a test runner, Vite would make a development build, which contains the paths of the sources.
process.env.NODE_ENV = 'production'

try {
  const { build } = await import('vite')
  const [result] = [
    await build({
      // The default is the current directory, which may be the user's project with its own package.json and PostCSS.
      root: join(import.meta.dirname, '..'),
      configFile: false,
      logLevel: 'warn',
      oxc: { jsx: { runtime: 'automatic', importSource: 'preact', development: false } },
      build: {
        write: false,
        target: 'es2023',
        minify: true,
        lib: {
          entry: join(import.meta.dirname, '..', 'results', 'html', 'browser', 'main.tsx'),
          formats: ['iife'],
          name: 'page',
        },
      },
    }),
  ].flat()
  if (result === undefined || !('output' in result)) throw new Error('Vite did not return a build result')
  const [script, ...others] = result.output
  const styles = others.flatMap((each) => (each.type === 'asset' ? [String(each.source)] : []))
  const program = `<style>${styles.join('')}</style>\n<script>${script.code.trim()}</script>\n`
  mkdirSync(dirname(builtProgram), { recursive: true })
  // Replaces the old file atomically, because another process may be reading it.
  const fresh = `${builtProgram}.${process.pid}`
  writeFileSync(fresh, program)
  renameSync(fresh, builtProgram)
  console.log(`${builtProgram}: ${(Buffer.byteLength(program) / 1024).toFixed(0)} KB`)
} catch (error) {
  if (!(error instanceof Error && 'code' in error && error.code === 'ERR_MODULE_NOT_FOUND')) throw error
  console.log(`the program of the report page was not built (${error.message.split('\n')[0]}): reports will be static`)
}
