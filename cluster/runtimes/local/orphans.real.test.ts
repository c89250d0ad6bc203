import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { execa } from 'execa'
import { expect, test } from 'vitest'
import { orphanGuard } from '../../machine/processes/children.ts'
import { childrenOf, isAlive } from './fixtures/processes.ts'

test('no child process outlives a killed controller, not even a paused one', async ({ skip }) => {
  skip(orphanGuard().length === 0, 'setpriv is not installed')
  const directory = mkdtempSync(join(tmpdir(), 'faultline-orphans-'))
  const controller = execa(process.execPath, [join(import.meta.dirname, 'fixtures', 'controller.ts'), directory], {
    reject: false,
  })
  let children: number[] = []
  try {
    await once(controller.stdout, 'data') // The controller has paused a node.
    children = childrenOf(controller.pid!)
    expect(children).toHaveLength(4) // Three nodes and the link proxies.
    controller.kill('SIGKILL')
    await expect.poll(() => children.filter(isAlive)).toEqual([])
  } finally {
    controller.kill('SIGKILL')
    for (const pid of children.filter(isAlive)) process.kill(pid, 'SIGKILL')
    rmSync(directory, { recursive: true })
  }
})
