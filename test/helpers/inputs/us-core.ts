// Derives searches from US Core's CapabilityStatement, and works out their answers from the input.
// It imports nothing from the product, and takes no path from the definitions that the product reads.
import { readFileSync } from 'node:fs'

const DAY_MS = 86_400_000

/** Reads US Core's statement for servers, the chart of its test patient, and its other examples. */
export function readUsCore(folder) {
  const read = (name) => readFileSync(`${folder}/${name}`, 'utf8').trim()
  const { entry } = JSON.parse(read('uscore_bundle_patient_client_test.json'))
  // The Bundles are examples of answers, and the other two show Patient/example a second time.
  const examples = read('examples.ndjson')
    .split('\n')
    .map((line) => JSON.parse(line))
    .filter(
      ({ resourceType, id }) => resourceType !== 'Bundle' && id !== 'example-targeted-provenance',
    )
  return {
    required: JSON.parse(read('CapabilityStatement-us-core-server.json')),
    patient: entry.map(({ resource }) => resource),
    examples,
  }
}

/** The elements that parameters cover. Any other parameter is its element's name in kebab case. */
const PATHS = {
  _id: 'id',
  patient: 'subject patient beneficiary',
  date: `date period effectiveDateTime effectivePeriod effectiveInstant occurrenceDateTime
    performedDateTime performedPeriod`,
  name: 'name alias',
  family: 'name.family',
  birthdate: 'birthDate',
  'death-date': 'deceasedDateTime',
  'onset-date': 'onsetDateTime onsetPeriod',
  'abatement-date': 'abatementDateTime abatementPeriod',
  'asserted-date': 'condition-assertedDate.valueDateTime',
  'target-date': 'target.dueDate',
  'address-city': 'address.city',
  'address-state': 'address.state',
  'address-postalcode': 'address.postalCode',
  'discharge-disposition': 'hospitalization.dischargeDisposition',
  authored: 'authored authoredOn',
  authoredon: 'authoredOn',
  location: 'location.location',
  medication: 'medicationReference',
  participant: 'participant.member',
  period: 'context.period',
  role: 'participant.role',
}

export function valuesOf(resource, name) {
  const paths = PATHS[name] ?? name.replace(/-(.)/g, (_, letter) => letter.toUpperCase())
  const step = (values, key) =>
    values.flatMap(
      (each) => each[key] ?? each.extension?.filter(({ url }) => url.endsWith(`/${key}`)) ?? [],
    )
  return paths.split(/\s+/).flatMap((path) => path.split('.').reduce(step, [resource]))
}

const isExpected = ({ extension = [] }) =>
  extension.some(({ valueCode }) => valueCode === 'SHALL' || valueCode === 'SHOULD')

/** For one entry of `rest.resource`: each SHALL and SHOULD search, as a list of its parameters. */
export function searchesOf({ searchParam = [], extension = [] }) {
  const combinations = extension
    .filter((each) => each.url.endsWith('search-parameter-combination') && isExpected(each))
    .map((each) => each.extension.filter(({ url }) => url === 'required'))
    .map((list) => list.map((each) => searchParam.find(({ name }) => name === each.valueString)))
  return [...searchParam.filter(isExpected).map((each) => [each]), ...combinations]
}

const escaped = (text) => text.replace(/[\\|,$]/g, '\\$&')

function codesIn(value) {
  if (typeof value === 'string') return [{ code: value }]
  return (value.coding ?? [value])
    .map((each) => ({ system: each.system, code: each.code ?? each.value }))
    .filter(({ code }) => code !== undefined)
}

const TEXTS = 'family given prefix suffix city line district state postalCode country text'
const textsIn = (value) =>
  typeof value === 'string' ? [value] : TEXTS.split(' ').flatMap((key) => value[key] ?? [])

/** The first and the last millisecond. */
function spanOf(value) {
  if (typeof value !== 'string') {
    const { start, end } = value
    return [start ? spanOf(start)[0] : -Infinity, end ? spanOf(end)[1] : Infinity]
  }
  const first = Date.parse(value)
  if (value.includes('T')) return [first, first + (value.includes('.') ? 0 : 999)]
  const [year, month = 12, day] = value.split('-').map(Number)
  return [first, (day ? first + DAY_MS : Date.UTC(year, month)) - 1]
}

