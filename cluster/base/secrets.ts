/**
 * Keeps secrets out of what the tester stores and prints. A secret is the value of an environment variable that was used
 * as `{env.NAME}` or has a name such as `API_TOKEN`, or a password in a URL or after a flag such as `--token`. Plans and
 * commands hold the placeholder. In all other strings, the value is masked. A secret that the user wrote out is first
 * moved into a variable of this process, so it is handled in the same way.
 */
import { unescape as unescapeUrl } from 'node:querystring'
import { quote } from 'shlex'
import { replaceAssigned } from './assignments.ts'
import { UsageError } from './usage.ts'

/** The placeholder of each secret that this process has seen, by its value. */
const secrets = new Map<string, string>()
/** The same for each form in which a program may print a secret. */
const spellings = new Map<string, string>()
/** The same for the spellings in Base64, which `base64`, MIME and PEM wrap into lines. */
const wrappable = new Map<string, string>()
let textPattern: RegExp | undefined
const listeners = new Set<() => void>()

/** Shorter values occur by chance inside other words. */
const shortestInWord = 6
/** Keeps the pattern of a wrapped spelling small. */
const longestWrappable = 256

/** Begins the names of the variables that hold secrets which the user wrote out. */
const ownPrefix = 'FAULTLINE_'

/** Throws a `UsageError` if the variable is not set. */
export function environmentVariable(name: string): string {
  const value = Object.hasOwn(process.env, name) ? process.env[name] : undefined
  if (value === undefined) {
    const isOwn = name.startsWith(ownPrefix)
    throw new UsageError({
      given: `{env.${name}}, but the environment variable ${name} is not set`,
      expected: isOwn
        ? `the password or token of the original run in ${name}, because it was not stored`
        : `a value in ${name}`,
      type: `read -rs ${name} && export ${name}`,
    })
  }
  addSecret(value, `{env.${name}}`)
  return value
}

/** Masks `value` from now on. Short values are left alone, because they also occur by chance. */
export function addSecret(value: string, placeholder: string): void {
  if (isTooCommon(value) || secrets.has(value)) return
  secrets.set(value, placeholder)
  for (const spelling of spellingsOf(value)) if (!isTooCommon(spelling)) spellings.set(spelling, placeholder)
  const encoded = placeholder.replace(/^(\{env\.\w+)\}$/, '$1|base64}')
  for (const part of spellingsOf(value).flatMap(base64PartsOf)) {
    spellings.set(part, encoded)
    if (part.length <= longestWrappable) wrappable.set(part, encoded)
  }
  textPattern = undefined
  if (encoded !== placeholder) addSecret(Buffer.from(value).toString('base64'), encoded)
  for (const listener of listeners) listener()
}

/** Masks the values of the variables that have the name of a secret from now on, as `{NAME in SOURCE}`. */
export function maskSecretVariables(variables: Readonly<Record<string, string | undefined>>, source: string): void {
  for (const [name, value = ''] of Object.entries(variables))
    if (isSecretVariable(name, value)) addSecret(value, `{${name} in ${source}}`)
}

/**
 * The same for the variables that nodes inherit from this process. With `PGPASSWORD=postgres` and `--system postgres`,
 * masking would garble names and paths, so a plain word that the command line or its directory shows is no secret.
 */
export function maskInheritedSecrets(): void {
  const shown = [process.env.PWD ?? '', ...process.argv].flatMap((text) => text.split(/[^a-z]+/))
  const add = (value: string, placeholder: string): string => {
    if (!shown.includes(value)) addSecret(value, placeholder)
    return value
  }
  for (const [name, value = ''] of Object.entries(process.env)) {
    if (isSecretVariable(name, value)) add(value, `{env.${name}}`)
    // A program may print the password of a URL alone.
    else replacePasswords(value, (password) => add(password, `{password in ${name}}`))
  }
}

/** The same for each `NAME=VALUE` in a command, or in a line for a shell. */
export function maskAssignedSecrets(text: string, source: string): void {
  replaceAssigned(text, (name, value) => {
    maskSecretVariables({ [name]: value }, source)
    return isSecretVariable(name, value) ? `{${name}}` : undefined
  })
}

