/** `npm run example`: installs the packed package into a copy of `examples/`, checks its types, and runs its tests and a simulation. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { $ } from 'zx'

const root = join(import.meta.dirname, '..')
const project = mkdtempSync(join(tmpdir(), 'faultline-example-'))
try {
  const isSource = (path: string): boolean => !['node_modules', 'results'].includes(basename(path))
  cpSync(join(root, 'examples'), project, { recursive: true, filter: isSource })
  // `npm ci` has left the versions of the lock file in the cache of npm, so the installation needs no network.
  cpSync(join(root, 'package-lock.json'), join(project, 'package-lock.json'))
  const packOptions = ['--silent', '--pack-destination', project, ...process.argv.slice(2)]
  const tarball = (await $({ cwd: root })`npm pack ${packOptions}`).lines().at(-1)
  const sh = $({ cwd: project, stdio: 'inherit' })
  await sh`npm install --prefer-offline --no-audit --no-fund --save-dev ./${tarball}`
  await sh`npm run types`
  await sh`npm test`
  await sh`npm test -- --pool threads`
  await sh`npx --no faultline simulate --system ./warehouse.ts --runs 1 --first-seed v2-1 --time 5 --faults kill`
} finally {
  rmSync(project, { recursive: true, force: true })
}
