/**
 * Recognises a definition among those of a directory of runs. Its content alone says nothing: two stores can have equal
 * definitions, and an edit makes no new store. A file is a known definition if, in this order:
 *
 * 1. It is given by the same path, even if a link in it, such as `current/`, now leads elsewhere.
 * 2. It has the same real path.
 * 3. It has the same path from the runs, so both were moved or copied together.
 * 4. It has the same path in another checkout of the same repository.
 * 5. The known file is nowhere else, and this one has its name, or its directory and its fields. The user is told, as it may
 *    be another store.
 */
import { createHash } from 'node:crypto'
import { existsSync, realpathSync } from 'node:fs'
import { basename, dirname, extname, join, relative, resolve } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { git } from '../../../cluster/base/git.ts'
import { linksIn, realFile, typedPath } from '../../../cluster/base/links.ts'
import { warn } from '../../../cluster/base/warnings.ts'
import { isDefinitionFile } from '../../../cluster/systems/load.ts'
import type { Plan } from '../../../nemesis/plan/plan.ts'
import { type LabelledDefinition, readDefinitions, storeDefinition } from '../../../results/findings/definitions.ts'
import { failureNamed, labelOf, qualifiedLabel, systemWord } from '../../../results/findings/signatures.ts'
import { readFindingsIfWhole } from '../../../results/findings/store.ts'
import { createRoot } from '../../../results/store/store.ts'
import { fieldsIn } from './own-files.ts'
import { systemNamed } from './parts.ts'

/**
 * Returns the label of a system, and stores where its definition is now. A label in the names of `listed` findings, the
 * known issues, outlasts the loss of all results. Throws a `StoreError`.
 */
export function claimLabel(root: string, system: string, listed: readonly string[] = []): string {
  if (!isDefinitionFile(system)) {
    const isTaken = readDefinitions(root).some(({ label }) => label === systemWord(system))
    return isTaken ? qualifiedLabel(system, 'built-in') : systemWord(system)
  }
  createRoot(root)
  const [path, typed] = [realFile(system), typedPath(system)]
  const location = { path, fromRoot: relative(realpathSync(root), path), git: checkoutOf(path) }
  return storeDefinition(root, () => {
    const known = knownDefinitions(root)
    const same = sameAs(system, known, root)
    const own = same ?? movedTo(path, known, root) ?? renamedTo(system, known, { root, listed })
    if (own && !same && readFindingsIfWhole(root).some((each) => failureNamed(each).system === own.label))
      warn(`${own.path} no longer exists, so ${system} continues its findings. Another store needs its own --root`)
    const label = own?.label ?? freeLabel(system, known, { root, listed })
    // A plan that was relocated earlier has the old absolute path.
    const spellings = [...new Set([...(own?.spellings ?? []), ...(own && !same ? [own.path] : []), system])]
    const kept = (same?.links ?? []).filter((link) => link.path !== typed && existsSync(link.path))
    return { label, spellings, ...location, links: [...linksIn([typed], root), ...kept] }
  }).label
}

/** A plan has a label only if its system's name does not give it. */
export function withLabel({ label: _label, ...plan }: Plan, label: string): Plan {
  return label === labelOf(plan) ? plan : { ...plan, label }
}

/** The definition of a stored plan, if its path now leads to no file or to another one. `isCertain`: that is no copy. */
export function definitionElsewhere(root: string, plan: Plan): { path: string; isCertain: boolean } | undefined {
  const { name } = plan.system
  const known = isDefinitionFile(name) ? readDefinitions(root) : []
  const own = known.find(({ label, spellings }) => label === labelOf(plan) && spellings.includes(name))
  if (own === undefined || (existsSync(name) && isGivenAs(name, own, root))) return undefined
  const here = existsSync(name) ? sameAs(name, known, root) : undefined
  const path = here === own ? undefined : [...linksOf(own, root), ...placesOf(own, root)].find(existsSync)
  return path === undefined ? undefined : { path, isCertain: here !== undefined || !existsSync(name) }
}

/** Whether a plan has the label of another definition. Runs of that one must not retest it. */
export function hasForeignLabel(root: string, plan: Plan): boolean {
  const { name } = plan.system
  const owner = readDefinitions(root).find(({ label }) => label === labelOf(plan))
  if (owner === undefined || owner.spellings.includes(name)) return false
  return !isDefinitionFile(name) || (existsSync(name) && sameAs(name, [owner], root) === undefined)
}

/** Without an entry, a finding's plan has the typed path. It starts in the current directory, or in the one above `results/runs`. */
function knownDefinitions(root: string): LabelledDefinition[] {
  const stored = readDefinitions(root)
  const ofFindings = readFindingsIfWhole(root).flatMap(({ signature, example: { plan } }) => {
    const [label, name = ''] = [failureNamed({ signature }).system, plan?.system.name]
    if (!isDefinitionFile(name) || stored.some((each) => each.label === label)) return []
    const path = realFile([resolve(root, '../..', name), name].find(existsSync) ?? name)
    return { label, spellings: [name], path, fromRoot: relative(realpathSync(root), path) }
  })
  return [...stored, ...ofFindings]
}

function sameAs(given: string, known: readonly LabelledDefinition[], root: string): LabelledDefinition | undefined {
  const path = realFile(given)
  return (
    known.find((each) => isGivenAs(given, each, root)) ??
    known.find((each) => linksOf(each, root).map(realFile).includes(path)) ??
    known.find((each) => realFile(each.path) === path) ??
    known.find((each) => placesOf(each, root).includes(path)) ??
    known.find((each) => isInOtherCheckout(path, each))
  )
}

