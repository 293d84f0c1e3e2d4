// Writes the SQL for an ATLAS definition over OMOP-like tables, in the steps of OHDSI's circe:
// code sets, primary events, qualified events and inclusion rules. It shares no code with Stele.

/** `event` holds the rows of all clinical tables. Days are Julian day numbers. */
export const TABLES = `
CREATE TABLE concept_ancestor (ancestor INT, descendant INT, PRIMARY KEY (ancestor, descendant));
CREATE TABLE maps_to (source INT, target INT, PRIMARY KEY (target, source));
CREATE TABLE item (codeset INT, concept INT, excluded INT, descendants INT, mapped INT);
CREATE TABLE codeset (id INT, concept INT, PRIMARY KEY (id, concept));
CREATE TABLE person (id INTEGER PRIMARY KEY, year_of_birth INT, gender INT);
CREATE TABLE observation_period (person INTEGER PRIMARY KEY, start_day INT, end_day INT,
  first_visit INT);
CREATE TABLE event (id INTEGER PRIMARY KEY, person INT, domain TEXT, concept INT, source INT,
  start_day INT, end_day INT, number REAL, unit INT, answer INT, visit INT);
CREATE INDEX by_person ON event (person, domain);`

export const CODESETS = `
WITH own AS (
  SELECT codeset, concept, excluded, mapped FROM item
  UNION SELECT codeset, descendant, excluded, mapped
    FROM item JOIN concept_ancestor ON ancestor = concept WHERE descendants
), covered AS (
  SELECT codeset, concept, excluded FROM own
  UNION SELECT codeset, source, excluded FROM own JOIN maps_to ON target = concept WHERE mapped
)
INSERT INTO codeset SELECT codeset, concept FROM covered WHERE NOT excluded
  EXCEPT SELECT codeset, concept FROM covered WHERE excluded`

export const DOMAINS = {
  ConditionOccurrence: 'Condition',
  DrugExposure: 'Drug',
  ProcedureOccurrence: 'Procedure',
  Measurement: 'Measurement',
  Observation: 'Observation',
  VisitOccurrence: 'Visit',
  Death: 'Death',
}

const all = (parts) => `(${parts.filter(Boolean).join(' AND ') || 'TRUE'})`
const among = (column, concepts) => `${column} IN (${concepts.map((each) => each.CONCEPT_ID)})`
const inSet = (column, id) => `${column} IN (SELECT concept FROM codeset WHERE id = ${id})`
const endDay = (row) => `coalesce(${row}.end_day, ${row}.start_day + 1)`

function range(column, { Op, Value, Extent }) {
  const literal = (value) => (typeof value === 'string' ? `'${value}'` : value)
  if (Op.endsWith('bt'))
    return `${column} ${Op === 'bt' ? '' : 'NOT'} BETWEEN ${literal(Value)} AND ${literal(Extent)}`
  const sign = { lt: '<', lte: '<=', eq: '=', '!eq': '<>', gt: '>', gte: '>=' }[Op]
  return `${column} ${sign} ${literal(Value)}`
}

function conceptTests(fields, row) {
  return Object.entries(fields).flatMap(([name, id]) => {
    if (id === null) return []
    if (name === 'CodesetId') return [inSet(`${row}.concept`, id)]
    return name.endsWith('SourceConcept') ? [inSet(`${row}.source`, id)] : []
  })
}

function attributes(fields, row, options) {
  const tests = {
    Age: (value) => range(`strftime('%Y', ${row}.start_day) - person.year_of_birth`, value),
    Gender: (value) => among('person.gender', value),
    OccurrenceStartDate: (value) => range(`date(${row}.start_day)`, value),
    ValueAsNumber: (value) => range(`${row}.number`, value),
    ValueAsConcept: (value) => among(`${row}.answer`, value),
    Unit: (value) => among(`${row}.unit`, value),
    CorrelatedCriteria: (value) => group(value, row, options),
    // The rank is taken among the rows of the code set, before any other attribute is tested.
    First: () => `${row}.id = (SELECT f.id FROM event f WHERE f.person = person.id
      AND f.domain = ${row}.domain AND ${all(conceptTests(fields, 'f'))}
      ORDER BY f.start_day, f.id ${options.ties} LIMIT 1)`,
  }
  return Object.entries(fields).map(([name, value]) => {
    if (!value || value.length === 0 || /CodesetId|SourceConcept|TypeExclude/.test(name)) return ''
    if (!(name in tests)) throw new Error(`no SQL is written for ${name}`)
    return tests[name](value)
  })
}

