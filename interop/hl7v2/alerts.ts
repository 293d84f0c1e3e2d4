/** Maps the resuscitation status and the isolation that an ADT message states to Flags. */
import { FULL_CODE, LIMITED_CODE, RESUSCITATION } from '../../clinical/terminology/conditions.ts'
import { extractTerms, isAbout, type Topic } from '../../clinical/terminology/topics.ts'
import { textAt, textsAt } from '../../clinical/json.ts'
import type { AlertStatement } from '../conversion.ts'
import { ALERT_FIELD_SYSTEM, isResuscitationField } from '../updates/alert-fields.ts'
import type { Chart } from './chart.ts'
import { concept } from './codes.ts'
import { CLEARED, type Element } from './json.ts'
import { named, type Segment } from './message.ts'

/** The names of isolation, and of the infections that senders give for it. They are model-labelled. */
const ISOLATION: Topic = {
  names: `iso, isol[a-z]*, aislamiento, quarantine, contact, droplets?, airborne, aerosol, enteric,
    ^respiratory( precautions?)?$, ^protective( environment| precautions?)?$, neutropeni[ac],
    barrier, mrsa, vre, esbl, cre, cpe, mdro, c diff[a-z]*, cdiff, covid[0-9]*, tb, tuberculosis`,
  unless: 'lens(es)?, dermatitis, social, family, visitors?',
}
const NO_ISOLATION =
  /^(?:no|none|not?[ -].*(?:isol|precaution|required|needed).*|(?:standard|universal|routine)(?: precautions?)?)$|\b(?:discontinued|ended|lifted|cleared|removed|cancell?ed|negative|not (?:required|needed))\b/i
const NO_DIRECTIVE = /^(?:n|no|none|no (?:advanced? )?directives?(?: on file)?)$/i
/** HL7's table 0434, which says how ill the patient is. */
const PATIENT_CONDITION = /^(?:[ACOPSU]|satisfactory|critical|other|poor|stable|unknown)$/i
/** Directives that say nothing about resuscitation, and answers that name none. */
const OTHER_DIRECTIVE =
  /^(?:y|yes|u|unk|unknown|lw|d?poa)$|living will|attorney|proxy|surrogate|organ don|on file/i

/** How the values of one kind of field are read. */
interface Kind {
  readonly category: string
  /** Gives the words of the Flag, or undefined if the value is not of this kind. */
  readonly wordsFor: (value: Element) => string | undefined
  /** Matches the words by which a sender says that there is nothing. */
  readonly denial: RegExp
  /** Matches the known values of such a field that are about something else. */
  readonly otherMatter: RegExp
}

const sentWords = (value: Element): string => textAt(value, 'text', 'coding.code')

const RESUSCITATION_KIND: Kind = {
  category: 'Resuscitation status',
  denial: NO_DIRECTIVE,
  otherMatter: OTHER_DIRECTIVE,
  wordsFor(value) {
    const words = sentWords(value)
    const terms = extractTerms(value, textsAt(value, 'coding.code'))
    if (![LIMITED_CODE, FULL_CODE, RESUSCITATION].some((topic) => isAbout(topic, terms)))
      return undefined
    return /^dnr$/i.test(words) ? 'Do not resuscitate' : words
  },
}
const ISOLATION_KIND: Kind = {
  category: 'Isolation',
  denial: NO_ISOLATION,
  otherMatter: PATIENT_CONDITION,
  wordsFor(value) {
    const words = sentWords(value)
    if (!isAbout(ISOLATION, extractTerms(value, textsAt(value, 'coding.code')))) return undefined
    return /isolat|precaution|aislamiento/i.test(words) ? words : `Isolation: ${words}`
  },
}

/** HL7 has precautions in PV2-41 and the patient's condition in PV2-42. Senders put isolation in both. */
const FIELDS = [
  { name: 'PV2', field: 45, kind: RESUSCITATION_KIND },
  { name: 'PD1', field: 15, kind: RESUSCITATION_KIND },
  { name: 'PV2', field: 41, kind: ISOLATION_KIND },
  { name: 'PV2', field: 42, kind: ISOLATION_KIND },
] as const

/** A value that is charted, with the words of its Flag. */
interface Alert {
  readonly value: Element
  readonly words: string
}

/**
 * Adds a Flag for each field that states an alert, unless `withoutNewTypes`. Returns what each field
 * that was sent says, by which the update rules end earlier Flags.
 */
export function addAlerts(
  chart: Chart,
  visitKey: string,
  withoutNewTypes: boolean,
): AlertStatement[] {
  const time = chart.recorded ?? chart.times.dateTime(chart.segments[0]!, 7)
  return FIELDS.flatMap(({ name, field, kind }) => {
    const [segment] = named(chart.segments, name)
    if (!segment || !isStated(segment, field)) return []
    const position = `${name}-${field}`
    const { alerts, isDenial, others } = readField(chart, segment, field, kind)
    const hasOnlyOthers = others.length > 0 && alerts.length === 0 && !isDenial
    // "Living will" or "Stable" is about something else, and so takes nothing back.
    if (hasOnlyOthers && others.every((each) => kind.otherMatter.test(each))) return []
    const words = alerts.map((each) => each.words).join(', ')
    // An isolation ends with its visit, so one without a visit would never end.
    const lacksVisit = !isResuscitationField(position) && !chart.encounter
    if (words && lacksVisit) chart.omit(position, `${position} names no visit`)
    else if (words && withoutNewTypes)
      chart.omit(position, `charting ${position} needs the scope Flag.c`)
    else if (words) {
      const flag = {
        status: 'active',
        category: [
          { coding: [{ system: ALERT_FIELD_SYSTEM, code: position }], text: kind.category },
        ],
        // The codings of one concept must mean the same, so several values keep only their words.
        code: { ...(alerts.length === 1 && alerts[0]!.value), text: words },
        subject: chart.subject,
        period: { start: time, end: CLEARED },
        encounter: chart.encounter,
      }
      chart.add('Flag', [chart.encounter && visitKey, position], flag)
    }
    return [{ field: position, words, isDenial, isUnread: hasOnlyOthers, time }]
  })
}

/** Whether a field says anything. An empty one does if it is `""`, or if its sender omits nothing. */
const isStated = (segment: Segment, field: number): boolean =>
  segment.all(field).length > 0 ||
  segment.cleared(field) !== undefined ||
  segment.first(field).sender.snapshots === true

/** Reads the values of a field, and reports one that is neither an alert nor its denial. */
function readField(
  chart: Chart,
  segment: Segment,
  field: number,
  kind: Kind,
): { alerts: Alert[]; isDenial: boolean; others: string[] } {
  const position = `${segment.name}-${field}`
  const alerts: Alert[] = []
  const others: string[] = []
  let isDenial = false
  for (const value of segment.all(field).map((each) => concept(each))) {
    if (value === undefined) continue
    const words = kind.wordsFor(value)
    const isCondition = position === 'PV2-42' && PATIENT_CONDITION.test(sentWords(value))
    if (kind.denial.test(sentWords(value))) isDenial = true
    else if (words) alerts.push({ value, words })
    else {
      others.push(sentWords(value))
      if (!isCondition)
        chart.omit(position, `${position} names no ${kind.category.toLowerCase()} that is known`)
    }
  }
  return { alerts, isDenial, others }
}
