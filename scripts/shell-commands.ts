/** Reads the commands of a page of the manual, so that tests can run them. */

export interface ShellCommand {
  readonly command: string
  /** That of a comment such as `# exits with 1`, and otherwise 0. */
  readonly exitCode: number
}

/** The lines of all shell blocks, without comments. */
export function shellCommands(markdown: string): ShellCommand[] {
  return [...markdown.matchAll(/```sh\n(.*?)\n```/gs)]
    .flatMap(([, block = '']) => block.split('\n'))
    .map((line) => ({
      command: line.replace(/ +#.*/, ''),
      exitCode: Number(/# exits with (\d+)/.exec(line)?.[1] ?? 0),
    }))
}
