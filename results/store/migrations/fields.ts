/** Converts the fields that several files have: commands with a seed, and fingerprints of code. */
import { relative, resolve } from 'node:path'
import { quote } from 'shlex'
import { seedPrefix } from '../../../nemesis/plan/plan.ts'

/** Whether a command has the seed of a planner that no longer exists. */
export function hasOtherSeed(command: string): boolean {
  const [, seed] = /^np[mx] .* --seed '?(\S+)/.exec(command) ?? []
  return seed !== undefined && !seed.startsWith(seedPrefix)
}

/**
 * Such a command gives way to one with the plan of the run in `dir`. Without a stored run it becomes a comment, which still
 * tells the settings.
 */
export function currentCommand(command: string, dir?: string): string {
  if (!hasOtherSeed(command)) return command
  if (dir === undefined) return `# only an earlier release of faultline takes this seed: ${command}`
  const file = resolve(dir, 'plan.json')
  const portable = relative('', file).startsWith('..') ? file : relative('', file)
  return `npx faultline ${/^(npx faultline|npm run .*?) simulate /.test(command) ? 'simulate' : 'run'} --plan ${quote(portable)}`
}

export function withCurrentRepeat<Run extends { readonly repeat?: string }>(run: Run, dir: string | undefined): Run {
  return run.repeat === undefined ? run : { ...run, repeat: currentCommand(run.repeat, dir) }
}

/**
 * Releases up to 0.7.0 hashed only a program and its imports. Those up to 0.9.0 also hashed the files that git ignores, and
 * wrote the mark `p`. So the same code had another fingerprint. A difference would pass for an edit, so that code becomes unknown.
 */
export function withoutOldFingerprints<Stored extends object>(stored: Stored): Stored {
  const isOld = ([field, value]: [string, unknown]): boolean =>
    ['codeFingerprint', 'failedCode', 'provedCode'].includes(field) && /^p?[\da-f]{4}(-|$)/.test(String(value))
  // All three fields are optional.
  return Object.fromEntries(Object.entries(stored).filter((entry) => !isOld(entry))) as Stored
}
