/** Makes the patient's screens speak of the ward, and not of "you", while her chart is open (ADR 0158). */
import type { OpenWard } from '../app/session.ts'
import { text as activity } from '../text/activity.ts'
import { text as entry } from '../text/activity-entry.ts'
import { text as emergency } from '../text/emergency.ts'
import { text as home } from '../text/home.ts'
import { text as homeCards } from '../text/home-cards.ts'
import { text as leftOut } from '../text/chart/left-out.ts'
import { text as summary } from '../text/chart/summary.ts'
import { text as records } from '../text/records.ts'
import { text as requests } from '../text/requests.ts'
import { text as sharing } from '../text/sharing.ts'
import { text as steps } from '../text/sharing-steps.ts'
import { wardWords } from '../text/ward-words.ts'

const CATALOGUES = {
  activity,
  entry,
  emergency,
  home,
  homeCards,
  leftOut,
  records,
  requests,
  sharing,
  steps,
  summary,
}
const OWN_WORDS = Object.fromEntries(
  Object.entries(CATALOGUES).map(([name, words]) => [name, { ...words }]),
)

type Words = Readonly<Record<string, unknown>>
type Some<T> = T extends string | readonly unknown[] | ((...values: never[]) => unknown)
  ? T
  : { readonly [K in keyof T]?: Some<T[K]> | undefined }

const isGroup = (value: unknown): value is Words =>
  typeof value === 'object' && !Array.isArray(value)

function overlay(own: Words, other: Words): Words {
  const merged = Object.entries(own).map(([key, words]) => {
    const replacement = other[key] ?? words
    return [key, isGroup(words) && isGroup(replacement) ? overlay(words, replacement) : replacement]
  })
  return Object.fromEntries(merged)
}

/** Call it before the screens are drawn for another person. Undefined brings her own words back. */
export function speakAbout(ward: OpenWard | undefined): void {
  const replaced: Some<typeof CATALOGUES> = ward ? wardWords(ward) : {}
  const words = overlay(OWN_WORDS, replaced)
  for (const [name, catalogue] of Object.entries(CATALOGUES)) Object.assign(catalogue, words[name])
}
