/** Loads a system definition from a file: TypeScript or JavaScript with a default export, YAML or JSON. */
import { existsSync } from 'node:fs'
import { dirname, extname, resolve } from 'node:path'
import { DefinitionError } from '../base/definition-error.ts'
import { loadModule } from '../base/modules.ts'
import { readText } from '../base/read-text.ts'
import { storedOption, storedOptions } from '../base/secrets.ts'
import { type Options, optionsToUse } from '../base/settings.ts'
import { warn } from '../base/warnings.ts'
import { parseYaml } from '../base/yaml-text.ts'
import { checkDefinition, definitionWarnings } from '../definitions/check-definition.ts'
import type { MaelstromDefinition, SystemDefinition } from '../definitions/definition.ts'
import { definedIn, type InProject } from '../definitions/project/project-files.ts'
import { maelstromTemplate, templateDefinition } from '../definitions/yaml/template.ts'
import type { MessageFormats } from '../interfaces/message-formats.ts'
import type { SystemKind } from '../interfaces/system-kind.ts'
import { protobufDecoder } from '../messages/decode/protobuf.ts'
import {
  type ClusterDefinition,
  checkCluster,
  clusterTemplate,
  isCluster,
} from '../runtimes/already-running/definition.ts'

const codeExtensions = ['.ts', '.mts', '.js', '.mjs', '.cjs', '.cts']
const dataExtensions = ['.yaml', '.yml', '.json']

/** Whether a name means a file, and not one of the built-in systems. */
export function isDefinitionFile(name: string): boolean {
  return name.includes('/') || [...codeExtensions, ...dataExtensions].includes(extname(name).toLowerCase())
}

/** Throws a `DefinitionError` that says what is wrong. */
export function loadDefinition(name: string): SystemDefinition | MaelstromDefinition | ClusterDefinition {
  const path = resolve(name)
  if (!existsSync(path)) throw new DefinitionError(`there is no file ${path}`)
  const isData = dataExtensions.includes(extname(path).toLowerCase())
  const text = isData ? readText(path, { Refusal: DefinitionError, maxMegabytes: 1 }).replace(/\r\n?/g, '\n') : ''
  const directory = dirname(path)
  const definition = isData
    ? (maelstromTemplate(text) ?? clusterTemplate(text, directory, path) ?? templateDefinition(text, directory, path))
    : defaultExportOf(path)
  return isData ? checkedDefinition(definition, directory) : readDefinition(definition, directory)
}

/** The fields of a definition as its author wrote them. `loadDefinition` has accepted it. */
export function fieldsOfDefinition(name: string): unknown {
  const isData = dataExtensions.includes(extname(name).toLowerCase())
  return isData ? parseYaml(readText(name).replace(/\r\n?/g, '\n')).toJS() : defaultExportOf(resolve(name))
}

/** Checks a definition in code, whose files are in `directory`. Throws a `DefinitionError` that says what is wrong. */
export function readDefinition(
  given: unknown,
  directory: string,
): SystemDefinition | MaelstromDefinition | ClusterDefinition {
  const definition = checkedDefinition(given, directory)
  if ('promises' in definition && definition.promises?.exactlyOnce)
    throw new DefinitionError(
      'promises.exactlyOnce needs a definition in YAML, whose requests have {clientId} and {serial}',
    )
  return definition
}

function checkedDefinition(definition: unknown, directory: string): ReturnType<typeof readDefinition> {
  if (isCluster(definition)) checkCluster(definition)
  else checkDefinition(definition)
  for (const warning of definitionWarnings(definition)) warn(warning)
  return isCluster(definition) || definition.protocol === 'maelstrom'
    ? { directory, ...definition }
    : withFilesOf(directory, definition)
}

/** Lets a system take options as plans store them, with secrets by name. The system itself gets their values. */
export function withSecrets(kind: SystemKind): SystemKind {
  const { code, defaults, runtimes } = kind
  const { real, sim } = runtimes
  const values = (stored: Options): Options => optionsToUse(kind.options, stored)
  const filled = <Given extends { readonly options: Options }>(given: Given): Given => ({
    ...given,
    options: values(given.options),
  })
  const specs = Object.entries(kind.options).map(([name, spec]) => [
    name,
    { ...spec, default: storedOption(name, spec.default, 'DEFAULT') },
  ])
  const { consent, prepare } = real ?? {}
  const { isolation } = sim ?? {}
  return {
    ...kind,
    options: Object.fromEntries(specs),
    ...(code && { code: (stored) => code(values(stored)) }),
    ...(defaults?.options && { defaults: { ...defaults, options: storedOptions(defaults.options, 'DEFAULT') } }),
    runtimes: {
      ...(real && {
        real: {
          ...real,
          ...(consent && { consent: (stored, faults) => consent(values(stored), faults) }),
          ...(prepare && { prepare: (cluster) => prepare(filled(cluster)) }),
          reasons: (cluster) => real.reasons?.(filled(cluster)) ?? {},
          create: (setup) => real.create(filled(setup)),
        },
      }),
      ...(sim && {
        sim: {
          ...sim,
          reasons: (cluster) => sim.reasons?.(filled(cluster)) ?? {},
          create: (setup) => sim.create(filled(setup)),
          ...(isolation && { isolation: { ...isolation, check: (cluster) => isolation.check(filled(cluster)) } }),
        },
      }),
    },
  }
}

/** Lets the nodes find the files of the project, although each runs in its own directory. */
function withFilesOf(directory: string, definition: SystemDefinition): SystemDefinition & InProject {
  const { messages } = definition
  return { ...definition, [definedIn]: directory, ...(messages && { messages: checkedFormats(directory, messages) }) }
}

function checkedFormats(directory: string, formats: MessageFormats): MessageFormats {
  if (formats.streams !== undefined && !formats.decode)
    throw new DefinitionError('messages.streams needs messages.decode')
  if (formats.proto === undefined) return formats
  const proto = [formats.proto].flat().map((file) => resolve(directory, file))
  protobufDecoder(proto) // Reports their mistakes before a run starts.
  return { ...formats, proto }
}

export function defaultExportOf(path: string, define = 'defineSystem'): unknown {
  const loaded = loadModule(path)
  if (typeof loaded === 'object' && loaded !== null && 'default' in loaded) return loaded.default
  throw new DefinitionError(`it has no default export: write \`export default ${define}({ … })\``)
}