function isGivenAs(given: string, known: LabelledDefinition, root: string): boolean {
  const paths = known.links?.length ? linksOf(known, root) : [known.path]
  return paths.includes(typedPath(given))
}

function isInOtherCheckout(path: string, { git: before }: LabelledDefinition): boolean {
  if (before === undefined || !path.endsWith(`/${before.path}`)) return false
  const now = checkoutOf(path)
  // A shallow clone lacks the commit.
  return (
    now?.path === before.path && ((now.remote !== '' && now.remote === before.remote) || gitHas(path, before.commit))
  )
}

/** The definition that has left its place, and whose old path has most in common with this one. */
function movedTo(path: string, known: readonly LabelledDefinition[], root: string): LabelledDefinition | undefined {
  const missing = known.filter((each) => {
    if (systemWord(each.path) !== systemWord(path) || !isMissing(each, root)) return false
    const wasBesideIt = each.git !== undefined && gitHas(path, `${each.git.commit}:./${basename(path)}`)
    return !wasBesideIt && (afterMoveOfProject(each, path) ?? path) === path
  })
  const sharedWith = (each: LabelledDefinition): number =>
    endsOf(each.path).filter((end) => path.endsWith(`/${end}`)).length
  return missing.sort((a, b) => sharedWith(b) - sharedWith(a))[0]
}

/** The definition that has left this directory, and had these fields. A known issue under the new name keeps that name. */
function renamedTo(
  system: string,
  known: readonly LabelledDefinition[],
  { root, listed }: { root: string; listed: readonly string[] },
): LabelledDefinition | undefined {
  if (listed.some((signature) => failureNamed({ signature }).system === systemWord(system))) return undefined
  const wasHere = (each: LabelledDefinition): boolean =>
    isMissing(each, root) &&
    placesOf(each, root)
      .map(dirname)
      .includes(dirname(realFile(system)))
  const hadFields = ({ label }: LabelledDefinition): boolean =>
    readFindingsIfWhole(root)
      .filter((finding) => failureNamed(finding).system === label)
      .some(({ definition }) => definition && isDeepStrictEqual(fieldsIn(definition), systemNamed(system).fieldHashes))
  return known.filter(wasHere).find(hadFields)
}

function isMissing(known: LabelledDefinition, root: string): boolean {
  return ![...linksOf(known, root), ...placesOf(known, root)].some(existsSync)
}

/** Looks for the longest end of the old path in the directories above `near`. `/old/a/kv.yaml` is then `/new/a/kv.yaml`. */
function afterMoveOfProject({ path, spellings }: LabelledDefinition, near: string): string | undefined {
  const parents = endsOf(near).map((end) => near.slice(0, -end.length))
  const found = endsOf(path)
    .map((end) => parents.map((parent) => realFile(join(parent, end))).filter(existsSync))
    .find(({ length }) => length > 0)
  return found?.find((file) => spellings.map(realFile).includes(file)) ?? found?.at(-1)
}

function freeLabel(
  system: string,
  known: readonly LabelledDefinition[],
  { root, listed }: { root: string; listed: readonly string[] },
): string {
  const [path, plain] = [realFile(system), systemWord(system)]
  const ofFindings = readFindingsIfWhole(root).flatMap(({ example: { plan } }) => (plan ? labelOf(plan) : []))
  const isFree = (label: string): boolean => !known.some((each) => each.label === label) && !ofFindings.includes(label)
  const hasSibling = known.some((each) => systemWord(each.path) === plain && dirname(each.path) === dirname(path))
  const [folders, extension] = [endsOf(dirname(path)).reverse(), extname(path).slice(1)]
  const qualifiers = (hasSibling ? [extension, ...folders] : [...folders, extension]).filter(Boolean)
  const qualified = qualifiers.map((each) => qualifiedLabel(system, each))
  const named = qualified.filter((label) => listed.some((signature) => failureNamed({ signature }).system === label))
  return [...named, plain, ...qualified].find(isFree) ?? qualifiedLabel(system, String(known.length + 1))
}

function placesOf({ path, fromRoot }: LabelledDefinition, root: string): string[] {
  return [resolve(realpathSync(root), fromRoot), path].map(realFile)
}

function linksOf({ links = [] }: LabelledDefinition, root: string): string[] {
  return links.flatMap(({ fromRoot, path }) => [resolve(typedPath(root), fromRoot), path])
}

/** `a/b/c`, `b/c` and `c` for `/a/b/c`. */
function endsOf(path: string): string[] {
  const names = path.split('/').slice(1)
  return names.map((_name, at) => names.slice(at).join('/'))
}

function checkoutOf(path: string): LabelledDefinition['git'] {
  const [top, commit] = git(dirname(path), 'rev-parse', '--show-toplevel', 'HEAD')?.split('\n') ?? []
  if (top === undefined || commit === undefined) return undefined
  // The address may contain a token, which differs from job to job.
  const address = git(top, 'remote', 'get-url', 'origin')?.replace(/\/\/[^/]*@/, '//') ?? ''
  const remote = address && createHash('sha256').update(address).digest('hex').slice(0, 16)
  return { path: relative(top, path), commit, remote }
}

function gitHas(path: string, object: string): boolean {
  return git(dirname(path), 'cat-file', '-e', object) !== undefined
}
