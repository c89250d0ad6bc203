/**
 * Replaces `npm start` and its relatives by the Node.js command in which the script ends. A package manager would run all
 * nodes in the project's directory, where they share their data files. It would repeat the build at each start, and it
 * cannot be simulated.
 */
import { remembered } from '../../../base/scratch.ts'
import { environmentVariable, maskAssignedSecrets, maskSecretVariables } from '../../../base/secrets.ts'
import { managerCallIn, scriptsFor } from './package-manager.ts'
import { type Invocation, NotRecordable } from './recorder.ts'
import { lastCommandOf, type ScriptOptions } from './run-script.ts'
import { nodeCommandOf } from './watchers.ts'

/**
 * Follows scripts that end in other scripts. Returns `undefined` if the command calls no package manager. Throws
 * `NotRecordable` if the package manager must run it, and a `DefinitionError` if a script is missing or fails.
 */
export function recordedCommand(command: Invocation, options: ScriptOptions): Invocation | undefined {
  if (managerCallIn(command) === undefined) return undefined
  const original = originalOf(command.directory)
  const recorded = follow({ ...command, directory: original }, options)
  const mirror = command.directory.slice(0, -original.length)
  const words = recorded.words.map((word) => (word.startsWith(`${original}/`) ? mirror + word : word))
  return { ...recorded, words, directory: mirror + recorded.directory }
}

/**
 * Declares that the old code of a failure is in `copy`, whose path ends with that of the `original` directory. The copy has
 * links into today's project, through which a build would write old code. So its scripts run in the original, and only
 * their last command runs in the copy.
 */
export function useScriptsOf(original: string, copy: string): void {
  remembered(['original', copy], () => original)
}

/** The directory itself, unless it is such a copy. */
export function originalOf(directory: string): string {
  return remembered(['original', directory], () => directory)
}

function follow(command: Invocation, options: ScriptOptions): Invocation {
  const followed = new Set<string>()
  for (let current = command; ;) {
    const call = managerCallIn(current)
    if (call === undefined) return { ...current, words: nodeCommandOf(current) }
    const key = JSON.stringify([call.manager, call.name, call.prefix])
    if (followed.has(key)) throw new NotRecordable('its scripts call each other in a loop')
    followed.add(key)
    const scripts = scriptsFor(call, current)
    for (const { text } of scripts) maskVariablesIn(text)
    const onPreview = (steps: readonly Invocation[]): void => {
      steps.forEach(maskSecretsOf)
      options.onPreview(steps)
    }
    current = lastCommandOf(scripts, { env: current.env, args: call.args }, { ...options, onPreview })
    maskSecretsOf(current)
  }
}

function maskSecretsOf({ env }: Invocation): void {
  const set = Object.entries(env).map(([name, value]) => [name, value ?? undefined])
  maskSecretVariables(Object.fromEntries(set), 'package.json')
}

/** A value of the user's environment may become an argument, which the log shows. So it is a secret, as with `{env.NAME}`. */
function maskVariablesIn(script: string): void {
  maskAssignedSecrets(script, 'package.json')
  for (const [, name = ''] of script.matchAll(/\$\{?(\w+)/g))
    if (process.env[name] && !/^(npm_.*|PATH|PWD|HOME|INIT_CWD|NODE|NODE_ENV|USER)$/.test(name))
      environmentVariable(name)
}
