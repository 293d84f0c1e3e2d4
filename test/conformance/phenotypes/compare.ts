// Compares the cohort and index days of imported definitions with those of an SQL query. Stele gets
// made-up Athena files and FHIR records, and SQLite gets the same facts as OMOP-like tables.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { gunzipSync } from 'node:zlib'
import { importDefinition } from '../../../add-ons/studies/datasets/atlas/import.ts'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { expandConceptSets } from '../../../add-ons/studies/datasets/vocabulary/expand.ts'
import { factsOfBundle } from '../../datasets/studies/sources.ts'
import { athenaFiles } from '../../datasets/vocabulary/athena-files.ts'
import { corpusPath } from '../../helpers/corpus.ts'
import { randomFrom } from '../../helpers/crash-file-system.ts'
import { CODESETS, cohortSql, TABLES } from './cohort-sql.ts'
import { bundleOf, makePatient } from './made-up-patients.ts'
import { makeVocabulary } from './made-up-vocabulary.ts'

export const LIBRARY = corpusPath('phenotypes/cohorts.ndjson.gz')
/** Definitions with nested rules, and 964, whose concept set spans two domains. */
export const COMPARED = [
  47, 56, 207, 251, 261, 267, 325, 334, 731, 735, 782, 828, 857, 921, 928, 938, 964, 1021, 1022,
  1053, 1095,
].map(String)
const BATCH_PATIENTS = 80
const PATIENTS_MAX = 400

function insert(db, table, rows) {
  if (rows.length === 0) return
  const statement = db.prepare(`INSERT OR IGNORE INTO ${table} VALUES (${rows[0].map(() => '?')})`)
  for (const row of rows) statement.run(...row.map((cell) => cell ?? null))
}

function storeVocabulary(db, { ConceptSets }, { ancestors, relationships }) {
  const items = ConceptSets.flatMap(({ id, expression }) =>
    expression.items.map(({ concept, isExcluded, includeDescendants, includeMapped }) =>
      [id, concept.CONCEPT_ID, isExcluded, includeDescendants, includeMapped].map((each) =>
        Number(each ?? 0),
      ),
    ),
  )
  const valid = relationships.flatMap(([from, to, , invalid]) => (invalid ? [] : [[from, to]]))
  db.exec(TABLES)
  insert(db, 'concept_ancestor', ancestors)
  insert(db, 'maps_to', valid)
  insert(db, 'item', items)
  db.exec(CODESETS)
}

function storePatient(db, id, { year, gender, events }) {
  const days = events.map(({ start }) => start)
  const visits = events.filter(({ domain }) => domain === 'Visit').map(({ start }) => start)
  const rows = events.map(({ domain, code, start, end, number, unit, answer }) => {
    const concept = code.standard ?? code.id
    return [null, id, domain, concept, code.id, start, end, number, unit?.id, answer?.id, null]
  })
  insert(db, 'person', [[id, year, gender]])
  insert(db, 'observation_period', [
    [id, Math.min(...days), Math.max(...days), Math.min(...visits)],
  ])
  insert(db, 'event', rows)
}

/** Every inclusion rule, the additional criteria and every nested group, with its path. */
function rulesIn(value, path = '') {
  if (typeof value !== 'object' || value === null) return []
  const inner = Object.entries(value).flatMap(([key, each]) => rulesIn(each, `${path}/${key}`))
  const members = [value.CriteriaList, value.DemographicCriteriaList, value.Groups]
  const isRule = 'Type' in value && members.some((list) => list?.length > 0)
  return isRule ? [{ path, group: value }, ...inner] : inner
}

/** Adds patients until the cohort is not empty and each rule decides whether someone is in it. */
function populate(db, definition, near, seed) {
  const member = db.prepare('SELECT 1 FROM codeset WHERE id = ? AND concept = ?')
  const world = { near, random: randomFrom(seed), isMember: (set, id) => member.get(set, id) }
  const cohortOf = (options) => {
    const rows = db.prepare(cohortSql(definition, options)).all()
    return new Map(rows.map(({ person, day }) => [person, day]))
  }
  const patients = []
  let idle = rulesIn(definition)
  for (;;) {
    for (let made = 0; made < BATCH_PATIENTS; made++) {
      const patient = { id: patients.length, ...makePatient(definition, world) }
      storePatient(db, patient.id, patient)
      patients.push(patient)
    }
    const days = cohortOf({})
    // ATLAS orders the events of one day by row id, which FHIR records do not have.
    const reversed = cohortOf({ ties: 'DESC' })
    const clear = patients.filter(({ id }) => days.get(id) === reversed.get(id))
    idle = idle.filter(({ group }) => {
      const without = cohortOf({ without: group })
      return clear.every(({ id }) => without.has(id) === days.has(id))
    })
    if ((idle.length === 0 && days.size > 0) || patients.length >= PATIENTS_MAX)
      return { patients: clear.map((each) => ({ ...each, day: days.get(each.id) })), idle }
  }
}

async function importedEngine(definition, vocabulary) {
  const folder = mkdtempSync(join(tmpdir(), 'stele-athena-'))
  try {
    for (const [name, text] of Object.entries(athenaFiles(vocabulary)))
      writeFileSync(join(folder, name), text)
    const options = { name: 's', sites: [1], expand: (sets) => expandConceptSets(sets, { folder }) }
    const { study } = await importDefinition(JSON.stringify(definition), options)
    return await loadEngine(study)
  } finally {
    rmSync(folder, { recursive: true })
  }
}

/** `differences` also names an empty cohort, and each rule that decides nothing. */
export async function compareDefinition({ id, definition }) {
  const vocabulary = makeVocabulary(definition)
  const evaluate = await importedEngine(definition, vocabulary)
  using db = new DatabaseSync(':memory:')
  storeVocabulary(db, definition, vocabulary)
  const { patients, idle } = populate(db, definition, vocabulary.near, Number(id))
  const cohort = patients.filter(({ day }) => day !== undefined).length
  const differences = patients.flatMap((patient) => {
    const outcome = evaluate(factsOfBundle(bundleOf(patient)), { until: '2040-01-01' })
    if (outcome.indexDay === patient.day) return []
    const found = outcome.indexDay ?? `removed by ${outcome.removedBy}`
    return [`patient ${patient.id}: ${found}, but ${patient.day ?? 'not in the cohort'} in SQL`]
  })
  if (cohort === 0) differences.push('the cohort is empty')
  differences.push(...idle.map(({ path }) => `${path} excludes nobody`))
  return { id, patients: patients.length, cohort, differences }
}

export async function compareWithSql(ids = COMPARED) {
  const lines = gunzipSync(readFileSync(LIBRARY)).toString().trim().split('\n')
  const chosen = lines.map((line) => JSON.parse(line)).filter(({ id }) => ids.includes(id))
  const results = []
  for (const each of chosen) results.push(await compareDefinition(each))
  return results
}
