/** Reconciles allergies, medicines and problems. No record ends what another says is current. */
import { groupBy } from '../../primitives/group-by.ts'
import { dosagesOf, endOf, lastDayOf } from './course.ts'
import { dosageKey } from './dosage.ts'
import { hasFlag, reactionsOf, valueOf, type Kind, type RecordFacts } from './items.ts'
import { compare, distinct, joined, textAt, textsAt } from './json.ts'
import { conflictOf, factOf, firstOfEach, flagWords, nameKey, nameOf } from './lines.ts'
import { placeOf, recordWords, sameThings } from './lines.ts'
import { contradicts, deniedBy, standingOf } from './standing.ts'
import { RISKS, type Allergy, type Fact, type Medicine, type Summary } from './types.ts'
import { codeWords, conceptWords, dateWords, folded, instantOf } from './values.ts'
import { inEnglish, text } from './words.ts'

/** Something current. Lists have the newest first. */
interface Thing {
  readonly lead: RecordFacts
  readonly current: readonly RecordFacts[]
  readonly all: readonly RecordFacts[]
  readonly isDisputed: boolean
}

const words = text.summary
const GRAVE =
  /ana(?:ph|f)[yi]la|angio.?o?edema|stevens.johnson|epidermal necrolysis|\b(?:39579001|41291007)\b/i

/** When it was last stated. An onset may lie long before that. */
const statedMs = ({ json, ms }: RecordFacts): number =>
  Math.max(ms, instantOf(textAt(json, 'recordedDate', 'dateAsserted')))

