/** docs/your-system.md: the README's steps with a store in Python, on real processes. */
import { existsSync } from 'node:fs'
import { expect, test } from 'vitest'
import { pathHeading, Terminal } from './fixtures/terminal.ts'

test('the definition works, the store is illegal, and its fix passes (needs python3)', {
  skip: !existsSync('/usr/bin/python3'),
}, async (context) => {
  const user = await Terminal.inNewProject(context)
  const page = user.page('docs/your-system.md')
  await user.type(page.command('faultline init'))
  expect(user.read('my-store.yaml')).toMatch(/^start: /m)
  await user.write('my-store.yaml', page.section('## Other languages').blocks('yaml').join(''))
  await user.type('cp node_modules/faultline/docs/example/store.py .')
  const ofReadme = user.page('README.md').section(pathHeading).command('faultline test')
  // The whole suite would take many minutes.
  const narrowed = `${ofReadme.replace('raft.yaml', 'my-store.yaml')} --faults partition --scenario single`

  const failed = await user.type(narrowed, 1)
  expect(failed).toMatch(/^Using real processes, because /m)
  expect(failed).toContain('✔ write through n1 took effect; n2, n3 refused it')
  expect(failed).toMatch(/^new +my-store\/illegal\/stale-read /m)
  expect(user.read('results/runs/latest/report.html')).toContain('Stale read')
  const passed = await user.type(`${narrowed} --set reads=primary`)
  expect(passed).toMatch(/^finding +my-store\/illegal\/stale-read passes now/m)
  expect(passed, 'the definition says that the primary is fixed').not.toContain('No failover')

  await user.type('npx faultline issue my-store/illegal/stale-read --delete')
  expect(await user.type('npx faultline findings')).toMatch(/^No finding is open/m)
  const killed = 'npx faultline run ./my-store.yaml --set reads=primary --faults kill:all --time 10'
  expect(await user.type(killed, 1)).toMatch(/^ILLEGAL/m)
})