/** Each gives ways to ask for `value`, as the text and a test of a value. The first finds `value`. */
const WAYS = {
  token(value, others) {
    const [own] = codesIn(value)
    if (own === undefined) return []
    const has = (test) => (each) => codesIn(each).some(test)
    const code = escaped(own.code)
    const other = others.flatMap(codesIn).find((each) => each.code !== own.code)?.code ?? 'none'
    const inSystem = (system) => [
      `${system}|${code}`,
      has((each) => each.code === own.code && each.system === system),
    ]
    return [
      [code, has((each) => each.code === own.code)],
      [`${escaped(other)},${code}`, has((each) => [own.code, other].includes(each.code))],
      [escaped(other), has((each) => each.code === other)],
      ...(own.system ? [own.system, 'urn:example:other'].map(inSystem) : []),
    ]
  },
  string: (value) =>
    textsIn(value)
      .slice(0, 1)
      .flatMap((text) => [text, text.slice(0, 4).trim().toUpperCase(), `${text}q`])
      .map((text) => [
        escaped(text),
        (each) => textsIn(each).some((part) => part.toLowerCase().startsWith(text.toLowerCase())),
      ]),
  reference(value) {
    const name = value.reference ?? value
    if (typeof name !== 'string') return []
    const texts = value.reference ? [name.split('/')[1], name] : [name]
    const same = (each) => (each.reference ?? each) === name
    return [...texts.map((text) => [text, same]), ['none', () => false]]
  },
  date(value) {
    const [first, last] = spanOf(value)
    const time = [first, last].find(Number.isFinite)
    if (time === undefined) return []
    // No input has this second, so each comparison with it is strict.
    const near = (days) => (Math.floor(time / DAY_MS) + days) * DAY_MS + 41_237_000
    const compare = (prefix, ms) => [
      prefix + new Date(ms).toISOString().replace('.000Z', '+00:00'),
      (each) => (prefix[0] === 'g' ? spanOf(each)[1] > ms : spanOf(each)[0] < ms),
    ]
    const within = (each) =>
      value.includes('T')
        ? spanOf(each)[0] >= first && spanOf(each)[1] <= last
        : [each.start ?? each, each.end ?? each].every((end) => String(end).startsWith(value))
    return [
      ...(typeof value === 'string' ? [[value, within]] : []),
      compare('gt', near(-1)),
      compare('le', near(1)),
      compare('ge', near(1)),
      compare('lt', near(-1)),
    ]
  },
}

/**
 * The names of the parameters that only filter the records of a chart that the search has named.
 * The others also decide where the gateway looks, or need references resolved.
 */
export function plainFiltersOf(search) {
  if (!search.some(({ name }) => name === 'patient')) return []
  return search
    .filter(({ name, type }) => ['token', 'date'].includes(type) && name !== 'code')
    .map(({ name }) => name)
}

/**
 * Queries with the ids that they must find among `resources`, which are of one type. The values are
 * those of the first resource that has them all. A parameter that is in `varied` or `fixed` is asked
 * in one way. The others are added to `varied`.
 */
export function casesOf(parameters, resources, varied, fixed = []) {
  const waysIn = (resource) =>
    parameters.map(({ name, type }) => {
      const [value] = valuesOf(resource, name)
      const others = resources.flatMap((each) => valuesOf(each, name))
      return value === undefined ? [] : WAYS[type](value, others)
    })
  const sample = resources.find((each) => waysIn(each).every(({ length }) => length > 0))
  if (sample === undefined) return []
  const ways = waysIn(sample)
  const plain = ways.map(([first]) => first)
  const variants = parameters.flatMap(({ name }, at) =>
    varied.has(name) || fixed.includes(name)
      ? []
      : ways[at].slice(1).map((way) => plain.with(at, way)),
  )
  for (const { name } of parameters) if (!fixed.includes(name)) varied.add(name)
  return [plain, ...variants].map((chosen) => ({
    query: String(new URLSearchParams(parameters.map(({ name }, at) => [name, chosen[at][0]]))),
    ids: resources
      .filter((each) =>
        parameters.every(({ name }, at) => valuesOf(each, name).some(chosen[at][1])),
      )
      .map(({ id }) => id)
      .sort(),
  }))
}
