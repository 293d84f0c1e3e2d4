/** Checks what was read from a trial file, and gives the protocol or the reported outcomes. */
import type { Static, TSchema } from 'typebox'
import { Value } from 'typebox/value'
import { utf8Bytes } from '../../../primitives/bytes.ts'
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import {
  OUTCOME_RANKS,
  type Outcome,
  type TrialField,
  type TrialProtocol,
} from '../../../primitives/trial-protocol.ts'
import { invalidFile } from './errors.ts'
import { faultOfForms } from './form-rules.ts'
import { DOCUMENT_BYTES_MAX, outcomesSchema, protocolSchema, type TrialFile } from './schema.ts'

type Unchecked<T> = { readonly [K in keyof T]?: T[K] | undefined }
export type DraftOutcome = Unchecked<Outcome> & Pick<Outcome, 'rank'>

export interface TrialDraft {
  readonly protocol: Unchecked<Omit<TrialProtocol, 'outcomes'>> & {
    readonly outcomes: readonly DraftOutcome[]
  }
  /** Undefined for a registry record without results. */
  readonly reported: readonly DraftOutcome[] | undefined
  /** Members' names or numbers. */
  readonly sites?: readonly string[] | undefined
  readonly windowDays?: number | undefined
}

/** Undefined for blank text. The same words give the same hash, however an editor saved them. */
export const tidy = (text: string | number | undefined): string | undefined =>
  text?.toString().normalize('NFC').replaceAll(/\r\n?/g, '\n').trim() || undefined

const boundOf = (bound: number | string): number | string =>
  Number.isSafeInteger(bound) ? bound : String(bound)

const withTextFractions = ({ min, max, ...field }: TrialField): TrialField => ({
  ...field,
  ...(min !== undefined && { min: boundOf(min) }),
  ...(max !== undefined && { max: boundOf(max) }),
})

export function draftOfFile(file: TrialFile): TrialDraft {
  const outcomes = OUTCOME_RANKS.flatMap((rank) =>
    (file.outcomes[rank] ?? []).map(({ measure, timeFrame, description }) => ({
      rank,
      measure: tidy(measure),
      timeFrame: tidy(timeFrame),
      description: tidy(description),
    })),
  )
  const list = (items: readonly (string | number)[] = []): string[] =>
    items.flatMap((item) => tidy(item) ?? [])
  const protocol = {
    nct: tidy(file.nct)?.toUpperCase(),
    name: tidy(file.name),
    title: tidy(file.title),
    summary: tidy(file.summary),
    eligibility: tidy(file.eligibility),
    conditions: list(file.conditions),
    interventions: list(file.interventions),
    start: tidy(file.start),
    completion: tidy(file.completion),
    outcomes,
    forms: file.forms?.map((form) => ({ ...form, fields: form.fields.map(withTextFractions) })),
  }
  const { sites, windowDays } = file
  return { protocol, reported: outcomes, sites: sites && list(sites), windowDays }
}

const RULES: Readonly<Record<string, string>> = {
  nct: 'must be NCT and eight digits',
  name: 'must start with a letter or digit, and have at most 64 characters and no @',
}

/** Leaves out undefined fields. */
function checked<S extends TSchema>(schema: S, draft: unknown, what: string): Static<S> {
  const json = JSON.stringify(draft)
  if (utf8Bytes(json).length > DOCUMENT_BYTES_MAX)
    throw invalidFile(`the text of ${what} is longer than ${DOCUMENT_BYTES_MAX / 1024} KiB`)
  const value: unknown = JSON.parse(json)
  if (Value.Check(schema, value)) return value
  const [fault] = Value.Errors(schema, value)
  const path = fault?.instancePath.slice(1) ?? ''
  throw invalidFile(`${path === '' ? what : `${path} of ${what}`} ${RULES[path] ?? fault?.message}`)
}

export function protocolOf({ protocol }: TrialDraft): TrialProtocol {
  if ((protocol.nct ?? protocol.name) === undefined)
    throw invalidFile('the protocol needs an NCT number (`nct`) or a short `name`')
  for (const key of ['start', 'completion'] as const) {
    const date = protocol[key]
    if (date === undefined) continue
    const day = date + '-01'.repeat(Math.max(0, 3 - date.split('-').length))
    if (maybeDayNumber(day) === undefined)
      throw invalidFile(`${key} must be a date such as 2026-03-09, 2026-03 or 2026`, { date })
  }
  const fault = faultOfForms(protocol.forms)
  if (fault !== undefined) throw invalidFile(fault)
  return checked(protocolSchema, protocol, 'the protocol')
}

export function reportedOf({ reported }: TrialDraft): Outcome[] {
  if (reported === undefined) throw invalidFile('the record has no resultsSection')
  return checked(outcomesSchema, reported, 'the reported outcomes')
}
