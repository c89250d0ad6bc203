/**
 * Lets the commands in one project take turns, so that no build removes the program of another command's nodes. A build
 * waits for the runs in progress, and a run waits for the builds before it. Runs do not wait for each other, unless a
 * package manager starts their nodes.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { DefinitionError } from '../../../base/definition-error.ts'
import { hasScratch, isChildOfCommand, nameFor, scratchFolder, scratchPath, writeWhole } from '../../../base/scratch.ts'
import { warn } from '../../../base/warnings.ts'
import { realPathOf, upwardsFrom } from '../files/list-files.ts'
import { notingOutput } from '../files/output-notes.ts'
import { projectOf } from '../files/project-folder.ts'
import { forgetBuilds, isBuildReplaced, lastBuild, noteBuild } from './last-build.ts'
import { type Access, Claim, type Entry } from './queue.ts'
import { type Build, hasStamp, isShareable, markAsBuilt, stampOf } from './shared-build.ts'
import { WaitInterrupted, waitLimit } from './wait-limit.ts'

export interface TurnOptions {
  /** Calls `startOf` for the nodes, which finds their projects and builds them. */
  prepare(): unknown
  readonly signal?: AbortSignal | undefined
}

const pollMs = 100
/** A caller of the library cannot abort a blocked thread, so its wait always has a limit. */
const limitMinutes = 30

/** The claims of this thread's runs in progress. */
const ofRuns = new Set<Claim>()
/** The claims of synchronous code outside of runs, such as the checks of a plan. They end with that code. */
const brief = new Map<string, Claim>()
/** The projects that `inTurn` is building again. */
const rebuilding = new Set<string>()
/** A turn within a turn would wait for a build that waits for the outer one. */
const outerClaims = new AsyncLocalStorage<readonly Claim[]>()

/** Does work that starts nodes, while no other command builds in their projects. */
export async function inTurn<Result>(options: TurnOptions, work: () => Promise<Result>): Promise<Result> {
  if (outerClaims.getStore()?.some((claim) => ofRuns.has(claim))) return work()
  for (;;) {
    const projects = [...usedProjects()]
    const claims: Claim[] = []
    try {
      for (const [project, access] of projects) claims.push(await claimForRun(project, access, options))
      options.prepare()
      if (String([...usedProjects()]) !== String(projects)) continue
      return await (claims.length > 0 ? outerClaims.run(claims, work) : work())
    } finally {
      claims.forEach(release)
    }
  }
}

/** Declares that this command runs code of this directory, and waits until no other command builds there. */
export function useProject(directory: string, access: Exclude<Access, 'build'> = 'read'): void {
  if (!hasScratch()) return
  const project = turnProjectOf(directory)
  const file = join(scratchFolder('projects'), `${nameFor(project)}.${access}`)
  if (!existsSync(file)) writeWhole(file, project)
  // A child process starts nodes only within a turn.
  if (isChildOfCommand() || [...ofRuns].some((each) => each.project === project)) return
  if (access === 'read' && brief.has(project)) return
  const claim = claimBriefly(project, access)
  // If another command has replaced our build, forgetting it makes the next start build again. That is not needed while a run
  // of this command is in the queue, because `claimForRun` makes the same check when its turn comes.
  if (claim.isOnlyOfCommand() && isBuildReplaced(project)) forgetBuilds(project)
}

/**
 * Runs a build while no other command uses its project. If another command has just made the same build, `run` is
 * called with `true`. The result of a failed build has the field `problem`.
 */
export function buildInTurn<Result extends object>(build: Build, run: (isBuilt: boolean) => Result): Result {
  const { project, recipe } = build
  // The brief claim keeps other builds away meanwhile.
  const stamp = brief.get(project)?.isBesideOtherCommand() ? lastBuild(project)?.stamp : undefined
  if (stamp && hasStamp(build, stamp)) {
    markAsBuilt(build)
    noteBuild(project, recipe, stamp)
    return run(true)
  }
  const claim = rebuilding.has(project) || isChildOfCommand() ? undefined : claimBriefly(project, 'build')
  try {
    noteBuild(project)
    const result = notingOutput(project, () => run(false))
    if (!('problem' in result)) noteBuild(project, recipe, isShareable(build) ? stampOf(build) : undefined)
    return result
  } finally {
    claim?.reduceTo('read')
  }
}

