/** Groups patients' notes into persons. A name never links two accounts; only their notes do. */
import { wordsOf } from '../../clinical/names.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { NoteContent } from '../../privacy/patient-note.ts'

export interface OpenedNote {
  /** The sender. */
  readonly account: Uint8Array
  readonly content: NoteContent
}

/** Two accounts are one person only if a note of each names the other. */
export function linkAccounts<T extends OpenedNote>(notes: readonly T[]): T[][] {
  const bySender = Map.groupBy(notes, ({ account }) => toHex(account))
  const named = new Map(
    [...bySender].map(([sender, list]) => [
      sender,
      new Set(list.flatMap(({ content }) => content.accounts.map(toHex))),
    ]),
  )
  const waiting = new Set(bySender.keys())
  const persons: T[][] = []
  for (const first of waiting) {
    const person = new Set([first])
    // The loop also visits what it adds.
    for (const account of person) {
      waiting.delete(account)
      for (const other of named.get(account)!) if (named.get(other)?.has(account)) person.add(other)
    }
    persons.push([...person].flatMap((account) => bySender.get(account)!))
  }
  return persons
}

/**
 * Whether `query` is at least 8 digits of the sender's account id, or each of its words is a whole
 * word of the name or birth date. Case and accents do not count.
 */
export function matchesNote({ account, content }: OpenedNote, query: string): boolean {
  const digits = /^([0-9a-f]{8,64})(?:…|\.\.\.)?$/.exec(query.trim().toLowerCase())?.[1]
  if (digits !== undefined) return toHex(account).startsWith(digits)
  const dates: string[] = query.match(/\d{4}-\d{2}(?:-\d{2})?/g) ?? []
  if (!dates.every((date) => content.birthDate.startsWith(date))) return false
  const wanted = wordsOf(query)
  const own = wordsOf(`${content.name} ${content.birthDate}`)
  return wanted.length > 0 && wanted.every((word) => own.includes(word))
}
