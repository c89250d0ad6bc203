/** `faultline issue FINDING`: prints a finding as the text of an issue. */
import { isDeepStrictEqual } from 'node:util'
import { Command } from 'commander'
import { masked, storedOptions } from '../../cluster/secrets.ts'
import type { SystemKind } from '../../cluster/system-kind.ts'
import { UsageError } from '../../cluster/usage.ts'
import { findingNamed } from '../../results/findings/causes.ts'
import { workloadsOf } from '../../results/findings/findings.ts'
import { readFindings, storeIssue } from '../../results/findings/store.ts'
import { defaultRoot, readRun, resolveRun } from '../../results/store/store.ts'
import { issueText } from '../../results/summaries/issue.ts'
import { systemNamed } from '../plan/parts.ts'
import { safeJson } from './safe-output.ts'

export function issueCommand(): Command {
  return new Command('issue')
    .description('print a finding of a campaign as the text of an issue, in Markdown')
    .argument('<finding>', 'a finding as campaigns print it, such as raft-kv/illegal/stale-read')
    .option(
      '--known <issue>',
      'do not print it, but remember the number or address of its issue: campaigns no longer fail because of this finding; none undoes that',
    )
    .option('--root <dir>', 'where the directories of runs are', defaultRoot)
    .action((given: string, { root, known }: { root: string; known?: string }) => {
      const findings = readFindings(root)
      const finding = findingNamed(findings, given)
      if (finding?.example.run === undefined) {
        const names = findings.flatMap(({ signature, example }) => (example.run === undefined ? [] : [signature]))
        throw new UsageError({
          given: `the finding ${JSON.stringify(given)}`,
          expected: names.length === 0 ? 'a campaign that found something' : `one of ${names.join(', ')}`,
          type: names.length === 0 ? 'npx faultline campaign' : `npx faultline issue ${names[0]}`,
        })
      }
      if (known !== undefined) {
        const name = known.trim() === 'none' ? undefined : known.trim()
        if (name === '')
          throw new UsageError({ given: "--known ''", expected: 'an issue, or none', type: '--known 123' })
        storeIssue(root, given, name)
        const workloads = workloadsOf(finding.sightings).join(', ')
        return console.log(
          name === undefined
            ? `${given} is open again: the next campaign that sees it fails`
            : `${given} is known as ${name}. Campaigns fail because of it only if it comes back after it was gone, in other workloads than ${workloads}, with another known bug, or for another cause`,
        )
      }
      const run = readRun(resolveRun(root, finding.example.run))
      const { name, options } = run.plan.system
      const text = issueText(finding, run, optionsOf(name))
      // Runs of version 0.1.0 have stored their passwords.
      const hasPasswords = !isDeepStrictEqual(storedOptions(options), options)
      process.stdout.write(safeJson(hasPasswords ? masked(text) : text))
    })
}

/** None if the definition is on another machine. */
function optionsOf(system: string): SystemKind['options'] {
  try {
    return systemNamed(system).options
  } catch (error) {
    if (error instanceof UsageError) return {}
    throw error
  }
}
