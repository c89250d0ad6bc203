/** Runs the commands of docs/running-cluster.md with stand-ins for the programs that they call. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { commandFor } from '../../definitions/command-words.ts'
import { type ClusterCommands, clusterNodes, clusterTemplate } from './definition.ts'
import { runCommand } from './run-command.ts'

const page = readFileSync(join(import.meta.dirname, '../../../docs/running-cluster.md'), 'utf8')
let directory = ''

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'faultline-documented-'))
  for (const name of ['bin', 'state']) mkdirSync(join(directory, name))
  for (const name of ['docker', 'iptables', 'kubectl', 'ssh', 'sudo', 'systemctl']) {
    symlinkSync(join(import.meta.dirname, 'fixtures/stand-in.sh'), join(directory, 'bin', name))
  }
  for (const name of ['kill.yaml', 'cut.yaml']) {
    writeFileSync(join(directory, name), new RegExp(`\`${name}\`.*?\`\`\`yaml\n(.*?)\`\`\``, 's').exec(page)?.[1] ?? '')
  }
})
afterEach(() => rmSync(directory, { recursive: true, force: true }))

async function succeeds(section: string, name: keyof ClusterCommands): Promise<boolean> {
  const text = new RegExp(`## ${section}.*?\`\`\`yaml\n(nodes:.*?)\`\`\``, 's').exec(page)?.[1] ?? ''
  const definition = clusterTemplate(text, directory)!
  const [node, other] = clusterNodes(definition, {})
  const command = commandFor(definition[name]!, { ...node, other })
  return (await runCommand(['env', `PATH=${directory}/bin:/usr/bin:/bin`, ...command], directory)).isOk
}

const broken = (): string[] => readdirSync(join(directory, 'state'))

test.each([
  ['Docker Compose', 'kill', 'restart'],
  ['Docker Compose', 'pause', 'resume'],
  ['Docker Compose', 'cut', 'heal'],
  ['Kubernetes', 'kill', 'restart'],
  ['Kubernetes', 'cut', 'heal'],
  ['Machines with ssh', 'kill', 'restart'],
  ['Machines with ssh', 'pause', 'resume'],
  ['Machines with ssh', 'cut', 'heal'],
] as const)('%s: after %s, %s fails without the right, and else succeeds twice', async (section, begin, end) => {
  expect(await succeeds(section, begin)).toBe(true)
  writeFileSync(join(directory, 'denied'), '')
  expect([await succeeds(section, end), broken().length]).toEqual([false, 1])
  rmSync(join(directory, 'denied'))
  expect([await succeeds(section, end), broken()]).toEqual([true, []])
  expect(await succeeds(section, end)).toBe(true)
})

test.each(['Docker Compose', 'Machines with ssh'])('%s: a dead node needs no resume and no heal', async (section) => {
  await succeeds(section, 'kill')
  expect([await succeeds(section, 'resume'), await succeeds(section, 'heal')]).toEqual([true, true])
})

test('Kubernetes: the container is killed before its pod is deleted', async () => {
  await succeeds('Kubernetes', 'kill')
  expect(readFileSync(join(directory, 'signals'), 'utf8')).toBe('KILL\nTERM\n')
})
