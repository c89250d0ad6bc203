/**
 * Generates the lists of the manual from their definitions in the code. A page has each of its lists between the lines
 * `<!-- npm run docs: NAME -->` and `<!-- end -->`. All other text is written by hand.
 */
import assert from 'node:assert'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { hintDescriptions } from '../../cluster/messages/audit/hints.ts'
import { rules } from '../../cluster/messages/audit/rules/rules.ts'
import { violations } from '../../cluster/raft-kv/index.ts'
import { builtInFaults } from '../../nemesis/registry.ts'
import type { Workload } from '../../workloads/definition/workload.ts'
import { workloads } from '../../workloads/index.ts'
import { commandList, flagLists } from './commands.ts'
import { clusterFields, maelstromFields, systemFields } from './fields.ts'
import { code, plain, table } from './table.ts'

/** Returns each page as it should be. */
export async function generatedPages(): Promise<{ readonly path: string; readonly text: string }[]> {
  const pages = {
    'commands.md': { commands: commandList(), flags: await flagLists() },
    'fields.md': { system: systemFields(), cluster: clusterFields(), maelstrom: maelstromFields() },
    'faults.md': { faults: faultList() },
    'workloads.md': { workloads: workloadList() },
    'audit.md': { rules: ruleList(), mistakes: mistakeList(), hints: hintList(), invariants: invariantList() },
  }
  return Object.entries(pages).map(([page, lists]) => {
    const path = join(import.meta.dirname, '..', '..', 'docs', page)
    let text = readFileSync(path, 'utf8')
    for (const [name, list] of Object.entries(lists)) {
      const block = new RegExp(`(?<=<!-- npm run docs: ${name} -->\n).*?(?=<!-- end -->)`, 's')
      assert(block.test(text), `docs/${page} has no place for the list ${name}`)
      text = text.replace(block, () => `\n${list}\n\n`)
    }
    return { path, text }
  })
}

function faultList(): string {
  const rows = Object.values(builtInFaults).map(({ name, summary }) => [code(name), plain(summary ?? '')])
  return table(['fault', 'effect'], rows)
}

function workloadList(): string {
  const rows = Object.values<Workload>(workloads).map(({ name, operations, summary }) => [
    code(name),
    code(...Object.keys(operations)),
    plain(summary),
  ])
  return table(['workload', 'operations', 'summary'], rows)
}

function ruleList(): string {
  const rows = Object.entries(rules).map(([name, { invariant, shown }]) => [code(name), code(invariant), shown])
  return table(['rule', 'invariant', 'what the messages show'], rows)
}

function mistakeList(): string {
  const groups = Map.groupBy(Object.entries(rules), ([, { mistakes }]) => mistakes)
  const rows = Array.from(groups, ([mistakes, entries]) => [code(...entries.map(([name]) => name)), mistakes])
  return table(['rule', 'usual mistakes'], rows)
}

function hintList(): string {
  const rows = Object.entries(hintDescriptions).map(([name, hint]) => [code(name), hint.shown, hint.harmlessIf])
  return table(['hint', 'what the messages show', 'harmless if'], rows)
}

function invariantList(): string {
  const rows = Object.entries(violations).map(([name, violation]) => [code(name), violation])
  return table(['invariant', 'violation'], rows)
}