function criterion(written, row, options) {
  const [[table, fields]] = Object.entries(written)
  if (!(table in DOMAINS)) throw new Error(`no SQL is written for ${table}`)
  const domain = `${row}.domain = '${DOMAINS[table]}'`
  return all([domain, ...conceptTests(fields, row), ...attributes(fields, row, options)])
}

function correlated(each, index, options) {
  const { StartWindow, EndWindow, Occurrence, IgnoreObservationPeriod } = each
  const row = `${index}a`
  const within = ({ Start, End, UseIndexEnd }, usesEnd) => {
    const day = usesEnd ? endDay(row) : `${row}.start_day`
    const origin = UseIndexEnd ? endDay(index) : `${index}.start_day`
    const bound = ({ Days, Coeff }, sign) => {
      if (Days !== undefined && Days !== null) return `${day} ${sign} ${origin} + ${Days * Coeff}`
      return IgnoreObservationPeriod ? '' : `${day} ${sign} op.${Coeff < 0 ? 'start' : 'end'}_day`
    }
    return all([bound(Start, '>='), bound(End, '<=')])
  }
  const tests = all([
    `${row}.person = person.id`,
    !IgnoreObservationPeriod && `${row}.start_day BETWEEN op.start_day AND op.end_day`,
    within(StartWindow, StartWindow.UseEventEnd),
    EndWindow && within(EndWindow, EndWindow.UseEventEnd ?? true),
    each.RestrictVisit && `${row}.visit = ${index}.visit`,
    criterion(each.Criteria, row, options),
  ])
  const column = { START_DATE: 'start_day', VISIT_ID: 'visit' }[Occurrence.CountColumn] ?? 'concept'
  const counted = Occurrence.IsDistinct ? `DISTINCT ${row}.${column}` : '*'
  const sign = ['=', '<=', '>='][Occurrence.Type]
  return `(SELECT count(${counted}) FROM event ${row} WHERE ${tests}) ${sign} ${Occurrence.Count}`
}

function group(written, index, options) {
  const { Type, Count, CriteriaList = [], DemographicCriteriaList = [], Groups = [] } = written
  const members = [
    ...CriteriaList.map((each) => correlated(each, index, options)),
    ...DemographicCriteriaList.map((each) => all(attributes(each, index, options))),
    ...Groups.map((each) => group(each, index, options)),
  ]
  if (members.length === 0 || written === options.without) return 'TRUE'
  const needed = {
    ALL: `= ${members.length}`,
    ANY: '> 0',
    AT_LEAST: `>= ${Count}`,
    AT_MOST: `<= ${Count}`,
  }
  return `(${members.map((each) => `(${each})`).join(' + ')} ${needed[Type]})`
}

/**
 * Selects each patient's first day in the cohort. `without` is a group that counts as met, and
 * `ties` orders the rows of one day by their ids.
 */
export function cohortSql(definition, { without = undefined, ties = 'ASC' } = {}) {
  const { PrimaryCriteria, AdditionalCriteria, InclusionRules } = definition
  const { PriorDays, PostDays } = PrimaryCriteria.ObservationWindow
  const options = { without, ties }
  const step = (from, tests, { Type }) => `MATERIALIZED (
    SELECT * FROM event WHERE id IN (SELECT id FROM (
      SELECT e.id, row_number() OVER (PARTITION BY e.person
        ORDER BY e.start_day ${Type === 'Last' ? 'DESC' : 'ASC'}, e.id ${ties}) AS ordinal
      FROM ${from} e JOIN person ON person.id = e.person
        JOIN observation_period op ON op.person = e.person
      WHERE ${all(tests)}) WHERE ${Type === 'All' ? 'TRUE' : 'ordinal = 1'}))`
  const entries = PrimaryCriteria.CriteriaList.map((each) => criterion(each, 'e', options))
  const primary = [
    `(${entries.join(' OR ')})`,
    `op.start_day + ${PriorDays} <= e.start_day AND e.start_day + ${PostDays} <= op.end_day`,
    // A study finds the history before the first visit, but does not count it as time observed.
    PriorDays > 0 && `op.first_visit + ${PriorDays} <= e.start_day`,
  ]
  // Circe applies the second limit only if there are additional criteria.
  const qualified = AdditionalCriteria
    ? step('primary_event', [group(AdditionalCriteria, 'e', options)], definition.QualifiedLimit)
    : '(SELECT * FROM primary_event)'
  const rules = InclusionRules.map(({ expression }) => group(expression, 'e', options))
  return `WITH primary_event AS ${step('event', primary, PrimaryCriteria.PrimaryCriteriaLimit)},
    qualified_event AS ${qualified},
    included_event AS ${step('qualified_event', rules, definition.ExpressionLimit)}
    SELECT person, date(min(start_day)) AS day FROM included_event GROUP BY person`
}
