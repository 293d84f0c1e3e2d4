// Plans the cases. A case depends only on the seed and its number, so it can be repeated alone.
import { chooser } from '../helpers/choose.ts'
import { CLOSINGS } from './closings.ts'
import { ROUTES } from './routes.ts'

const known = (route, kind, closings, more) =>
  closings.map((closing) => ({ route, kind, closing, ...more }))

const ERASED_OR_DELETED = ['she erases the record', 'the hospital deletes it']
const ERASED_OR_WITHDRAWN = ['she erases the record', 'the hospital withdraws it']

/** Faults of release 0.3.0, with which every run begins. Their messages hold only the one fact. */
export const KNOWN_CASES = [
  ...known('ORU by $ingest', 'result', ERASED_OR_DELETED),
  ...known('C-CDA by $ingest', 'problem', ['she erases the record']),
  ...known('ORU by $ingest', 'result', [
    'she has refused its code',
    'she has refused its type',
    'she has forbidden collecting its code',
    'the application gets only other types',
    'she erases the record and its copies',
  ]),
  // Before the closing, an ordinary consent must open this discharge letter and its PDF.
  ...known('uploaded Binary', 'letter', ERASED_OR_DELETED, { isThorough: true }),
  ...known('catalogue Medication', 'prescription', [
    'she erases the record',
    'it is sent at level R',
  ]),
  ...known('conditional update', 'result', ERASED_OR_WITHDRAWN, { statusAgain: 410 }),
  ...known('conditional create', 'result', ERASED_OR_WITHDRAWN, { statusAgain: 410 }),
  ...known('$import', 'problem', ['she erases everything']),
  ...known('ORU by $ingest', 'result', ['she erases everything']),
  ...known('Binary in the chart', 'letter', ERASED_OR_WITHDRAWN, { isHasty: true }),
]

/** So that even a short run has each worklist and application, names, a move, a merge and a return. */
const FIXED_CASES = [
  ...KNOWN_CASES,
  ...known('worklist entry', 'visit', ['she erases the record'], { siblingKind: 'task' }),
  ...known('worklist entry', 'task', ['she stops sharing'], { siblingKind: 'appointment' }),
  ...known("patient's application", 'result', ['she erases the record'], { siblingKind: 'letter' }),
  ...known("clinician's application", 'problem', ['she refuses its topic']),
  ...known('problem that a prescription names', 'problem', [
    'she erases the record',
    'she refuses its code',
  ]),
  ...known('ORU of a moved visit', 'result', ['she refuses a doctor, and erases everything']),
  ...known('ORU that a merged duplicate has too', 'result', ['she erases everything']),
]

function fits({ route, kind, closing }) {
  const { needs, fits: holds = () => true } = CLOSINGS[closing]
  const { lacks = [], suits = () => true } = ROUTES[route]
  return !lacks.includes(needs) && suits(CLOSINGS[closing]) && holds(ROUTES[route], route, kind)
}

const COMBINATIONS = Object.entries(ROUTES)
  .flatMap(([route, { kinds }]) => kinds.map((kind) => ({ route, kind })))
  .flatMap((each) => Object.keys(CLOSINGS).map((closing) => ({ ...each, closing })))
  .filter(fits)

/** Draws among the least used routes and closings, so that a short run has most of them. */
export function planCases(seed: number, count: number) {
  const choose = chooser(seed)
  const pick = (list) => list[choose(list.length)]
  const uses = new Map()
  const usesOf = (name) => uses.get(name) ?? 0
  // A pair comes again only after all others.
  const weightOf = ({ route, closing }) =>
    usesOf(route) + usesOf(closing) + 1000 * usesOf(route + closing)

  function draw() {
    const least = Math.min(...COMBINATIONS.map(weightOf))
    const drawn = pick(COMBINATIONS.filter((each) => weightOf(each) === least))
    return {
      ...drawn,
      siblingKind: pick(ROUTES[drawn.route].kinds),
      isHasty: choose(3) === 0,
      isThorough: choose(8) === 0,
      hasVolumes: choose(6) === 0,
    }
  }

  return Array.from({ length: count }, (_, index) => {
    const plan = FIXED_CASES[index] ?? draw()
    const { route, kind, closing } = plan
    for (const name of [route, closing, route + closing]) uses.set(name, usesOf(name) + 1)
    return { ...plan, seed, index, title: `case ${index}: ${kind}, ${route}; ${closing}` }
  })
}
