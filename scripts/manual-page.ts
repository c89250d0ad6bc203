/** Reads the commands and files that a page of the manual shows, so that tests can use them. */
import assert from 'node:assert/strict'

export interface ShellCommand {
  readonly command: string
  /** The exit code of a comment such as `# exits with 1`, and otherwise 0. */
  readonly exitCode: number
}

export class ManualPage {
  readonly #markdown: string

  constructor(markdown: string) {
    this.#markdown = markdown
  }

  /** The text from a heading such as `## Limits` to the next heading of the second level. */
  section(heading: string): ManualPage {
    const [, rest] = `\n${this.#markdown}`.split(`\n${heading}\n`)
    assert(rest !== undefined, `the page has no heading "${heading}"`)
    return new ManualPage(rest.split('\n## ')[0] ?? '')
  }

  /** The contents of the code blocks in a language. */
  blocks(language: string): string[] {
    const block = new RegExp(`\`\`\`${language}\\n(.*?)\`\`\``, 'gs')
    return Array.from(this.#markdown.matchAll(block), ([, code = '']) => code)
  }

  /** The lines of all shell blocks, without comments. */
  commands(): ShellCommand[] {
    return this.blocks('sh')
      .flatMap((block) => block.trim().split('\n'))
      .map((line) => ({
        command: line.replace(/ +#.*/, '').trim(),
        exitCode: Number(/# exits with (\d+)/.exec(line)?.[1] ?? 0),
      }))
  }

  /** The first command that contains `words`, from a shell block or else from the text. */
  command(words: string): string {
    const inText = Array.from(this.#markdown.matchAll(/`(npx [^`\n]+)`/g), ([, code = '']) => code)
    const found = [...this.commands().map(({ command }) => command), ...inText].find((each) => each.includes(words))
    return found ?? assert.fail(`the page has no command with "${words}"`)
  }
}