/** Whether a record says that what `lead` calls current is not so. An earlier episode does not. */
function disputes(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean {
  if (hasFlag(other, 'entered-in-error', 'cancelled', 'do-not-perform')) return false
  if (hasFlag(other, 'refuted') || other.kind === 'allergies') return true
  if (other.kind === 'medicines' && !hasFlag(other, 'stopped', 'not-taken')) return false
  // A hospital stops an order when it renews it.
  if (other.source === lead.source) return statedMs(other) > statedMs(lead)
  const ms = Math.max(statedMs(other), instantOf(endOf(other.json!, nowMs) ?? ''))
  return ms >= statedMs(lead) || ms === -Infinity
}

function addDenial(all: RecordFacts[], things: readonly Thing[], summary: Summary): void {
  const lead = all[0]!
  const denied = deniedBy(lead)!
  const date = textAt(lead.json, 'recordedDate') || lead.date
  const against = things.map((each) => each.lead).filter((each) => contradicts(denied, each))
  const isAllergy = lead.kind === 'allergies'
  const name = conceptWords(lead.concept) || (isAllergy ? words.denials[denied]! : lead.title)
  const line = words.stated(name, lead.source, dateWords(date))
  const stated = { ...lead, title: `“${name}”`, date, flags: [] }
  if (against.length > 0) summary.conflicts.push(conflictOf('denial', stated, against))
  const fact = factOf(lead, all, against.length > 0 ? `${line}; ${words.disputed}` : line)
  if (isAllergy) summary.allergies.push({ ...fact, risk: 'denial', reactions: [] })
  else summary.notes.push(fact)
}

/** Returns what is current, and adds the rest to the summary. */
function reconcile(readings: readonly RecordFacts[], nowMs: number, summary: Summary): Thing[] {
  const things: Thing[] = []
  const denials: RecordFacts[][] = []
  for (const all of sameThings(readings)) {
    const by = Object.fromEntries(groupBy(all, (each) => standingOf(each, nowMs)))
    const { current = [], denial = [], note = [], past = [] } = by
    const lead = current.find((each) => !hasFlag(each, 'starts', 'unknown')) ?? current[0]
    const bans = note.filter((each) => hasFlag(each, 'do-not-perform'))
    const last = all.find((each) => !hasFlag(each, 'entered-in-error')) ?? all[0]!
    denials.push(...groupBy(denial, ({ source }) => source).values())
    if (bans[0]) summary.notes.unshift(factOf(bans[0], all))
    else if (!lead && !deniedBy(last))
      summary[note.includes(last) ? 'notes' : 'past'].push(factOf(last, all))
    if (!lead) continue
    const against = past.filter((each) => disputes(each, lead, nowMs))
    const held = current.filter((each) => hasFlag(each, 'on-hold') !== hasFlag(lead, 'on-hold'))
    const others = firstOfEach([...bans, ...against, ...held], ({ source }) => source)
    if (others.length > 0) summary.conflicts.push(conflictOf('status', lead, others))
    things.push({ lead, current, all, isDisputed: others.length > 0 })
  }
  for (const all of denials) addDenial(all, things, summary)
  return things
}

/** Every name under which it is current is shown, so that a wrong match hides nothing. */
function lineOf({ lead, current, all, isDisputed }: Thing, value: string, more: string[]): Fact {
  const named = [lead, ...current].filter(({ title, concept }) => title !== codeWords(concept))
  const [name = nameOf(lead), ...aliases] = firstOfEach(named.map(nameOf), nameKey)
  // One source's doubt does not weaken what another has confirmed.
  const isShared = (code: string): boolean =>
    lead.kind === 'medicines' || current.every((each) => hasFlag(each, code))
  const dangers = current.flatMap((each) => each.flags).filter(({ tone }) => tone === 'danger')
  const own = lead.flags.filter(({ code }) => code !== 'active' && isShared(code))
  const flags = firstOfEach([...dangers, ...own], (flag) => flag.words)
  const also = [aliases[0] ? words.aliases(aliases) : '', isDisputed ? words.disputed : '']
  const line = joined([joined([name, value], ': '), flagWords(flags), ...more, ...also], '; ')
  return { ...factOf(lead, all, line), name, flags, remarks: distinct([...more, ...also]) }
}

/** The worst that any source has recorded counts. */
function allergyOf(thing: Thing): Allergy {
  const all = thing.current.map(({ json }) => json)
  const reactions = firstOfEach(reactionsOf(all), folded)
  const signs = [thing.lead.title, reactions, textsAt(all, 'reaction.manifestation.coding.code')]
  const grades = [...textsAt(all, 'reaction.severity'), ...textsAt(all, 'criticality')]
  if (GRAVE.test(signs.join())) grades.push('grave')
  const risks = RISKS.filter((each) => grades.includes(each))
  const severity = risks.map((each) => words.severities[each]).find(Boolean) ?? ''
  const type = all.every((json) => json!['type'] === 'intolerance') ? words.intolerance : ''
  const notes = distinct(textsAt(all, 'note.text')).map(words.note)
  const fact = lineOf(thing, reactions.join(', '), [severity, type, ...notes])
  return { ...fact, risk: risks[0] ?? 'unknown', reactions }
}

function medicineOf(thing: Thing, summary: Summary): Medicine {
  const { lead, current } = thing
  const dosed = [lead, ...current].filter(({ value }) => value)
  const doses = inEnglish(() => firstOfEach(dosed, ({ json }) => dosageKey(valueOf(json!))))
  // Orders of one day and place, such as a regular dose and one when needed, belong together.
  const differ = distinct(doses.map(placeOf)).length > 1
  if (differ) summary.conflicts.push(conflictOf('dosage', doses[0]!, doses.slice(1)))
  const last = lastDayOf(lead.json!)
  const strengths = firstOfEach([lead, ...current], ({ strength = '' }) => strength).map((each) =>
    each === lead
      ? each.strength
      : each.strength && words.also(`${each.strength} ${placeOf(each)}`),
  )
  const fact = lineOf(thing, lead.value || text.dosage.none, [
    ...strengths.map((each) => each ?? ''),
    lead.date && words.dated(dateWords(lead.date)),
    last && text.upTo(dateWords(last)),
    ...doses.filter((each) => each !== lead).map((each) => words.also(recordWords(each))),
  ])
  return { ...fact, dosage: lead.value, steps: dosagesOf(lead.json!) }
}

function problemOf(thing: Thing): Fact {
  const onsets = thing.current.map(({ json }) => textAt(json, 'onsetDateTime', 'onsetPeriod.start'))
  const [onset] = distinct(onsets).sort()
  const { json, date } = thing.lead
  const when = onset ? words.since(dateWords(onset)) : date && words.dated(dateWords(date))
  const severity = conceptWords(json!['severity'])
  const fact = lineOf(thing, severity, [when])
  return { ...fact, remarks: distinct([severity, ...fact.remarks]) }
}

const SOCIAL =
  /\b(?:(?:un)?employ(?:ed|ment)|labou?r force|educat(?:ed|ion)|criminal record|military service|armed forces)\b/i

/** Work, schooling and the like, which ICD-10 has from Z55 to Z65. */
const isSocial = ({ name, codes }: Fact): boolean =>
  SOCIAL.test(name) ||
  codes.some(({ system, code }) => /icd-10/i.test(system) && /^Z(?:5[5-9]|6[0-5])/.test(code))

export function addLists(readings: readonly RecordFacts[], nowMs: number, summary: Summary): void {
  const byKind = groupBy(readings, ({ kind }) => kind)
  const thingsOf = (kind: Kind): Thing[] => reconcile(byKind.get(kind) ?? [], nowMs, summary)
  for (const each of thingsOf('allergies')) summary.allergies.push(allergyOf(each))
  summary.allergies.sort((a, b) => RISKS.indexOf(a.risk) - RISKS.indexOf(b.risk))
  const medicines = thingsOf('medicines')
  // Tablets of two strengths have two codes, and stay on two lines.
  const leads = medicines.map(({ lead }) => lead).filter(({ concept }) => conceptWords(concept))
  const byName = groupBy(leads, ({ title }) => folded(title).split(/ ?\b\d/)[0])
  for (const [stem, [one, ...others]] of byName)
    if (stem && others.length > 0) summary.conflicts.push(conflictOf('products', one!, others))
  for (const each of medicines) summary.medicines.push(medicineOf(each, summary))
  summary.medicines.sort((a, b) => compare(a.name.toLowerCase(), b.name.toLowerCase()))
  for (const each of thingsOf('conditions')) summary.problems.push(problemOf(each))
  summary.problems.sort((a, b) => Number(isSocial(a)) - Number(isSocial(b)))
}
