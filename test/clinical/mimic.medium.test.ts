// Goal: the summary is true for every patient of the MIMIC-IV demo.
// Only `summarize` comes from the product. Ingredients are looked up in the Drug Ontology.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import t from 'tap'
import { summarize } from '../../client/summary/index.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { bySize } from '../helpers/runner/size.ts'

const MIMIC = corpusPath('mimic')
const TERMINOLOGY = corpusPath('terminology')
const DAY_MS = 86_400_000
const LIST_TYPES = new Set(['Encounter', 'MedicationStatement'])

const linesOf = (path) => gunzipSync(readFileSync(path)).toString().trim().split('\n')
const tableOf = (name) =>
  linesOf(join(TERMINOLOGY, `dron-${name}.tsv.gz`)).map((line) => line.split('\t'))
const wordsOf = (name) => name.toLowerCase().match(/[a-z]+\d*/g) ?? []
const idOf = (reference) => reference?.reference.split('/')[1]
const displayOf = (concept) => concept.coding[0].display.trim().toLowerCase()

/** The ingredients that each ingredient's name and each brand's name stands for. */
function readOntology() {
  const labels = new Map(tableOf('ingredient').map(([id, label]) => [id, wordsOf(label).join(' ')]))
  const inForm = Map.groupBy(tableOf('clinical_drug_form_ingredient'), ([form]) => form)
  const formOf = new Map(tableOf('clinical_drug').map(([id, , form]) => [id, form]))
  const known = new Map()
  for (const [, label, drug] of tableOf('branded_drug')) {
    const brand = wordsOf(/\[(.*)\]$/.exec(label)?.[1] ?? '').join(' ')
    const parts = inForm.get(formOf.get(drug))?.map(([, id]) => labels.get(id))
    if (parts && !(known.get(brand)?.length < parts.length)) known.set(brand, parts)
  }
  for (const rows of inForm.values())
    for (const [, id] of rows) known.set(labels.get(id), [labels.get(id)])
  return known
}

/** Salts and the fluids that carry a drug. They count only if a name has nothing else. */
const CARRIERS =
  /^(?:sodium|potassium|calcium|citrate|acetate|sulfate|phosphate|succinate|fumarate|sodium chloride|dextrose|glucose|water)$/

/** The longest known phrases of a name, or else its first word. */
function ingredientsOf(name, known) {
  const words = wordsOf(
    name
      // A glucose meter is no glucose, and an insulin needle no insulin.
      .replace(/^.*\b(meter|needle)s?\b.*$/i, '$1')
      // The ontology has "MG" as a brand, and reads "vitamin B-12" as vitamin B.
      .replace(/\dmg\b/gi, '')
      .replace(/vitamin b-12/gi, 'cyanocobalamin')
      .replace(/insulin asp prt/i, 'Novolog Mix')
      .replace(/vitamin d-?3/i, 'cholecalciferol')
      .replace(/insulin (?:-|human) regular/i, 'insulin regular human'),
  )
  const found = new Set()
  for (let at = 0; at < words.length; at++) {
    const phrase = [3, 2, 1]
      .map((n) => words.slice(at, at + n))
      .find((each) => known.has(each.join(' ')))
    if (!phrase) continue
    for (const each of known.get(phrase.join(' '))) found.add(each)
    at += phrase.length - 1
  }
  const active = [...found].filter((each) => !CARRIERS.test(each))
  return (active.length > 0 ? active : [...found]).sort().join(' + ') || words[0]
}

/** Undefined for an administration that has only the pharmacy's code. */
function drugName(json, byId) {
  const drug = json.resourceType === 'Medication' ? json : byId.get(idOf(json.medicationReference))
  if (drug?.ingredient)
    return drug.ingredient
      .map((each) => drugName(byId.get(idOf(each.itemReference)), byId))
      .join(' and ')
  const isName = ({ system }) => system.endsWith('medication-name')
  if (drug) return drug.identifier.find(isName)?.value
  const { text, coding = [] } = json.medicationCodeableConcept ?? {}
  return text ?? coding.find(isName)?.code ?? coding[0]?.display
}

