/** What a reader must see beside a record's name: its status, and anything that negates it. */
import { text } from '../text/chart.ts'
import { listOf, lookUp, type Json } from './json.ts'
import { codesOf, conceptOrCode, conceptWords, humanize } from './values.ts'

export interface Flag {
  readonly words: string
  readonly tone: 'info' | 'warning' | 'danger'
  /** The record does not state that the thing is so, or that it happened. */
  readonly negates?: true
}

const STATUSES = ['verificationStatus', 'status', 'clinicalStatus', 'lifecycleStatus', 'docStatus']
const USUAL = /^(?:final|finished|current|confirmed|available)$/
const NEGATING = /^(?:entered-in-error|refuted|not-done|not-taken|cancelled|revoked|declined)$/
const CALM = /^(?:active|completed|in-progress|resolved|inactive|amended|corrected)$/

export const statusWords = (code: string): string => lookUp(text.statuses, code) ?? humanize(code)

function statusFlags(value: unknown, isCourse: boolean): Flag[] {
  const codes = codesOf(value).map((code) => code.toLowerCase())
  const code = codes.find((each) => NEGATING.test(each)) ?? codes[0] ?? conceptWords(value)
  if (code === '' || USUAL.test(code) || (code === 'completed' && !isCourse)) return []
  // A code of another system, such as SNOMED, has its meaning in its display.
  const words = /^\d/.test(code) ? conceptOrCode(value) : statusWords(code)
  if (NEGATING.test(code.toLowerCase())) return [{ words, tone: 'danger', negates: true }]
  return [{ words, tone: CALM.test(code) ? 'info' : 'warning' }]
}

export function interpretationWords(value: unknown): string {
  return lookUp(text.interpretations, codesOf(value)[0] ?? '') ?? conceptOrCode(value)
}

export function flagsOf(json: Json): Flag[] {
  // That a prescription or plan is completed means that it is over.
  const isCourse = /^(?:Medication(?:Request|Statement)|CarePlan|Goal)$/.test(
    json['resourceType'] as string,
  )
  const flags = STATUSES.flatMap((key) => statusFlags(json[key], isCourse))
  const add = (words: string, tone: Flag['tone']): number => flags.push({ words, tone })
  const negate = (words: string): number => flags.unshift({ words, tone: 'danger', negates: true })
  if (json['doNotPerform'] === true) negate(text.doNot)
  // Earlier versions of FHIR negate with these.
  if (['notGiven', 'wasNotGiven', 'notDone'].some((key) => json[key] === true))
    negate(text.statuses['not-done'])
  if (listOf(json['modifierExtension']).length > 0) negate(text.modified)
  const { intent } = json
  if (json['resourceType'] !== 'CarePlan' && (intent === 'proposal' || intent === 'plan'))
    add(statusWords(intent), 'warning')
  if (json['active'] === false) add(text.inactive, 'warning')
  if (json['deceasedBoolean'] === true || json['deceasedDateTime']) add(text.died, 'warning')
  if (json['criticality'] === 'high') add(text.highRisk, 'danger')
  for (const each of listOf(json['interpretation'])) {
    const words = interpretationWords(each)
    if (words) add(words, /^(?:N|NEG|ND)$/.test(codesOf(each)[0] ?? '') ? 'info' : 'warning')
  }
  const distinct = [...new Map(flags.map((flag) => [flag.words, flag])).values()]
  // "Active" beside "Ruled out" would read as a contradiction.
  return distinct.some(({ negates }) => negates)
    ? distinct.filter(({ tone }) => tone !== 'info')
    : distinct
}