/** Calls `listener` after each new secret, until the result is called. */
export function watchSecrets(listener: () => void): () => void {
  listeners.add(listener)
  return () => void listeners.delete(listener)
}

export function knownSecrets(): readonly (readonly [value: string, placeholder: string])[] {
  return [...secrets]
}

/** For tests, whose files share a process. Also removes the variables that hold secrets which the user wrote out. */
export function forgetSecrets(): void {
  for (const placeholder of secrets.values()) {
    const name = placeholder.slice('{env.'.length, -1)
    if (name.startsWith(ownPrefix)) delete process.env[name]
  }
  for (const known of [secrets, spellings, wrappable]) known.clear()
  textPattern = undefined
}

/** Replaces each secret by its placeholder, and other passwords by `PASSWORD`. */
export function masked(text: string): string {
  textPattern ??= patternOf([...spellings.keys()])
  const known = spellings.size === 0 ? text : text.replace(textPattern, (found) => spellings.get(found) ?? found)
  const unwrapped = replaceWrapped(known, (_found, placeholder) => placeholder)
  return replacePasswords(unwrapped, () => 'PASSWORD')
}

/** Overwrites each secret and password with asterisks, so that all other bytes stay in place. */
export function maskedBytes(bytes: Buffer): Buffer {
  const stars = (found: string): string => (found.startsWith('{env.') ? found : '*'.repeat(found.length))
  const pattern = patternOf([...spellings.keys()].map((spelling) => Buffer.from(spelling).toString('latin1')))
  const known = replaceWrapped(bytes.toString('latin1').replace(pattern, stars), stars)
  return Buffer.from(replacePasswords(known, stars), 'latin1')
}

