/** The sections of an International Patient Summary: the lines that each shows, and what it cites. */
import { emergencyKindOf } from '../emergency-kind.ts'
import type { RecordFacts } from '../facts.ts'
import { distinct, lookUp, textAt, type Json } from '../json.ts'
import { text } from '../words/words.ts'
import { withCommonRemark } from './common-remarks.ts'
import type { Fact, Line, Summary } from './types.ts'

const CODES = {
  alerts: '104605-1',
  allergies: '48765-2',
  medicines: '10160-0',
  conditions: '11450-4',
  results: '30954-2',
  vitals: '8716-3',
  directives: '42348-3',
  // The IPS lets its section of directives cite no order, observation or diagnosis.
  orders: '75320-2',
  devices: '46264-8',
  pregnancy: '10162-6',
  vaccinations: '11369-6',
  procedures: '47519-4',
  history: '11348-0',
}
export type Section = keyof typeof CODES

const REQUIRED: readonly Section[] = ['allergies', 'medicines', 'conditions']
const BY_TYPE: Readonly<Record<string, Section>> = {
  Flag: 'alerts',
  Consent: 'directives',
  Device: 'devices',
  DeviceUseStatement: 'devices',
}
const UNAVAILABLE = {
  coding: [
    { system: 'http://terminology.hl7.org/CodeSystem/list-empty-reason', code: 'unavailable' },
  ],
}

export const loinc = (code: string): Json => ({ coding: [{ system: 'http://loinc.org', code }] })

export function narrative(lines: readonly string[]): Json {
  const escaped = (line: string): string =>
    line
      .replaceAll(/[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu, ' ')
      .replaceAll('&', '&amp;')
      .replaceAll('<', '&lt;')
      .replaceAll('>', '&gt;')
  const body = lines.map((line) => `<p>${escaped(line)}</p>`).join('')
  return { status: 'generated', div: `<div xmlns="http://www.w3.org/1999/xhtml">${body}</div>` }
}

/**
 * Chooses the section that cites a record. A section may cite only some types, so a record can
 * stand in another section than its line.
 */
export function chooseSection(
  { json = {}, kind }: RecordFacts,
  isHistory: boolean,
): Section | undefined {
  const byType = lookUp(BY_TYPE, textAt(json, 'resourceType'))
  if (byType) return byType
  const list = emergencyKindOf(json)
  if (list === 'code-status') return 'orders'
  if (kind === 'conditions' && isHistory) return 'history'
  if (list === 'allergy') return 'allergies'
  if (list === 'pregnancy' && kind === 'results') return 'pregnancy'
  return kind in CODES ? (kind as Section) : undefined
}

/** The texts of a list, below what holds for all of it. */
function listTexts(facts: readonly Fact[]): string[] {
  const { remark, lines } = withCommonRemark(facts)
  return [remark, ...lines.map((line) => line.text)].filter(Boolean)
}

/** A narrative has no headings, so each of these lines must say by itself that it is not current. */
const noLongerListedText = (line: Fact): string => `${text.lists.noLongerListed}: ${line.text}`

function sectionTexts(summary: Summary, cautions: readonly string[]): Record<Section, string[]> {
  const { codeStatus, alerts, implants, pregnancy, results, notes, conflicts } = summary
  const texts = (...lists: Line[][]): string[] => lists.flat().map((line) => line.text)
  const linesOfKind = (kind: Fact['kind']): Fact[] =>
    [...results.filter(({ isReport }) => !isReport), ...notes].filter((one) => one.kind === kind)
  const heading = texts(codeStatus, alerts, implants, pregnancy, linesOfKind('other'), conflicts)
  return {
    alerts: [...cautions, ...heading, text.ips.caution],
    allergies: texts(summary.allergies, linesOfKind('allergies')),
    medicines: [
      ...listTexts(summary.medicines),
      ...texts(linesOfKind('medicines')),
      ...summary.noLongerListed.map(noLongerListedText),
    ],
    conditions: [...listTexts(summary.problems), ...texts(linesOfKind('conditions'))],
    results: distinct(texts(summary.reports, summary.cultures, linesOfKind('results'))),
    vitals: texts(linesOfKind('vitals')),
    directives: texts(codeStatus),
    orders: [],
    devices: texts(implants),
    pregnancy: texts(pregnancy),
    vaccinations: texts(summary.vaccinations),
    procedures: texts(summary.operations),
    history: texts(summary.pastIllnesses, summary.visitDiagnoses),
  }
}

/** Builds the Composition's sections. An empty one is left out, unless the IPS requires it. */
export function buildSections(
  summary: Summary,
  cautions: readonly string[],
  cited: (section: Section) => Json[],
): Json[] {
  const titles = { ...text.ips, ...text.lists.sections }
  const lines = sectionTexts(summary, cautions)
  return (Object.keys(CODES) as Section[]).flatMap((name): Json[] => {
    const entry = cited(name)
    const hasEntries = entry.length > 0
    const hasLines = Boolean(lines[name][0])
    const placeholder = hasEntries ? text.lists.seeAlerts : text.ips.empty
    const shown = narrative(hasLines ? lines[name] : [placeholder])
    const section = { title: titles[name], code: loinc(CODES[name]), text: shown }
    if (hasEntries) return [{ ...section, entry }]
    if (REQUIRED.includes(name)) return [{ ...section, emptyReason: UNAVAILABLE }]
    return hasLines ? [section] : []
  })
}
