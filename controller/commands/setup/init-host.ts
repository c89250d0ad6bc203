/** The files of `faultline init --host`. Their templates are ordinary programs, in cluster/runtimes/raft-host. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, parse, resolve } from 'node:path'
import { packageRoot } from '../../../cluster/base/package-root.ts'
import { UsageError } from '../../../cluster/base/usage.ts'
import { hostFile } from '../../../cluster/runtimes/raft-host.ts'

interface HostFiles {
  readonly definition: string
  /** The path of the program that the user fills in. */
  readonly adapter: string
  /** The text of each program, by path. */
  readonly programs: ReadonlyMap<string, string>
}

const hostName = parse(hostFile).name

export function hostFiles(definitionFile: string): HostFiles {
  const { dir, ext, name } = parse(definitionFile)
  // The name becomes a word of the start command.
  if (!['.yaml', '.yml'].includes(ext) || !/^\w[\w.-]*$/.test(name) || name === hostName) {
    throw new UsageError({
      given: `the file ${definitionFile} with --host`,
      expected: `a .yaml or .yml file whose name has only letters, digits, dots and dashes, and is not ${hostName}`,
      type: 'npx faultline init --host my-raft.yaml',
    })
  }
  const template = (file: string): string =>
    readFileSync(new URL(`cluster/runtimes/raft-host/${file}`, packageRoot), 'utf8').replaceAll('my-raft', name)
  const adapter = join(dir, `${name}.mts`)
  const host = join(dir, hostFile)
  const hostText = template(hostFile)
  const programs = new Map([[adapter, template('my-raft.mts')]])
  // Several definitions can share one host.
  if (!existsSync(host) || readFileSync(host, 'utf8') !== hostText) programs.set(host, hostText)
  const yaml = template('my-raft.yaml')
  const definition = hasTsx(resolve(dir)) ? yaml.replace(/^#.*\nstart: node/m, 'start: npx tsx') : yaml
  return { definition, adapter, programs }
}

function hasTsx(directory: string): boolean {
  if (existsSync(join(directory, 'node_modules/.bin/tsx'))) return true
  return dirname(directory) !== directory && hasTsx(dirname(directory))
}
