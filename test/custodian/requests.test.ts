// Callers and custodians of different releases talk to each other, so no request may change.
// `requests.json` was recorded from the hand-written client and server that the table replaced.
// The files in `../compat/` were recorded from releases 0.4.0 to 0.6.0, for the requests that each added.
// Never record any of them again. A new request needs no entry until it is released.
import { hash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { CustodianLink } from '../../custodian-api/link.ts'
import { REQUESTS } from '../../custodian-api/requests.ts'
import { KEY_REQUESTS } from '../../custodian-api/requests/keys.ts'
import { LABEL_REQUESTS } from '../../custodian-api/requests/labels.ts'
import { PATIENT_REQUESTS } from '../../custodian-api/requests/patients.ts'
import { RECORD_REQUESTS } from '../../custodian-api/requests/records.ts'
import { STATE_REQUESTS } from '../../custodian-api/requests/state.ts'
import { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { doorAnswer, doorRequest } from '../../custodian-api/wire.ts'
import { dispatcher } from '../../custodian/server/dispatch.ts'
import { decode, encode } from '../../primitives/codec.ts'

const PINNED = [
  'requests.json',
  '../compat/bb52f782/requests.json',
  '../compat/664b2f58/requests.json',
  '../compat/da58f9de7/requests.json',
].map((file) => JSON.parse(readFileSync(new URL(file, import.meta.url), 'utf8')))
const SEEDS = [0, 1, 2, 3, 4, 5, 6]

/** Sorts an object's keys, and spells out the values that JSON lacks. */
function canonical(_, value) {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (value === undefined || typeof value === 'bigint') return String(value)
  if (value?.constructor !== Object) return value
  return Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))
}
const digest = (value) => hash('sha256', JSON.stringify(value, canonical)).slice(0, 12)

/** A value of a schema's shape. The seed makes every choice, and a field's name gives its bytes. */
function sample(shape, seed, name = '') {
  const pick = (list) => list[seed % list.length]
  switch (shape.kind) {
    case 'struct':
      return Object.fromEntries(
        Object.entries(shape.fields).map(([key, field]) => [key, sample(field, seed, key)]),
      )
    case 'variant': {
      const kind = pick(Object.keys(shape.options))
      return { kind, value: sample(shape.options[kind], seed) }
    }
    case 'array':
      return Array.from({ length: shape.min || 1 }, () => sample(shape.of, seed, name))
    case 'optional':
      return pick([sample(shape.of, seed, name), null])
    case 'oneOf':
      return pick(shape.values)
    case 'bytes':
    case 'fixedBytes':
      return new Uint8Array(Buffer.alloc(shape.length ?? 4, name))
    case 'text':
      // These fit the patterns, which a shape does not show.
      return (
        { code: '718-7', otherCodes: '4548-4', products: '208', timeMs: '-1' }[name] ??
        '2026-01-01'.slice(0, shape.max)
      )
    default:
      return { boolean: pick([true, false]), u32: seed + 1, u64: BigInt(seed) }[shape.kind]
  }
}
const message = (schema, kind, seed) => ({ kind, value: sample(schema.shape.options[kind], seed) })

async function compare(t, section, observe) {
  for (const pinned of PINNED) {
    const seen = {}
    for (const name of Object.keys(pinned[section])) seen[name] = await observe(name)
    t.strictSame(seen, pinned[section])
  }
}

t.test('every request and answer keeps its tag, its bounds and its bytes', async (t) => {
  const bytesOf = (schema) => (kind) =>
    digest([
      schema.shape.options[kind],
      SEEDS.map((seed) => encode(schema, message(schema, kind, seed))),
    ])
  await compare(t, 'requests', bytesOf(doorRequest))
  await compare(t, 'answers', bytesOf(doorAnswer))
})

const TAKE_THE_REQUEST = `keepEnrolment keepPack findByName tombstones addLabels replaceLabels
  finishLabels readHeld readMarks readTestFact reportHandover findByNumber findByNameAndBirth aliasMemos readFact findVisits studyRows countGenomes gatewayMark
  stageNewcomer enrolNewcomer likelyDuplicates proposeVersions searchTokens
  numberSystems erasureReviews erasedLevels decideErasureReview eraseFirstCopies removeNames titledRecords rankRecords successionKey`.split(
  /\s+/,
)

