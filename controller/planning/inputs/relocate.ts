/** Finds the definition and the workload of a stored plan after its project has moved, as for a run from CI. */
import { existsSync, realpathSync } from 'node:fs'
import { dirname, isAbsolute, resolve } from 'node:path'
import { UsageError } from '../../../cluster/base/usage.ts'
import { warn } from '../../../cluster/base/warnings.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import type { FindingName } from '../../../results/findings/finding.ts'
import { labelOf } from '../../../results/findings/signatures.ts'
import { commandOn } from '../../../results/format/shell.ts'
import { definitionElsewhere, withLabel } from './labels.ts'

/**
 * Replaces each absolute path that no longer exists by its longest end that exists in the current directory. If both exist,
 * as in a second checkout, the stored path stays. The user is told in both cases. `root` knows the definition of a
 * path that was typed in another directory.
 */
export function relocated<Stored extends { readonly plan: Plan; readonly dir?: string }>(
  stored: Stored,
  root = stored.dir && dirname(stored.dir),
): Stored {
  const plan = withPaths(stored.plan, (path) => {
    if (!isAbsolute(path) || (path.startsWith(`${process.cwd()}/`) && existsSync(path))) return path
    const names = path.split('/').slice(1)
    const found = names.map((_name, at) => `./${names.slice(at).join('/')}`).find((end) => existsSync(end))
    const isGone = !existsSync(path)
    if (found === undefined || (!isGone && realpathSync(found) === realpathSync(path))) return path
    const text = isGone
      ? `${path} does not exist here, so ${found} is used instead`
      : `this tests ${path}, as the run did, and not ${found}`
    warn(text)
    return isGone ? found : path
  })
  return { ...stored, plan: root === undefined ? plan : withOwnDefinition(plan, root) }
}

/** Throws a `UsageError` that says how to keep or close a finding whose definition `relocated` has not found. */
export function requireDefinition(
  { inline, system: { name } }: Plan,
  finding: FindingName | undefined,
  root: string,
): void {
  if (finding === undefined || inline?.includes('system') || !isDefinitionFile(name) || existsSync(name)) return
  throw new UsageError({
    given: `the finding ${finding.signature}, but there is no file ${resolve(name)}`,
    expected:
      'its definition. If you have only moved or renamed it, one run with the new --system takes its findings along. Otherwise put the file, or a link to it, back at this path',
    type: `${commandOn('issue', finding.signature, root)} --delete, if the store is gone`,
  })
}

function withOwnDefinition(plan: Plan, root: string): Plan {
  const { name } = plan.system
  const own = definitionElsewhere(root, plan)
  if (own === undefined) return plan
  if (!own.isCertain) {
    warn(`this tests ${name}, but the run and its findings belong to ${own.path}`)
    return plan
  }
  warn(`the definition ${name} of the run is now ${own.path}`)
  return withLabel({ ...plan, system: { ...plan.system, name: own.path } }, labelOf(plan))
}

/** Changes the names of those parts of a plan that are files. */
export function withPaths(plan: Plan, change: (path: string) => string): Plan {
  const changed = <Part extends { name: string }>(part: Part): Part =>
    isDefinitionFile(part.name) ? { ...part, name: change(part.name) } : part
  return { ...plan, system: changed(plan.system), workload: changed(plan.workload) }
}