/** Names of one drug that the ontology does not connect. Model-labelled. */
const SYNONYMS = {
  'acetylsalicylic acid': 'aspirin',
  aspir: 'aspirin',
  'bis ethylhexyl sulfosuccinate': 'docusate',
  'cyclopentyl hydroxy phenylacetic acid dimethyl pyrrolidin iumyl ester': 'glycopyrrolate',
  divalproex: 'valproate',
  'estrogens + estrogens conjugated usp': 'estrogens',
  'heparin porcine': 'heparin',
  nacl: 'sodium chloride',
  paracetamol: 'acetaminophen',
  pethidine: 'meperidine',
  'r adrenaline': 'epinephrine',
  sennosides: 'senna',
  thyroxine: 'levothyroxine',
  torasemide: 'torsemide',
  valproic: 'valproate',
}

/** The patient's records, and the shared ones that they cite. */
function withCited(own, byId) {
  const all = new Set(own)
  for (const { medicationReference, ingredient = [] } of all)
    for (const reference of [medicationReference, ...ingredient.map((each) => each.itemReference)])
      if (reference) all.add(byId.get(idOf(reference)))
  return [...all]
}

/** The methods of the corpus that say that no dose was given. */
const NO_DOSE = /^(?:Not |Hold Dose|Stopped|Confirmed)|Flushed/
const isNotGiven = ({ dosage }) => NO_DOSE.test(dosage?.method?.coding[0].code ?? '')
const timeOf = (json) =>
  Date.parse(json.authoredOn ?? json.effectiveDateTime ?? json.effectivePeriod?.start)

/** Whether a record is a dose that was given, or an order with an amount that took effect. */
function hasDose(json) {
  const { start, end } = json.dispenseRequest?.validityPeriod ?? {}
  if (json.status === 'stopped' && Date.parse(end) < Date.parse(start)) return false
  const amount = json.dosage?.dose ?? json.dosageInstruction?.[0].doseAndRate?.[0].doseQuantity
  return amount !== undefined && amount.unit !== 'dose' && !isNotGiven(json)
}

const cites = (line, { id }) => line.records.some(({ record }) => record === id)