/** Masks the text of a definition in YAML or JSON: its passwords, and its fields and variables with the name of a secret. */
export function maskedDefinition(text: string): string {
  const fields =
    /(?<![\w/-])(([\w-]+)["']?(?:: +|(?<=["']):))("[^"\n]*"|'[^'\n]*'|[^\s,{}'"][^\n,{}]*?(?= *(?:[,}]|$)))/gm
  const plain = replaceAssigned(text, (name, value) => (isSecretVariable(name, value) ? 'PASSWORD' : undefined))
  return replacePasswords(withoutBlocks(plain), () => 'PASSWORD').replace(
    fields,
    (found, before: string, name: string, value: string) => {
      if (isSecretName(name)) return /\{[\w.|-]+\}|^(''|"")$/.test(value) ? found : `${before}"PASSWORD"`
      const [, quote = '', inner = value] = /^(["'])(.*)\1$/.exec(value) ?? []
      return `${before}${quote}${maskedDefinition(inner)}${quote}`
    },
  )
}

/** Masks block scalars (`token: >-`), and lines of configuration files such as `requirepass x` and `password = x`. */
function withoutBlocks(text: string): string {
  return text
    .replace(/^( *)([\w-]+): *[|>][-+\d]*\n(?:\1 .*\n?)+/gm, (found, indent: string, name: string) =>
      isSecretName(name) && !/\{[\w.|-]+\}/.test(found) ? `${indent}${name}: PASSWORD\n` : found,
    )
    .replace(
      /(?<=^ *|\\n|: ["'])([\w.-]+)( *= *| +)("[^"\n]*"|[^\s"'{\\=][^\s"'\\]*)/gm,
      (found, name: string, gap: string) =>
        isSecretName(name) && !name.startsWith('-') ? `${name}${gap}PASSWORD` : found,
    )
}

/** The form in which a word of a command is stored. Filling in its `{env.NAME}` gives the word again. */
export function storedWord(word: string): string {
  return withoutPasswords(byName(word, [...secrets.keys()]))
}

/** Replaces the passwords in a string by `{env.NAME}`. `$NAME` stays, as a shell will replace it. */
export function withoutPasswords(text: string, variable = 'COMMAND_PASSWORD', known = [...secrets.keys()]): string {
  // A command that was split into words has lost the quotes that marked the end of such a password.
  const quoted = known.filter((value) => /[\s;'"]/.test(value))
  return replacePasswords(byName(text, quoted), (password) =>
    /^\$[A-Z_]+$/.test(password) ? password : moveToEnvironment(password, variable),
  )
}

/** The form in which an option of a system is stored. `source` tells a value of `--set` from a definition's default. */
export function storedOption<Value>(name: string, value: Value, source: 'SET' | 'DEFAULT' = 'SET'): Value | string {
  if (typeof value !== 'string') return value
  const variable = `${source}_${upperCase(name)}`
  const isSecret = isSecretName(name) && value !== '' && !value.includes('{env.')
  if (isSecret) return moveToEnvironment(value, variable)
  // A plan must not depend on the variables that earlier starts of nodes have shown.
  const known = [...secrets].flatMap(([secret, placeholder]) => (/^\{\S+ in /.test(placeholder) ? [] : secret))
  return withoutPasswords(value, `${variable}_PASSWORD`, known)
}

export function storedOptions<Value>(
  options: Readonly<Record<string, Value>>,
  source?: 'SET' | 'DEFAULT',
): Record<string, Value | string> {
  return Object.fromEntries(Object.entries(options).map(([name, value]) => [name, storedOption(name, value, source)]))
}

/** `apiKey` → `API_KEY`. */
function upperCase(name: string): string {
  return name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .replace(/\W/g, '_')
    .toUpperCase()
}

export function isSecretName(name: string): boolean {
  return secretName.test(`_${upperCase(name)}`)
}

/**
 * `PWD` is the working directory, and the token of an etcd cluster is only its name. Names such as `SECRET_KEY_BASE` and
 * `API_KEYS` only resemble a secret, so they do not count if their value is a path, a URL or a plain word. The same holds
 * for the keys of a database, such as `SORT_KEY`.
 */
function isSecretVariable(name: string, value: string): boolean {
  if (/^PWD$|CLUSTER_TOKEN$/.test(name)) return false
  const words = upperCase(name).split('_')
  const resembles = /_(KEYS?|PAT)$/i.test(name) || words.some((_word, at) => isSecretName(words.slice(0, at).join('_')))
  return (
    isSecretName(name) ||
    (name.endsWith('_KEY') && !databaseKey.test(name)) ||
    (resembles && !/^(\.{0,2}\/[\w./-]*$|\w+:\/\/|[a-z]{1,9}$)/.test(value))
  )
}

const databaseKey = /(^|_)(SORT|PARTITION|SHARD|ROUTING|PRIMARY|FOREIGN|CACHE)_KEY$/
const secretName =
  /(PASSWORD|PASSWD|PASSPHRASE|_PASS|REQUIREPASS|_PWD|SECRET|TOKEN|CREDENTIALS?|AUTHORIZATION|COOKIE|MASTERAUTH|(API|ACCESS|SECRET|PRIVATE)_?KEY)$/

/** Returns the placeholder. Child processes inherit the variable, so they can end faults if this process dies. */
function moveToEnvironment(value: string, variable: string): string {
  for (let number = 1; ; number++) {
    const name = `${ownPrefix}${variable}${number === 1 ? '' : `_${number}`}`
    process.env[name] ??= value
    if (environmentVariable(name) === value) return `{env.${name}}`
  }
}

/** Replaces these secrets by `{env.NAME}`. One that has no variable, such as a token in a header, gets one. */
function byName(text: string, values: readonly string[]): string {
  return text.replace(patternOf(values), (found) => {
    const placeholder = secrets.get(found) ?? found
    return placeholder.startsWith('{env.') ? placeholder : moveToEnvironment(found, 'COMMAND_PASSWORD')
  })
}

function isTooCommon(value: string): boolean {
  return value.trim().length < 4 || /^(\d{1,5}|true|false)$/.test(value)
}

/** As it is, in JSON, in a URL, decoded from a URL, in the quotes of a shell and of shlex, and line by line. */
function spellingsOf(value: string): string[] {
  const inJson = JSON.stringify(value).slice(1, -1)
  const inUrl = encodeURIComponent(value.toWellFormed())
  const lines = value.split('\n').map((line) => line.trim())
  const inQuotes = [value.replaceAll("'", "'\\''"), quote(value).replace(/^'|'$/g, '')]
  return [value, inJson, inUrl, unescapeUrl(value), ...inQuotes, ...lines]
}

/**
 * The characters that a value becomes inside Base64 or base64url of a longer string. Three bytes make four characters, so
 * there are three alignments. A character at either end that also depends on a neighbouring byte is left out.
 */
function base64PartsOf(value: string): string[] {
  if (value.length < shortestInWord) return []
  return [0, 1, 2].flatMap((offset) => {
    const bytes = Buffer.from(' '.repeat(offset) + value)
    const partIn = (encoding: BufferEncoding): string =>
      bytes.toString(encoding).slice(Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3))
    return [partIn('base64'), partIn('base64url'), encodeURIComponent(partIn('base64'))]
  })
}

/** A line break with its indentation, also as JSON escapes it. */
const lineBreak = /(?:\r?\n|(?:\\r)?\\n)[ \t]*/g

/** Replaces Base64 that continues on the next line. Its pattern is slow to compile, so a plain search comes first. */
function replaceWrapped(text: string, replace: (found: string, placeholder: string) => string): string {
  const joined = wrappable.size === 0 ? text : text.replace(lineBreak, '')
  if (joined.length === text.length) return text
  const present = [...wrappable].filter(([part]) => joined.includes(part)).sort(([a], [b]) => b.length - a.length)
  return present.reduce((current, [part, placeholder]) => {
    const pattern = [...part].map((letter) => `[${letter}]`).join(`(?:${lineBreak.source})?`)
    return current.replace(new RegExp(pattern, 'g'), (found) => replace(found, placeholder))
  }, text)
}

/**
 * Matches the longest of the values. Numbers and short values must stand alone, so `test` is not found in `latest`. It also
 * matches placeholders, so that no value is found inside of one.
 */
function patternOf(values: readonly string[]): RegExp {
  const alternatives = values
    .toSorted((a, b) => b.length - a.length)
    .map((value) => {
      const exact = RegExp.escape(value)
      if (/^\d+$/.test(value)) return `(?<!\\d)${exact}(?!\\d)`
      return value.length < shortestInWord ? `(?<![a-zA-Z\\d])${exact}(?![a-zA-Z\\d])` : exact
    })
  return new RegExp(['\\{env\\.[\\w|]+\\}', ...alternatives].join('|'), 'g')
}

/** A flag or variable whose value is a password. The token of an etcd cluster is only its name. */
const passwordName = [
  /--(?:(?!no-|ask-)(?:\w+-){0,3}password|requirepass|(?:api-|auth-|access-)?token|api-key)[= ]/,
  /(?:PASSWORD|(?<!CLUSTER_)TOKEN|(?<![^\s;"'])[Pp]assword)=/,
]
  .map(({ source }) => source)
  .join('|')

/** In each pattern, the first group is what precedes the password. Placeholders are no passwords. */
const passwordPatterns = [
  // `://USER:PASSWORD@`. Digits before a slash or a comma are a port.
  /(:\/\/[^\0- :/@"[]{0,256}:)(?!\d+[/,?'])((?:(?!:\/\/|\{[\w.|-]+(?: in [^{}]+)?\})[^\0- "]){1,1024})(?=@)/g,
  /([?&](?:password|passwd|token|access_token|api_?key|secret)=)((?:(?!\{[\w.|-]+(?: in [^{}]+)?\})[^\0- "'&])+)/gi,
  ...['"', "'"].map(
    (quote) =>
      new RegExp(
        String.raw`((?:${passwordName})${quote})(?![-$\s])((?:(?!\{[\w.|-]+(?: in [^{}]+)?\})[^\0-\x1f${quote}\\]){1,1024})(?=${quote})`,
        'g',
      ),
  ),
  new RegExp(String.raw`((?:${passwordName})["']?)(?![-$])((?:(?!\{[\w.|-]+(?: in [^{}]+)?\})[^\0- "';])+)`, 'g'),
  /(authorization["']?: ?["']?(?:bearer|basic) )([\w.~+/=-]{8,})/gi,
]

function replacePasswords(text: string, replace: (password: string) => string): string {
  const replaced = (_found: string, before: string, password: string): string => before + replace(password)
  return passwordPatterns.reduce((current, pattern) => current.replace(pattern, replaced), text)
}
