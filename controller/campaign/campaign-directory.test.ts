import { join } from 'node:path'
import { expect, test } from 'vitest'
import { UsageError } from '../../cluster/base/usage.ts'
import { campaignDirectory } from './campaign-directory.ts'

const root = join('results', 'runs')

test('the directory of a campaign is named after its name or the current time', () => {
  expect(campaignDirectory(root, 'night-1')).toBe(join('results', 'campaigns', 'night-1'))
  expect(campaignDirectory(root)).toMatch(/campaigns.\d{8}T\d{6}$/)
})

test.each([
  ['results/runs', 'results/campaigns'],
  ['runs', 'campaigns'],
  ['runs/', 'campaigns'],
  ['.', '../campaigns'],
  ['/far/away', '/far/campaigns'],
])('campaigns are stored next to the root of their runs: for %s in %s', (runs, campaigns) => {
  expect(campaignDirectory(runs, 'night-1')).toBe(join(campaigns, 'night-1'))
})

test.each(['', '.', '..', '.hidden', '-rf', 'a/b', '../x', 'a\\b', 'a b', 'a\n', 'a'.repeat(121)])(
  'the name %j is refused',
  (name) => {
    expect(() => campaignDirectory(root, name)).toThrow(UsageError)
  },
)
