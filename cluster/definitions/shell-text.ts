/**
 * Splits text for a shell into tokens and commands, after POSIX, Shell Command Language, section 2.3. Nothing is expanded
 * or run. A quote or a substitution that is never closed extends to the end of the text.
 */

export interface Token {
  /** A line break is an operator. The body of a here-document is one token, and a comment is no token. */
  readonly type: 'word' | 'operator' | 'redirection' | 'here-document'
  readonly from: number
  readonly to: number
  /** The text without its quotes. A command substitution keeps only its program, as in `$(dirname)/bin`. */
  readonly value: string
  readonly substitutions: readonly Substitution[]
}

interface Substitution {
  /** Where it begins, or the outermost quotes or braces around it. */
  readonly from: number
  readonly tokens: readonly Token[]
}

export interface ShellCommand {
  /** The values of its words, including `NAME=VALUE`, but without a leading keyword such as `then`. */
  readonly words: readonly string[]
  /** The files of its redirections, and its here-documents. */
  readonly redirections: readonly string[]
}

/** Matches each piece that may name a file, also within quotes, which may hold the line of another shell. */
export const possiblePaths = /[^\s'"();&|<>]+/g

export function tokensOf(text: string): Token[] {
  return new Lexer(text).tokens()
}

/** All simple commands, also those in pipes, conditions and loops. A substitution comes before the command that uses it. */
export function commandsIn(text: string): ShellCommand[] {
  return commandsOf(tokensOf(text))
}

/** The text up to the first operator, redirection or command substitution. A shell expands it without running a program. */
export function leadingWords(text: string): string {
  let end = 0
  for (const { substitutions, to, type } of tokensOf(text)) {
    if (type !== 'word') break
    if (substitutions[0]) return text.slice(0, substitutions[0].from)
    end = to
  }
  return text.slice(0, end)
}

const beforeCommand = new Set(['if', 'then', 'elif', 'else', 'while', 'until', 'do', '!', '{'])

function commandsOf(tokens: readonly Token[]): ShellCommand[] {
  const commands: ShellCommand[] = []
  const words: string[] = []
  const redirections: string[] = []
  for (const [at, { substitutions, type, value }] of tokens.entries()) {
    commands.push(...substitutions.flatMap((each) => commandsOf(each.tokens)))
    if (type === 'operator') commands.push({ words: words.splice(0), redirections: redirections.splice(0) })
    else if (type === 'here-document' || tokens[at - 1]?.type === 'redirection') redirections.push(value)
    else if (type === 'word' && (words.length > 0 || !beforeCommand.has(value))) words.push(value)
  }
  return [...commands, { words, redirections }].filter((each) => each.words.length + each.redirections.length > 0)
}

class Lexer {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  /** Reads to the end of the text, or past the parenthesis that closes a substitution. */
  tokens({ isSubstitution = false } = {}): Token[] {
    const tokens: Token[] = []
    /** The delimiters of the here-documents that follow this line. */
    const delimiters: string[] = []
    /** The tokens that end the open subshells and `case` commands. The parenthesis after a pattern ends neither. */
    const open: string[] = []
    for (;;) {
      this.#take(/(?:[ \t\r]|\\\n)*(?:#[^\n]*)?/y)
      if (this.#text[this.#at] === '\n') tokens.push(...delimiters.splice(0).flatMap((end) => this.#hereDocument(end)))
      if (this.#at >= this.#text.length) return tokens
      const token = this.#token()
      const last = tokens.at(-1)
      const written = this.#text.slice(token.from, token.to)
      const isFirst = last === undefined || last.type === 'operator' || beforeCommand.has(last.value)
      if (written === ')' && open.length === 0 && isSubstitution) return tokens
      if (written === '(') open.push(')')
      else if (written === 'case' && isFirst) open.push('esac')
      else if (written === open.at(-1)) open.pop()
      if (last?.type === 'redirection' && /^\d?<<-?$/.test(last.value)) delimiters.push(token.value)
      tokens.push(token)
    }
  }

  #token(): Token {
    const from = this.#at
    const substitutions: Substitution[] = []
    const redirection = this.#take(/\d?(?:<<[<-]?|<[&>]?|>[>&|]?)/y)
    const symbol = redirection ?? this.#take(/&&|\|\||[;&|()\n]/y)
    const value = symbol ?? this.#until(' \t\r\n;&|()<>', substitutions)
    const type = redirection ? 'redirection' : symbol ? 'operator' : 'word'
    return { type, from, to: this.#at, value, substitutions }
  }

  /** Returns no token if the delimiter never comes, as after the shift in `((a << 2))`. */
  #hereDocument(delimiter: string): Token[] {
    const from = this.#at + 1
    const lines = this.#text.slice(from).split('\n')
    const end = lines.findIndex((line) => line.replace(/^\t+/, '') === delimiter)
    if (end < 0) return []
    this.#at = from + lines.slice(0, end + 1).join('\n').length
    return [{ type: 'here-document', from, to: this.#at, value: lines.slice(0, end).join('\n'), substitutions: [] }]
  }

  /** Returns the value of the text before one of the characters in `ends`, and adds its substitutions to `found`. */
  #until(ends: string, found: Substitution[], isQuoted = false): string {
    let value = ''
    while (this.#at < this.#text.length && !ends.includes(this.#text.charAt(this.#at))) {
      const from = this.#at
      const inner: Substitution[] = []
      value += this.#part(inner, isQuoted)
      found.push(...inner.map(({ tokens }) => ({ from, tokens })))
    }
    return value
  }

  /** Reads one character, escape, quoted string or expansion. */
  #part(found: Substitution[], isQuoted: boolean): string {
    const from = this.#at
    const escaped = this.#take(isQuoted ? /\\[$`"\\\n]/y : /\\./sy)
    if (escaped) return escaped.slice(1).replace('\n', '')
    const literal = isQuoted ? undefined : this.#take(/'[^']*'?|\$'(?:\\.|[^'])*'?/sy)
    if (literal) return literal.replace(/^\$?'|'$/g, '')
    if (this.#take(/"/y)) {
      const value = this.#until('"', found, true)
      this.#take(/"/y)
      return value
    }
    if (this.#take(/\$\{/y)) return `\${${this.#until('}', found, isQuoted)}${this.#take(/\}/y) ?? ''}`
    const tokens = this.#substitution()
    if (tokens === undefined) return this.#text.charAt(this.#at++)
    found.push({ from, tokens })
    return `$(${tokens[0]?.value ?? ''})`
  }

  #substitution(): Token[] | undefined {
    if (this.#take(/\$\(/y)) return this.tokens({ isSubstitution: true })
    const quoted = this.#take(/`(?:\\.|[^`])*`?/sy)
    return quoted === undefined ? undefined : tokensOf(quoted.replace(/^`|`$/g, '').replace(/\\([$`\\])/g, '$1'))
  }

  /** Consumes the match of a sticky pattern. */
  #take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at
    const match = pattern.exec(this.#text)?.[0]
    this.#at += match?.length ?? 0
    return match
  }
}
