/** Runs the recipes of docs/example/ with stand-ins for the programs that they call. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { commandFor } from '../../definitions/command-words.ts'
import { runCommand } from '../../machine/processes/run-command.ts'
import { type ClusterCommands, clusterNodes, clusterTemplate } from './definition.ts'

const recipes = join(import.meta.dirname, '../../../docs/example')
let directory = ''

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'faultline-documented-'))
  for (const name of ['bin', 'state']) mkdirSync(join(directory, name))
  for (const name of ['docker', 'iptables', 'kubectl', 'ssh', 'sudo', 'systemctl']) {
    symlinkSync(join(import.meta.dirname, 'fixtures/stand-in.sh'), join(directory, 'bin', name))
  }
  for (const name of ['kill.yaml', 'cut.yaml']) {
    symlinkSync(join(recipes, 'kubernetes', name), join(directory, name))
  }
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

async function succeeds(recipe: string, name: keyof ClusterCommands): Promise<boolean> {
  const text = readFileSync(join(recipes, recipe, 'cluster.yaml'), 'utf8')
  const definition = clusterTemplate(text, directory)!
  const [node, other] = clusterNodes(definition, {})
  const command = commandFor(definition[name]!, { ...node, other })
  return (await runCommand(['env', `PATH=${directory}/bin:/usr/bin:/bin`, ...command], directory)).isOk
}

const broken = (): string[] => readdirSync(join(directory, 'state'))

test.each([
  ['docker', 'kill', 'restart'],
  ['docker', 'pause', 'resume'],
  ['docker', 'cut', 'heal'],
  ['kubernetes', 'kill', 'restart'],
  ['kubernetes', 'cut', 'heal'],
  ['ssh', 'kill', 'restart'],
  ['ssh', 'pause', 'resume'],
  ['ssh', 'cut', 'heal'],
] as const)('%s: after %s, %s fails without the right, and else succeeds twice', async (recipe, begin, end) => {
  expect(await succeeds(recipe, begin)).toBe(true)
  writeFileSync(join(directory, 'denied'), '')
  expect([await succeeds(recipe, end), broken().length]).toEqual([false, 1])
  rmSync(join(directory, 'denied'))
  expect([await succeeds(recipe, end), broken()]).toEqual([true, []])
  expect(await succeeds(recipe, end)).toBe(true)
})

test.each(['docker', 'ssh'])('%s: a dead node needs no resume and no heal', async (recipe) => {
  await succeeds(recipe, 'kill')
  expect([await succeeds(recipe, 'resume'), await succeeds(recipe, 'heal')]).toEqual([true, true])
})

test('Kubernetes: the container is killed before its pod is deleted', async () => {
  await succeeds('kubernetes', 'kill')
  expect(readFileSync(join(directory, 'signals'), 'utf8')).toBe('KILL\nTERM\n')
})
