/** Covers folders with overlays in a mount namespace. Its processes see the files, but their changes stay in memory. */
import { readFileSync } from 'node:fs'
import { asBefore, enterUser, newUser } from '../namespaces.ts'
import { type Child, startProcess } from '../processes/children.ts'

/** The command that mounts an overlay of `lower` at `target`. It keeps the changes in `own` below `place`. */
export function mountOverlay({ lower, place, target }: Record<'lower' | 'place' | 'target', string>): string {
  return `mount -t overlay -o userxattr,lowerdir=${lower},upperdir=${place}/own,workdir=${place}/work none ${target}`
}

/** A namespace that several commands can enter. A process keeps it alive until `close`, or until the tester exits. */
export class Overlays {
  /** For each covered folder, the folder in which the tester finds its changed files. */
  readonly layers = new Map<string, string>()
  #holder: Child | undefined

  /** Leaves out the folders that this machine cannot cover. */
  async open(folders: readonly string[], log: string): Promise<void> {
    if (folders.length === 0) return
    await new Promise<void>((resolve) => {
      this.#holder = startProcess(inNamespace(folders, 'echo ready; exec cat'), {
        log,
        onLine: (line) => {
          const folder = folders[Number(line)]
          if (folder === undefined) resolve()
          else this.layers.set(folder, `/proc/${this.#holder?.pid}/cwd/${line}/own`)
        },
        onExit: () => resolve(),
      })
    })
  }

  /** The words before a command that runs under the overlays. They add no process. */
  prefix(directory: string): string[] {
    if (this.layers.size === 0) return []
    return ['nsenter', `--target=${this.#holder?.pid}`, '--mount', ...enterUser, ...inDirectory(directory)]
  }

  close(): void {
    this.#holder?.signal('SIGKILL')
  }
}

/** The words before a single command that gets its own overlays. */
export function ownOverlays(folders: readonly string[], directory: string): string[] {
  return folders.length === 0 ? [] : [...inNamespace(folders, 'exec "$@"'), ...inDirectory(directory)]
}

function inDirectory(directory: string): string[] {
  return [...asBefore, 'sh', '-c', 'cd "$0" && exec "$@"', directory]
}

/**
 * The script prints the index of each folder that it has covered. The options of `mount` cannot hold every path, so they name
 * a link. In the end, the changes are reachable only through the working directory.
 */
function inNamespace(folders: readonly string[], last: string): string[] {
  const cover = (at: number): string => `
    mkdir -p ${at}/own ${at}/work && ln -s "$1" ${at}/lower && chmod --reference="$1" ${at}/own &&
      chown --reference="$1" ${at}/own 2>/dev/null || true
    ${mountOverlay({ lower: `${at}/lower`, place: `${at}`, target: '"$1"' })} && echo ${at}`
  const steps = folders.flatMap((folder, at) => [hasMounts(folder) ? '' : cover(at), 'shift'])
  const script = ['mount -n -t tmpfs none /run', 'cd /run', ...steps, 'umount -n --lazy /run', last].join('\n')
  return ['unshare', '--mount', ...newUser, 'sh', '-ec', script, 'sh', ...folders]
}

/** An overlay would hide the file systems that are mounted below the folder. */
function hasMounts(folder: string): boolean {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .some((line) => line.split(' ')[1]?.replaceAll('\\040', ' ').startsWith(`${folder}/`))
}
