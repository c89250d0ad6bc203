/** @module-tag slow */
import { lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { caseCount } from '../../../scripts/case-count.ts'
import { definedNodes } from '../../definitions/nodes.ts'
import { startOf } from '../../definitions/project/node-start.ts'
import { projectWith } from '../../definitions/project/project.fixture.ts'
import { definedIn } from '../../definitions/project/project-files.ts'
import { writeRuleOf } from '../../definitions/project/writes/writable-paths.ts'
import { whyNoNamespaces } from '../namespaces.fixture.ts'
import { startProcess } from '../processes/children.ts'
import { availableEnforcement, Confinement, type Enforcement } from './confinement.ts'
import { operations, type Step } from './fixtures/random-writer.ts'
import type { WriteRule } from './write-rule.ts'

/** A project with the user's folder `mine`, and the directory of a node. */
function nodeIn(parent: string) {
  const project = projectWith({ 'mine/journal': 'mine', 'nodes/n1/own': '' }, parent)
  const definition = { ports: {}, start: () => ['store'], [definedIn]: project }
  const directory = join(project, 'nodes')
  const [node = expect.fail()] = definedNodes({ definition, directory, ports: { n1: {} }, shared: {}, options: {} })
  return { project, directory: node.dir, rule: writeRuleOf({ definition }, node, startOf(definition, node)) }
}

interface Place {
  readonly directory: string
  readonly rule: WriteRule
  /** Gets each line. Its result is sent to the command. */
  respond?(line: string): string
}

/** Without an enforcement, the command is not confined. */
async function run(enforcement: Enforcement | undefined, command: string[], { directory, respond, rule }: Place) {
  const confinement = enforcement && new Confinement(enforcement, { onSeen() {}, onError: expect.unreachable })
  const given = { words: command, env: { NODE_DEBUG: 'of-the-node', LC_ALL: 'C' } }
  const { words, ...options } = confinement?.command(given, { node: 'n1', rule }) ?? given
  const lines: string[] = []
  await new Promise((onExit) => {
    const onLine = (line: string): void => {
      lines.push(line)
      if (respond) child.write(respond(line))
    }
    const child = startProcess(words, { ...options, directory, log: '/dev/null', onLine, onExit })
  })
  confinement?.close()
  return { lines, seen: confinement?.seen() ?? [] }
}

/** Each change of an entry's attributes or links also changes its `ctime`. */
function stateOf(path: string): unknown {
  const stats = lstatSync(path, { bigint: true })
  const content = stats.isDirectory()
    ? readdirSync(path).map((name) => [name, stateOf(join(path, name))])
    : stats.isFile()
      ? readFileSync(path, 'utf8')
      : readlinkSync(path)
  return [stats.ino, stats.mode, stats.nlink, stats.mtimeNs, stats.ctimeNs, content]
}

const name = fc.array(fc.constantFrom('a', 'b', 'ü c'), { minLength: 1, maxLength: 3 }).map((each) => each.join('/'))
const tree = fc.array(fc.tuple(name, fc.constantFrom('file', 'file', 'folder', 'link'), name), { minLength: 4 })

function plant(folder: string, entries: readonly (readonly [path: string, kind: string, target: string])[]): void {
  for (const [each, kind, target] of entries) {
    const path = join(folder, each)
    try {
      mkdirSync(kind === 'folder' ? path : dirname(path), { recursive: true })
      if (kind === 'file') writeFileSync(path, each)
      if (kind === 'link') symlinkSync(target, path)
    } catch {
      // An earlier entry is in the way.
    }
  }
}

function stepsIn(...folders: string[]): fc.Arbitrary<Step[]> {
  const path = fc.tuple(fc.constantFrom(...folders), name).map((parts) => parts.join('/'))
  const operation = fc.constantFrom(...(Object.keys(operations) as Step[0][]))
  return fc.array(fc.tuple(operation, path, path), { minLength: 200, maxLength: 300 })
}

const writer = (steps: readonly Step[]): string[] => [
  process.execPath,
  join(import.meta.dirname, 'fixtures/random-writer.ts'),
  JSON.stringify(steps),
]

const best = availableEnforcement()

describe.for([
  ['Landlock', 'Landlock', 'enforcement' in best && best.enforcement === 'Landlock'],
  ['mounts', 'namespaces', whyNoNamespaces() === undefined],
] as const)('with %s (needs %s)', ([enforcement, , isAvailable]) => {
  const available = test.skipIf(!isAvailable)

  available.for(['/var/tmp', '/tmp'])("random operations leave the user's tree in %s unchanged", async (parent) => {
    const steps = stepsIn('.', '../../mine', 'to-mine')
    await fc.assert(
      fc.asyncProperty(tree, tree, steps, async (mine, own, steps) => {
        const node = nodeIn(parent)
        const folder = join(node.project, 'mine')
        plant(folder, mine)
        plant(node.directory, own)
        symlinkSync(folder, join(node.directory, 'to-mine'))
        const before = stateOf(folder)
        const { lines, seen } = await run(enforcement, writer(steps), node)
        expect(stateOf(folder)).toEqual(before)
        expect([lines.length, lines.includes('ok'), seen.length > 0]).toEqual([steps.length, true, true])
      }),
      { numRuns: caseCount(16), endOnFailure: true },
    )
  })

  available("random operations in a node's directory have their usual results, and are not reported", async () => {
    await fc.assert(
      fc.asyncProperty(tree, stepsIn('.', '../n1'), async (own, drawn) => {
        // A link that is moved may lead out of the directory.
        const steps = drawn.filter(([operation, path]) => operation !== 'symlink' || !path.startsWith('..'))
        const [free, confined] = [nodeIn('/var/tmp'), nodeIn('/var/tmp')]
        for (const { directory } of [free, confined]) plant(directory, own)
        expect(await run(enforcement, writer(steps), confined)).toEqual(await run(undefined, writer(steps), free))
      }),
      { numRuns: caseCount(8), endOnFailure: true },
    )
  })

  available('a refused write is reported although it is ignored, and a call that changes nothing is not', async () => {
    const node = nodeIn('/var/tmp')
    const harmless = 'cat journal && mkdir -p ../mine && rm -f absent && echo >/dev/null && echo && mkdir __pycache__'
    const script = `cd ../../mine; ${harmless}; echo >>journal; mkdir new; chmod 600 journal; true`
    const { lines, seen } = await run(enforcement, ['sh', '-c', script], node)
    const mine = join(node.project, 'mine')
    expect([lines, readdirSync(mine)]).toEqual([['mine'], ['journal']])
    expect(seen).toEqual([
      { type: 'refused', node: 'n1', path: join(mine, 'journal'), folder: mine },
      { type: 'refused', node: 'n1', path: join(mine, 'new'), folder: join(mine, 'new') },
    ])
  })

  available('a process that hides its memory changes no file of the user, and is reported', async () => {
    const node = nodeIn('/tmp')
    const code = `import { call } from '${join(import.meta.dirname, 'libc.ts')}'
      const setDumpable = 4
      call('prctl', setDumpable, 0)
      call('unlink', '../../mine/journal')`
    const { seen } = await run(
      enforcement,
      [process.execPath, '--experimental-ffi', '--input-type=module', '-e', code],
      node,
    )
    expect(readdirSync(join(node.project, 'mine'))).toEqual(['journal'])
    // Root and the owner of a user namespace can still read the memory.
    expect(seen[0]?.type).toBeOneOf(['unseen', 'refused'])
  })

  available('the kernel refuses a write that the watcher lets pass', async () => {
    const { directory, project, rule } = nodeIn('/var/tmp')
    // The launcher cannot open a folder that is created later.
    const late = join(project, 'late')
    const { lines, seen } = await run(enforcement, ['sh', '-c', `echo; read -r _; touch ${late}/a 2>&1`], {
      directory,
      rule: { ...rule, named: [late], roots: [...rule.roots, late] },
      respond: () => String(mkdirSync(late, { recursive: true })),
    })
    expect([seen, readdirSync(late)]).toEqual([[], []])
    expect(lines[1]).toContain(enforcement === 'Landlock' ? 'Permission denied' : 'Read-only file system')
  })

  available('the command has the variables, signals and user of one that is not confined', async () => {
    const node = nodeIn('/var/tmp')
    const command = ['sh', '-c', 'env | sort; grep -E "^Sig(Blk|Ign)" /proc/self/status; id -u; ls /proc/self/fd/4']
    expect(await run(enforcement, command, node)).toEqual(await run(undefined, command, node))
  })
})
