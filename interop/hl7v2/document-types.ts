/**
 * Gives a document the type that US Core requires: a LOINC code, or else the code for "unknown".
 */
import { LOINC, TERMINOLOGY } from './codes.ts'
import type { Element } from './json.ts'

/** The kinds of HL7 table 0270, each with a word that its name must have. */
const NOTES = [
  { kind: 'CN', code: '11488-4', name: /consult/i },
  { kind: 'DI', code: '18748-4', name: /imaging/i },
  { kind: 'DS', code: '18842-5', name: /discharge/i },
  { kind: 'HP', code: '34117-2', name: /history|H ?& ?P/i },
  { kind: 'OP', code: '11504-8', name: /operat/i },
  { kind: 'PN', code: '28570-0', name: /procedure/i },
  { kind: 'PR', code: '11506-3', name: /progress/i },
] as const

/**
 * Adds the standard coding after the sender's. The update rules know a document by its first code
 * or its words, so words alone gain no code.
 */
export function withStandardType(type: Element | undefined): Element | undefined {
  const coding = (type?.['coding'] ?? []) as Element[]
  if (coding.length === 0 || coding.some(({ system }) => system === LOINC)) return type
  const sent = coding.find(({ system }) => system === `${TERMINOLOGY}/v2-0270`)
  const words = String(type?.['text'] ?? '')
  // Sites give these letters other meanings, such as PN for a progress note.
  const code = NOTES.find(
    ({ kind, name }) => kind === sent?.['code'] && (words === '' || name.test(words)),
  )?.code
  const standard = code
    ? { system: LOINC, code }
    : { system: `${TERMINOLOGY}/v3-NullFlavor`, code: 'UNK' }
  return { ...type, coding: [...coding, { ...standard, userSelected: false }] }
}
