/** The README's first commands, and those for the built-in store, in a clone. */
import { expect, test } from 'vitest'
import { type OutcomeName, outcomes } from '../../../results/store/outcome.ts'
import { ManualPage } from '../../../scripts/manual-page.ts'
import { version } from '../../run/environment.ts'
import { inClone } from './fixtures/clone.ts'
import { servedPage } from './fixtures/readme-store.ts'

test('the commands find the planted bug, repeat it, and pass the correct store', async (context) => {
  const user = await inClone(context)
  const readme = new ManualPage(user.read('README.md'))
  const [install, first, ...tests] = Array.from(readme.section('# faultline').commands(), ({ command }) => command)
  // `npm-test.real.test.ts` runs `npm test`.
  expect([install, ...tests]).toEqual(['npm ci', 'npm test'])
  const simulate = readme.command('simulate --bug')
  const campaign = simulate.replace('simulate', 'campaign')

  const lines = (await user.type('npx --foreground-scripts faultline --version 2>/dev/null')).split('\n')
  const printed = lines.filter((line) => line !== '' && !line.startsWith('> '))
  expect(printed, 'the first npx builds nothing').toEqual([version])
  // With two jobs, the machine would decide which of two runs fails first.
  expect(await user.type(`${first} --jobs 1`, 1)).toMatch(/^new +raft\/illegal\/stale-read-from-deposed-leader /m)
  // The first run of a campaign always finishes. Its timing decides whether it meets the bug, so `simulate` asserts that.
  const real = await user.start(`${campaign} --scenario sleeper --first-seed v6-1 --for 1s`).exited
  const summary = JSON.parse(user.read('results/runs/latest/summary.json'))
  expect(summary.faults.tookEffect, real.output).toBeGreaterThan(0)
  expect([summary.outcome, real.exitCode], real.output).toBeOneOf([
    ['illegal', 1],
    ['valid', 0],
  ])
  expect(user.read('results/runs/latest/report.html')).toContain('<script')

  // Only a simulated finding is certain to repeat.
  await user.type('rm -r results/runs results/campaigns')
  expect(await user.type(simulate, 1)).toMatch(/^new +raft-kv\/illegal\/stale-read-from-deposed-leader /m)
  expect(await servedPage(user, readme.command('serve'))).toContain('Stale read')
  expect(await user.type('npx faultline replay raft-kv/illegal/stale-read', 1)).toMatch(
    /^identical: .*\nillegal: Stale read/m,
  )

  // `.ci/run --all` draws a new seed, whose fault may have no effect.
  const { exitCode, output } = await user.start('npm start').exited
  const outcome: OutcomeName = JSON.parse(user.read('results/runs/latest/summary.json')).outcome
  expect(['valid', 'vacuous'], output).toContain(outcome)
  expect(exitCode).toBe(outcomes[outcome].exitCode)
  await user.type('npm start -- --seed 1')
})
