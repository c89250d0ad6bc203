/** Reads the known issues that users keep in their repository. Each line has a finding and its issue. */
import { existsSync } from 'node:fs'
import { yaml } from '../../cluster/base/lazy-packages.ts'
import { readText } from '../../cluster/base/read-text.ts'
import { UsageError } from '../../cluster/base/usage.ts'
import { parseYaml } from '../../cluster/base/yaml-text.ts'
import { reasonOf } from '../store/disk.ts'
import { isFailure } from '../store/outcome.ts'
import { causeOf } from './causes.ts'
import type { ListedIssues } from './known-issues.ts'
import type { FindingRow } from './rows.ts'
import { failureNamed } from './signatures.ts'

/** Campaigns look for this file in the current directory. */
export const issuesFile = 'faultline-known-issues.yaml'

/** Returns no issues if there is no file. Throws a `UsageError` for a mistake in it. */
export function readIssues(file = issuesFile): ListedIssues {
  try {
    return existsSync(file) ? issuesIn(readText(file)) : new Map()
  } catch (cause) {
    const expected = "one finding and its issue on each line, such as 'my-store/illegal/stale-read: 123'"
    const [reason = ''] = reasonOf(cause).split(':\n')
    throw new UsageError({ given: `${file}: ${reason}`, expected }, { cause })
  }
}

/** The lines that exempt a finding as its last campaign saw it, including the joined causes that need their own. */
export function linesExempting({ signature, joined = {} }: FindingRow, issue: string): string {
  const names = [signature, ...Object.keys(joined).filter((cause) => joined[cause] !== 0)]
  return names.map((name) => `${name}: ${/^\d+$/.test(issue) ? issue : JSON.stringify(issue)}`).join('\n')
}

/** Says which line would give a finding the issue of another failure in its runs. Empty without such an issue. */
export function relatedIssueText(row: FindingRow): string {
  const { relatedIssue } = row
  if (relatedIssue === undefined) return ''
  const { name, signature } = relatedIssue
  const [line] = linesExempting(row, name).split('\n')
  return `${name} covers ${signature}. If this is the same bug, add this line to ${issuesFile}: ${line}`
}

function issuesIn(text: string): ListedIssues {
  if (text.includes('\0')) throw new Error('it is not UTF-8; save it with that encoding')
  const { isMap, isScalar } = yaml()
  const { contents } = parseYaml(text)
  const issues = new Map<string, string>()
  if (contents === null || (isScalar(contents) && contents.value === null)) return issues
  if (!isMap(contents)) throw new Error('it is a list or plain text')
  for (const { key, value } of contents.items) {
    const name = String(key)
    if (!isFindingName(name)) throw new Error(`'${name}' is not the name of a finding, as a campaign prints it`)
    if (!isScalar(value)) throw new Error(`the issue of ${name} is not a number, a URL or a string`)
    const issue = value.value === null ? '' : (value.source ?? '').trim()
    if (issue === '') throw new Error(`${name} has no issue; write #123 without the #, which begins a comment`)
    // Such a value must not exempt the finding.
    if (/^(none|no|false)$/i.test(issue)) throw new Error(`${name} has the issue '${issue}'; remove its line instead`)
    issues.set(causeOf(name), issue)
  }
  return issues
}

function isFindingName(signature: string): boolean {
  const { system, outcome } = failureNamed({ signature })
  return /^[a-z0-9@/-]+$/.test(signature) && system !== '' && isFailure(outcome)
}
