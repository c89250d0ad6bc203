/** README, "Find a bug in your own store": from `init` to `fixed`. */
import { expect, test } from 'vitest'
import { simulatingMajors } from '../../../scripts/node-versions.ts'
import { describeStore, fixStore, servedPage, shrink, verified } from './fixtures/readme-store.ts'
import { Terminal } from './fixtures/terminal.ts'

const finding = 'my-store/illegal/stale-read-from-deposed-leader'
/** A rate of 3 in 5 needs 42 passes. The rest is for 30 nearby plans, the stored runs and the old code. */
const mostTries = 100

test.concurrent.for(simulatingMajors)(
  'on Node.js %i, the bug is found, shrunk, repeated and fixed',
  async (major, context) => {
    const user = await Terminal.inNewProject(context, major)
    const loop = await describeStore(user)
    // The journey of the workflow runs `nightly`.
    const names = loop.commands().map(({ command }) => command.split(' ')[2])
    expect(names).toEqual(['check-system', 'simulate', 'serve', 'shrink', 'replay', 'verify', 'nightly'])
    const reproducer = () => JSON.parse(user.read('results/runs/findings.json')).findings[0].example

    expect(await user.type(loop.command('check-system'))).toContain('✔ it can be simulated, and a run repeats exactly')
    expect(await user.type(loop.command('simulate'), 1)).toMatch(new RegExp(`^new +${finding} `, 'm'))
    expect(await servedPage(user, loop.command('serve'))).toContain('Stale read')
    const found = reproducer()
    await shrink(user, loop.command('shrink'))
    expect(reproducer().size.faults).toBeLessThan(found.size.faults)
    expect(reproducer().size.operations).toBeLessThan(found.size.operations)
    expect(await user.type(loop.command('replay'), 1)).toMatch(/^identical: .*\nillegal: Stale read/m)
    await fixStore(user)
    expect(await verified(user, loop.command('verify'), mostTries)).toContain(`\nfixed: ${finding}\n`)
  },
)