t.test('all patients', { skip: !(MIMIC && TERMINOLOGY) && CORPUS_ABSENT }, async (t) => {
  const known = readOntology()
  const all = readdirSync(MIMIC)
    .filter((name) => name.endsWith('.gz'))
    .flatMap((name) => linesOf(join(MIMIC, name)).map((line) => JSON.parse(line)))
  const byId = new Map(all.map((each) => [each.id, each]))
  const charts = Map.groupBy(all, (each) =>
    each.resourceType === 'Patient' ? each.id : idOf(each.subject),
  )
  charts.delete(undefined)
  const faults = { joined: new Set(), missing: [], left: [], astray: [], doses: [] }
  const counts = { lines: 0, medicines: 0, unlisted: 0, lastDoses: 0, susceptibilities: 0 }

  const checkLines = ({ medicines, noLongerListed, notes, past }) => {
    for (const line of [...medicines, ...noLongerListed, ...notes, ...past].filter(
      ({ kind }) => kind === 'medicines',
    )) {
      counts.lines += 1
      const names = new Set(
        line.records.flatMap(({ record }) => drugName(byId.get(record), byId) ?? []),
      )
      // A source that writes "ingredient [Brand]" says that the brand is that ingredient.
      const brands = [...names].map((name) => /\[(.*)\]$/.exec(name)?.[1])
      const drugs = new Set(
        [...names]
          .filter((name) => !brands.includes(name))
          .map((name) => ingredientsOf(name, known))
          .map((each) => SYNONYMS[each] ?? each),
      )
      if (drugs.size > 1)
        faults.joined.add(`${[...drugs].sort().join(' / ')}: ${[...names].sort().join(' / ')}`)
    }
  }
  const checkHomeMedicines = (own, { medicines }) => {
    const taken = own.filter(({ resourceType }) => resourceType === 'MedicationStatement')
    const last = taken.toSorted(
      (a, b) => Date.parse(b.dateAsserted) - Date.parse(a.dateAsserted),
    )[0]
    for (const each of taken.filter(({ context }) => idOf(context) === idOf(last.context))) {
      counts.medicines += 1
      const [word] = wordsOf(drugName(each, byId))
      if (!medicines.some((line) => cites(line, each) && wordsOf(line.text).includes(word)))
        faults.missing.push(`${each.id} ${word}`)
    }
  }
  const checkUnlisted = (own, { medicines, noLongerListed }) => {
    const taken = own
      .filter(({ resourceType }) => resourceType === 'MedicationStatement')
      .toSorted((a, b) => Date.parse(b.dateAsserted) - Date.parse(a.dateAsserted))
    const lists = [...Map.groupBy(taken, ({ context }) => idOf(context)).values()]
    const ingredients = (each) =>
      ingredientsOf(drugName(each, byId), known)
        .split(' + ')
        .map((name) => SYNONYMS[name] ?? name)
    const onLastTwo = new Set(lists.slice(0, 2).flat().flatMap(ingredients))
    for (const each of taken.filter((one) => !medicines.some((line) => cites(line, one)))) {
      counts.unlisted += 1
      const isShown = noLongerListed.some((line) => cites(line, each))
      if (!isShown || lists.length < 3 || ingredients(each).some((name) => onLastTwo.has(name)))
        faults.left.push(`${each.id} ${drugName(each, byId)}: ${ingredients(each)}`)
    }
  }
  const checkDoses = (own, { medicines, noLongerListed, notes, past }) => {
    const drugOf = (json) => {
      const name = drugName(json, byId) ?? drugName(byId.get(idOf(json.request)) ?? {}, byId)
      const drug = name && ingredientsOf(name, known)
      return SYNONYMS[drug] ?? drug
    }
    const doses = Map.groupBy(own.filter(hasDose), drugOf)
    for (const { name, dosage, records, doseRecords = [] } of [...medicines, ...noLongerListed]) {
      const shown = doseRecords.map(({ record }) => byId.get(record))
      const listed = records.map(({ record }) => byId.get(record)).find((each) => each.dateAsserted)
      const ofDrug = (listed && doses.get(drugOf(listed))) ?? []
      const fault = (what) => faults.doses.push(`${listed?.id} ${name}: ${what}`)
      if (shown.some(isNotGiven)) fault('not given')
      if (dosage === '' && ofDrug.length > 0) fault('has a dosage')
      if (!dosage.startsWith('last known')) continue
      counts.lastDoses += 1
      const isOfShownOrder = ({ request }) => shown.some(({ id }) => id === idOf(request))
      const later = ofDrug.find((each) => timeOf(each) > timeOf(shown[0]) && !isOfShownOrder(each))
      if (later) fault(`${drugName(later, byId)} ${later.id} is later`)
    }
    for (const { text, date, records } of [...notes, ...past]) {
      const sources = records.filter((each) => each.date === date)
      const isFalse = sources.every(({ record }) => isNotGiven(byId.get(record)))
      if (isFalse && text.includes('Medicine given')) faults.doses.push(text)
    }
  }
  const checkSusceptibilities = (own, { cultures }) => {
    for (const each of own.filter(({ meta }) => meta.profile[0].endsWith('micro-susc'))) {
      counts.susceptibilities += 1
      const organism = byId.get(idOf(each.derivedFrom[0]))
      const culture = cultures.find((line) => cites(line, organism))
      const isThere = culture?.susceptibilities.some(
        ({ drug, value }) =>
          drug.toLowerCase() === displayOf(each.code) &&
          value.toLowerCase().includes(displayOf(each.valueCodeableConcept)),
      )
      if (!isThere || culture.name.toLowerCase() !== displayOf(organism.code))
        faults.astray.push(each.id)
    }
  }

  for (const [at, own] of [...charts.values()].entries()) {
    const records = withCited(own, byId).map((json) => ({ json, source: 'BIDMC', record: json.id }))
    const endMs = Math.max(...own.flatMap(({ period }) => (period ? Date.parse(period.end) : [])))
    // The years are shifted into the future. Usually each whole chart is read at one of the two times.
    const times = [Date.parse('2026-12-31'), endMs + DAY_MS]
    const wholeTimes = bySize({ usual: [times[at % 2]], full: times })
    const ofLists = records.filter(({ json }) => LIST_TYPES.has(json.resourceType))
    for (const nowMs of times) {
      const isWhole = wholeTimes.includes(nowMs)
      const summary = summarize(isWhole ? records : ofLists, { nowMs })
      checkLines(summary)
      checkHomeMedicines(own, summary)
      checkUnlisted(own, summary)
      if (isWhole) checkDoses(own, summary)
      if (isWhole) checkSusceptibilities(own, summary)
    }
  }
  t.equal(charts.size, 51)
  t.ok(
    Object.values(counts).every((count) => count > 100),
    JSON.stringify(counts),
  )
  t.strictSame([...faults.joined].sort(), [], 'no line joins different ingredients')
  t.strictSame(faults.missing, [], 'every home medicine of the last visit is shown')
  t.strictSame(faults.left, [], 'only what the last two lists omit is no longer listed')
  t.strictSame(faults.doses, [], 'a last dose is the last, and a given one was given')
  t.strictSame(faults.astray, [], 'every susceptibility stands with its organism')
})