/** The arguments of a client's method. Most take the fields of their request, in order. */
function argumentsOf(method, seed) {
  const { subject, identity, notes, mode } = message(doorRequest, 'claimNoted', seed).value
  const claim = seed % 2 === 0 ? identity : { ...identity, notes }
  if (method === 'claimIdentity') return [subject, claim, mode]
  if (method === 'findAccounts' || method === 'matchPatients') return [claim]
  const { value } = message(doorRequest, method, seed)
  if (TAKE_THE_REQUEST.includes(method)) return [value]
  const { subject: first, ...others } = value
  if (method === 'proposeRecords') return [first, others]
  return [...(first ? [first] : []), ...Object.values(others)]
}

t.test(
  'every method sends, waits and returns as before, also with an older custodian',
  async (t) => {
    const client = new CustodianDoorClient({ socket: 'unused.sock' })
    let respond
    t.capture(CustodianLink.prototype, 'post', async (...args) =>
      encode(doorAnswer, respond(...args)),
    )
    await compare(t, 'methods', async (method) => {
      const sent = new Set()
      const transcript = []
      for (const seed of SEEDS) {
        for (const code of [undefined, 'CODEC_VALUE_INVALID', 'CUSTODIAN_CATCHING_UP', 'ENOSPC']) {
          const refusals = code ? [{ kind: 'refused', value: { code, message: 'no' } }] : []
          respond = (body, timeoutMs) => {
            const { kind } = decode(doorRequest, body)
            sent.add(`${kind} ${timeoutMs}`)
            transcript.push(body, timeoutMs)
            const tags = Object.keys(REQUESTS[kind].answer.tags)
            return refusals.pop() ?? message(doorAnswer, tags[seed % tags.length], seed)
          }
          const outcome = await client[method](...argumentsOf(method, seed)).catch((error) => {
            if (!error.code?.startsWith('CUSTODIAN_')) throw error
            return [error.code, error.details, error.retryable]
          })
          transcript.push(outcome)
        }
      }
      return [...sent, digest(transcript)].join(', ')
    })
  },
)

/** What the server does for a request, in order. An account shows as the name of its field. */
async function stepsOf(request) {
  const steps = []
  const step = (name) => (account) =>
    void steps.push(account ? `${name}(${Buffer.from(account).toString('utf8', 0, 7)})` : name)
  const parts = {
    addOns: [],
    custody: { admit() {} },
    mayAnswer: step('wait'),
    mayLookUp: step('wait'),
    keys: { requireNotErased: step('notErased') },
    backups: { giveWay: step('giveWay'), busy: step('busy'), changed: step('changed') },
  }
  function handle() {
    steps.push('handle')
    // The answer of `proposeRecords` groups the items of its result.
    return []
  }
  await dispatcher({ [request.kind]: handle }, parts)(request)
  return steps.join(' ')
}

t.test('every request keeps its checks, in their order', async (t) => {
  await compare(t, 'policies', async (kind) => {
    const runs = await Promise.all(SEEDS.map((seed) => stepsOf(message(doorRequest, kind, seed))))
    return `${[...new Set(runs)].join(' | ')}, ${digest(runs)}`
  })
})

t.test('a row that states no policy gets every check', async (t) => {
  t.strictSame(Object.keys(REQUESTS.rememberLabels), ['request', 'answer', 'method'])
  const steps = await stepsOf(message(doorRequest, 'rememberLabels', 0))
  t.equal(steps, 'wait notErased(subject) busy handle changed(subject)')
})

t.test("no file of the table replaces another file's request", async (t) => {
  const parts = [KEY_REQUESTS, PATIENT_REQUESTS, LABEL_REQUESTS, RECORD_REQUESTS, STATE_REQUESTS]
  t.strictSame(['round', ...parts.flatMap(Object.keys)], Object.keys(REQUESTS))
})
