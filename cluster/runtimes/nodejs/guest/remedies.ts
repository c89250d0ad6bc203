/** The smallest change that lets a refused program be simulated. */
import { frames } from './own-code.ts'

export const sqliteRemedy =
  'install node-sqlite3-wasm, and load docs/example/sqlite.cjs as your SQLite (docs/node-simulation.md#sqlite)'

export function launcherRemedy(launcher: string): string {
  return `run \`npm install --save-dev ${launcher === 'ts-node' ? 'ts-node typescript' : launcher}\` in the project of your store`
}

/** For the code that is starting a thread now. */
export function threadRemedy(): string | undefined {
  return frames().some((frame) => frame.includes('/node_modules/thread-stream/'))
    ? "give pino no transport: `pino()`, or `pino(require('pino-pretty')({ sync: true }))` for readable lines"
    : undefined
}

/** For the code that is loading this addon now. */
export function addonRemedy(path: string): string | undefined {
  const isOf = (pattern: RegExp): boolean => [path, ...frames()].some((file) => pattern.test(file))
  if (isOf(/(better|node)_sqlite3|\/(better-)?sqlite3\//)) return sqliteRemedy
  if (isOf(/\/node_modules\/(classic-level|level(down)?)\//))
    return 'install memory-level, and load docs/example/level.cjs as your LevelDB (docs/node-simulation.md#leveldb)'
  return undefined
}
