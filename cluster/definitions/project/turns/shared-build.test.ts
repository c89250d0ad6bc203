import { expect, test } from 'vitest'
import { projectWith } from '../project.fixture.ts'
import { hasStamp, stampOf } from './shared-build.ts'

test.for([
  [{ TMUX_PANE: '%2' }, '', true],
  [{ TMUX_PANE: null, KITTY_WINDOW_ID: '7', SSH_TTY: '/dev/pts/9', SHLVL: '9', _: '/bin/time' }, '_ TMUX', true],
  [{ TMUX_PANE: '%2' }, 'process.env.TMUX_PANE', false],
  [{ TMUX_PANE: null }, 'echo $TMUX_PANE', false],
  [{ VITEST_WORKER_ID: 'other' }, 'process.env.VITEST_WORKER_ID', false],
  // A compiler can read a variable that the project never names.
  [{ NODE_ENV: 'other' }, '', false],
] as const)('with %j and the source `%s`, a build is shared: %s', ([changes, source, isShared]) => {
  const project = projectWith({ 'tools/config.js': source })
  const build = { project, recipe: 'tsc', env: { TMUX_PANE: '%1' }, stepFolders: [], standIn: '' }
  expect(hasStamp({ ...build, env: { ...build.env, ...changes } }, stampOf(build) ?? '')).toBe(isShared)
})