/** The project, or the outermost package of its checkout, because the build of one workspace may replace the files of another. */
export function turnProjectOf(directory: string): string {
  const above = upwardsFrom(realPathOf(directory))
  const top = above.findIndex((each) => existsSync(join(each, '.git')))
  const inCheckout = top < 0 ? above : above.slice(0, top + 1)
  const project = projectOf(directory)
  return inCheckout.findLast((each) => each === project || existsSync(join(each, 'package.json'))) ?? project
}

/** All commands claim their projects in the same order. */
function usedProjects(): Map<string, Access> {
  if (!existsSync(scratchPath())) return new Map()
  const folder = scratchFolder('projects')
  const names = readdirSync(folder).sort()
  const accessOf = (name: string): Access => (names.includes(name.replace('.read', '.managed')) ? 'managed' : 'read')
  const used = names.filter((name) => /\.(read|managed)$/.test(name))
  return new Map(used.map((name) => [readFileSync(join(folder, name), 'utf8'), accessOf(name)]))
}

async function claimForRun(project: string, access: Access, { prepare, signal }: TurnOptions): Promise<Claim> {
  let claim = new Claim(project, access)
  try {
    await granted(claim, signal)
    if (isBuildReplaced(project)) {
      release(claim)
      claim = new Claim(project, 'build')
      await granted(claim, signal)
      // Another run of this command may have been first.
      if (isBuildReplaced(project)) forgetBuilds(project)
      rebuilding.add(project)
      prepare()
      claim.reduceTo(access)
    }
    if (access === 'managed') noteBuild(project)
    return claim
  } catch (error) {
    release(claim)
    throw error
  } finally {
    rebuilding.delete(project)
  }
}

async function granted(claim: Claim, signal: AbortSignal | undefined): Promise<void> {
  announce(claim, claim.obstacleOfBlocked())
  while (claim.obstacle() !== undefined) {
    if (signal?.aborted || (waitLimit.isOver() && claim.obstacleOfBlocked())) throw new WaitInterrupted(claim.project)
    await sleep(pollMs)
  }
  ofRuns.add(claim)
}

function release(claim: Claim): void {
  claim.release()
  ofRuns.delete(claim)
}

/** Blocks the thread until the claim is granted. */
function claimBriefly(project: string, access: Access): Claim {
  brief.get(project)?.release()
  brief.delete(project)
  const claim = new Claim(project, access)
  queueMicrotask(() => {
    claim.release()
    if (brief.get(project) === claim) brief.delete(project)
  })
  if (claim.obstacleOfBlocked() !== undefined) {
    // A signal must not kill a command that has faults to heal, or that is already ending.
    if (ofRuns.size > 0 || waitLimit.isOver()) blockUntilGranted(claim)
    else waitLimit.block(() => blockUntilGranted(claim))
  }
  brief.set(project, claim)
  return claim
}

function blockUntilGranted(claim: Claim): void {
  const { project } = claim
  announce(claim, claim.obstacleOfBlocked())
  const endMs = performance.now() + limitMinutes * 60_000
  for (let other = claim.obstacleOfBlocked(); other !== undefined; other = claim.obstacleOfBlocked()) {
    // Ctrl-C reaches the child, also while the handlers of this process cannot run.
    if (waitLimit.isOver() || spawnSync('sleep', ['0.25']).signal) throw new WaitInterrupted(project)
    if (performance.now() > endMs)
      throw new DefinitionError(
        `process ${other.pid} has used ${project} for ${limitMinutes} minutes. Stop it, or use another checkout`,
      )
  }
}

function announce({ project }: Claim, other: Entry | undefined): void {
  if (other === undefined) return
  const what = other.access === 'build' ? 'build' : 'run'
  warn(
    `Waiting for a ${what} of another faultline command (process ${other.pid}) in ${project}, as builds replace its files.`,
  )
}
