import { join } from 'node:path'
import { Worker } from 'node:worker_threads'
import { expect, test } from 'vitest'
import { projectWith } from '../project.fixture.ts'
import { isFile } from './list-files.ts'

test('a file may vanish while `isFile` looks at it, as those below /proc do', async () => {
  const path = join(projectWith({}), 'file')
  const program = `const fs = require('node:fs'), path = require('node:worker_threads').workerData
for (;;) { fs.writeFileSync(path, ''); fs.unlinkSync(path) }`
  await using _writer = new Worker(program, { eval: true, execArgv: [], workerData: path })
  const seeChanges = () => {
    for (let changes = 0; changes < 50;) if (isFile(path) === (changes % 2 === 0)) changes++
  }
  expect(seeChanges).not.toThrow()
})
