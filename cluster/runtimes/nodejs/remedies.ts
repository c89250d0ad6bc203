/** The smallest change that lets a refused program be simulated. */
import { remedyFor } from '../../base/platform.ts'
import { unknownHostIn } from '../../definitions/host-names.ts'

const ofPackages = [
  ...['tsx', 'ts-node typescript'].map((packages) => ({
    refusal: new RegExp(`needs ${packages.split(' ')[0]} in the node_modules`),
    remedy: `run \`npm install --save-dev ${packages}\` in the project of your store`,
  })),
  {
    refusal: /starts a thread at .*\/node_modules\/thread-stream\//,
    remedy: "give pino no transport: `pino()`, or `pino(require('pino-pretty')({ sync: true }))` for readable lines",
  },
  {
    refusal: /uses node:sqlite|loads the native addon .*(better_sqlite3|node_sqlite3|\/(better-)?sqlite3\/)/,
    remedy:
      'install node-sqlite3-wasm, and load docs/example/sqlite.cjs as your SQLite (docs/node-simulation.md#sqlite)',
  },
]

/** `why` is the reason of a refusal. Returns an instruction, or `undefined` if none is known. */
export function remedyForRefusal(why: string): string | undefined {
  return remedyFor(why) ?? unknownHostIn(why) ?? ofPackages.find(({ refusal }) => refusal.test(why))?.remedy
}
