/** The notes on what the conditions and responses of a file leave unchecked. */

import { plural } from '../../../base/text/plural.ts'

const sentences = {
  inconclusive: (count: string, code: string) => `${count} with the status ${code} counted as a timeout`,
  noStatus: (count: string) => `${count} without a known status counted as a timeout`,
  unexplained: (count: string) =>
    `the refusal of ${count} was not checked, as no condition explains it; pass --fields replaces=NAME if a field holds the expected tag`,
  noCondition: (count: string) =>
    `the condition of ${count} was not checked, as it is empty or of an unknown kind; write 0 for create-if-absent`,
  zero: (count: string) =>
    `the expected version 0 of ${count} was read as an unused field, as conditional writes have their own function`,
  unclearZero: (count: string) =>
    `the expected version 0 of ${count} was not checked, as it may mean an absent key or the first version; write if_none_match "*" for create-if-absent`,
  list: (count: string) => `the condition of ${count} has several tags, so it only counted as "the key exists"`,
  returned: (count: string, field: string) =>
    `${field} of ${count} was read as the tag that the write returned; pass --fields replaces=NAME if the write expected it`,
  tombstone: (count: string) =>
    `the condition of ${count} was not checked, as it may name the version of a deleted key`,
  weak: (count: string) => `the refusal of ${count} was not checked, as a weak ETag need not match`,
  omitted: (count: string, field: string) => `${field} is never false, so ${count} without it counted as refused`,
  silent: (count: string) => `${count} with a condition did not say whether it was applied, and counted as a timeout`,
  alwaysDone: (count: string, field: string) =>
    `whether ${count} found a value was not checked, as ${field} is the same for all deletes; record it as "found", or pass --fields result:FUNCTION=found`,
  noFlag: (count: string) =>
    `whether ${count} found a value was not checked, as only other deletes say so; record false, too`,
  created: (count: string) => `201 may not mean that the key was absent, so that was not checked for ${count}`,
  swap: (count: string) => `${count} that returned a value counted as a compare-and-set from the previous value`,
  emptyBody: (count: string) =>
    `a read that succeeded without a value counted as one of an absent key, for ${count}; pass --fields f:NAME=head if a function returns no value`,
  noValue: (count: string) =>
    `the value that ${count} read was not checked, as the response only shows that the key existed`,
}

export class Remarks {
  readonly #counts = new Map<
    string,
    { readonly about: keyof typeof sentences; readonly field: string; count: number }
  >()

  /** `undefined` if no single entry states how all operations were read. */
  readonly #meanings = new Map<string, string | undefined>()

  /** Records how one operation was read, as an entry of the mapping. */
  readAs(subject: string, meaning: string | undefined): void {
    const agrees = !this.#meanings.has(subject) || this.#meanings.get(subject) === meaning
    this.#meanings.set(subject, agrees ? meaning : undefined)
  }

  addEntries(entries: Record<string, string>): void {
    for (const [subject, meaning] of this.#meanings) if (meaning !== undefined) entries[subject] ??= meaning
  }

  add(about: keyof typeof sentences, field = ''): void {
    const known = this.#counts.get(about + field) ?? { about, field, count: 0 }
    known.count++
    this.#counts.set(about + field, known)
  }

  notes(): readonly string[] {
    return Array.from(this.#counts.values(), ({ about, field, count }) =>
      sentences[about](plural(count, 'operation'), field),
    )
  }
}
