// Holds the outcome of a request against the model, in both directions.
import { chartOf, recordOf } from './charts.ts'
import { openEmergency } from './family.ts'
import { familyLevel, opens } from './reading.ts'

/** Of a large chart, this many evenly spread entries are judged. */
const SAMPLE = 24

const sampleOf = (list) => list.filter((_, at) => at % Math.ceil(list.length / SAMPLE) === 0)

function describe({ record, number, sections: [labels], state }, { purpose, capacity }) {
  const what = `${state} record ${record.key.slice(0, 8)}, version ${number}, level ${labels.level}`
  return `the ${what}, for ${purpose} as ${capacity}`
}

/** A request for one record names no capacity. It follows from the purpose and the state. */
function askedOf(facts, { call, by: requester, args, events }) {
  if (call === 'access.requestHit') return { ...events.decision, capacity: events.opened.capacity }
  if (call === 'access.requestChart' || call === 'access.requestVolume')
    return { ...args, requester, sections: args.part === 'body' ? [0, 1] : [0] }
  const { subject, purpose, record } = args
  const asked = { ...args, requester, isFormatOne: record.slice(32) !== subject.slice(0, 32) }
  if (purpose === 'BTG' && openEmergency(facts, subject, requester))
    return { ...asked, capacity: 'emergency' }
  return { ...asked, capacity: familyLevel(facts, asked) ? 'guardian' : 'self' }
}

/** What a permit opened. `closed()` describes an entry of it that the model does not open now. */
export function opened(facts, sent) {
  const { decision, opened: event } = sent.events
  const chart = chartOf(facts, decision.subject)
  const versions = event
    ? event.packs.flatMap(({ pack, slots }) => slots.map((slot) => chart.slots.get(pack + slot)))
    : [recordOf(chart, decision.record)?.versions[decision.version - 1]]
  const first = askedOf(facts, sent)
  function closed() {
    if (versions.includes(undefined)) return 'an entry that does not exist'
    // The recheck of a single record works out its capacity again.
    const ways = [
      first,
      askedOf(facts, sent),
      ...(sent.call === 'access.request' ? [{ ...first, capacity: 'self' }] : []),
    ]
    const wrong = sampleOf(versions).find(
      (each) => !ways.some((way) => opens(facts, way, each, 'may')),
    )
    return wrong && describe(wrong, first)
  }
  return { versions, closed }
}

function selected(chart, { call, args, events }) {
  if (call === 'access.request') {
    const versions = recordOf(chart, args.record)?.versions ?? []
    if (!versions.every(({ isPlain }) => isPlain)) return []
    return versions.filter(({ number }) => number === (args.version || versions.length))
  }
  // The model does not know where a volume ends. It judges a whole walk.
  if (call === 'access.requestVolume') return []
  const { classes, keys, changedAfter, after } = args.selection
  if (changedAfter > 0n || after !== null || events.opened?.more) return []
  const named = new Set(keys)
  return [...chart.records.values()]
    .filter(({ key }) => named.size === 0 || named.has(key))
    .map(({ versions }) => versions.at(-1))
    .filter(
      ({ isPacked, sections }) =>
        isPacked && (classes.length === 0 || classes.includes(sections[0].class)),
    )
}

/** Describes an entry that the request had to open, and did not. */
export function owed(facts, sent, permit) {
  const isKeyReused = facts.readerKeys.has(sent.args.readerKey)
  facts.readerKeys.add(sent.args.readerKey)
  if (sent.call === 'access.requestHit' || (sent.call === 'access.request' && isKeyReused))
    return undefined
  const asked = askedOf(facts, sent)
  const given = new Set(permit?.versions)
  const others = selected(chartOf(facts, asked.subject), sent).filter((each) => !given.has(each))
  const missing = sampleOf(others).find((each) => opens(facts, asked, each, 'must'))
  return missing && describe(missing, asked)
}
