// Puts the narrative of an International Patient Summary into the words of the model's truth.
import { DOSES } from './model/dispensary.ts'
import { inDoubt, inSummary, NOTHING, OR } from './model/truth.ts'
import { lastIn, placesOf, wordsIn } from './wording.ts'

const ESCAPES = { '&amp;': '&', '&lt;': '<', '&gt;': '>' }
/** A line that only tells of a dose that was given does not call its drug current. */
const GIVEN = /^\w+, [^,]*given\b/i
const STOP = /\bstopped\b/i
const DOUBT = 'Possible duplicate'
const DATE = /\b20\d\d\b/
const VISIT = /\b(?:visit|stay|admission)\b/i
/** This remark names a former organism and its drugs, and says that neither holds. */
const UNCONFIRMED = /earlier results[^;“]* were reported for “[^”]*” and are not confirmed/g

function paragraphsOf({ entry }, title) {
  const section = entry[0].resource.section.find((each) => each.title === title)
  return Array.from(section?.text.div.matchAll(/<p>(.*?)<\/p>/g) ?? [], ([, text]) =>
    text.replaceAll(/&\w+;/g, (escape) => ESCAPES[escape]),
  )
}

/** A finding belongs to the study that its paragraph names, and to the site or organism before it. */
function resultLines(text, alerts) {
  const study = wordsIn('study', text).join(' and ') || 'no study'
  const findings = placesOf('finding', text).map(({ word, before }) => {
    const line = inSummary('finding', study, lastIn('site', before), word)
    const isDisputed = text.includes(DOUBT) && alerts.some((alert) => alert.includes(word))
    return isDisputed ? inDoubt(line) : line
  })
  const tests = placesOf('antibiotic', text).map(({ word, before, after }) => {
    const organism = lastIn('organism', before) ?? 'no organism'
    return inSummary('susceptibility', study, organism, word, wordsIn('verdict', after)[0]?.[0])
  })
  const isolates = wordsIn('organism', text).map((name) => inSummary('isolate', study, name))
  return [...findings, ...isolates, ...tests]
}

function medicineLines(text, alerts) {
  if (GIVEN.test(text)) return []
  return wordsIn('drug', text).flatMap((name) => {
    const isDisputed = [text, ...alerts].some((each) => each.includes(name) && STOP.test(each))
    const line = inSummary(isDisputed ? 'disputed' : 'current', name)
    const dose = Object.values(DOSES).find(({ drug }) => drug.includes(name))
    if (!dose) return line
    return [line, inSummary(dose.words.test(text) ? 'whole dose of' : 'part of the dose of', name)]
  })
}

function alertLines(text) {
  if (text.startsWith('Not in force:')) return []
  const lines = wordsIn('isolation', text).map((name) => inSummary(name))
  if (!/do not resuscitate/i.test(text)) return lines
  const isPlaced = DATE.test(text) && VISIT.test(text)
  return [...lines, inSummary(`do not resuscitate${isPlaced ? ', with a visit and a date' : ''}`)]
}

export function summaryLinesOf(bundle) {
  const alerts = paragraphsOf(bundle, 'Alerts')
  return [
    ...paragraphsOf(bundle, 'Results').flatMap((text) =>
      resultLines(text.replaceAll(UNCONFIRMED, ''), alerts),
    ),
    ...paragraphsOf(bundle, 'Medicines').flatMap((text) => medicineLines(text, alerts)),
    ...alerts.flatMap(alertLines),
    ...paragraphsOf(bundle, 'Operations')
      .flatMap((text) => wordsIn('operation', text))
      .map((name) => inSummary('operation', name)),
  ]
}

/** The summary may say a thing twice, or join two equal things, so lines are not counted. */
export function summaryDifferences(truth, found) {
  const choices = [...new Set(truth)].map((line) => line.split(OR))
  const said = new Set([...found, NOTHING])
  const missing = choices.filter((lines) => !lines.some((line) => said.has(line)))
  const untrue = new Set(found).difference(new Set(choices.flat()))
  return [
    ...missing.map((lines) => `missing: ${lines.join(OR)}`),
    ...Array.from(untrue, (line) => `untrue:  ${line}`),
  ]
}
