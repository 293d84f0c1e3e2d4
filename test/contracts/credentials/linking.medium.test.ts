// Compares all that a node stores of two anonymous requests: transactions, receipts, index rows and
// state. Two requests of one holder must have no more in common than those of two holders.
import t from 'tap'
import { annotationsOf } from '../../../contracts/index.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ROLES } from '../../../primitives/calls/attributes.ts'
import { commitToSecret, holderScalar } from '../../../privacy/credentials/credential.ts'
import { holderPoint } from '../../../privacy/credentials/opening.ts'
import { readActivations } from '../../../contracts/membership/members.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ruleOf } from '../../helpers/worlds/consent-world.ts'
import { CredentialWorld } from '../../helpers/worlds/credential-world.ts'

/** Bytes. Every field that is not a small number is longer. */
const RUN = 12
const RESEARCH = { purpose: 'HRESCH' }

class RecordingWorld extends CredentialWorld {
  block(transactions, stepMs) {
    const before = new Map(this.state.entries)
    const outcome = super.block(transactions, stepMs)
    const registry = this.registry.under(readActivations(this.reader))
    const { height, timeMs, reader } = this
    const rows = outcome.receipts.flatMap((receipt) => [
      ...annotationsOf(receipt),
      ...receipt.events.flatMap((event) => {
        const indexed = { ...event, transactionId: receipt.tx, timeMs }
        return registry.contract(event.contract, height).indexRows?.(indexed, reader) ?? []
      }),
    ])
    this.written?.push(
      ...transactions.map(({ bytes }) => bytes),
      ...outcome.receipts.flatMap(({ events }) => events.map(({ data }) => data)),
      ...rows.flatMap(({ owner, value }) => [owner, value]),
      ...[...this.state.entries]
        .filter(([key, value]) => before.get(key) !== value)
        .flatMap(([key, value]) => [fromHex(key), value]),
    )
    return outcome
  }

  record(work) {
    this.written = []
    work()
    return this.written.map(toHex)
  }
}

const world = new RecordingWorld()
world.store(['a'])
world.direct([ruleOf('permit', { actors: [{ kind: 'anonymous', value: ROLES.researcher }] })])

const search = (held) =>
  world.record(() => t.equal(world.search(world.anonymous(held), RESEARCH).outcome, 'permit'))
const read = (held) =>
  world.record(() =>
    t.same(world.reads(world.anonymous(held, world.readOfPatient), RESEARCH), ['a']),
  )

const runsOf = (stored) =>
  new Set(
    stored.flatMap((hex) =>
      Array.from({ length: hex.length / 2 - RUN + 1 }, (_, at) => hex.substr(2 * at, 2 * RUN)),
    ),
  )

/** Runs that overlap a random field by a byte or two can be equal by chance. A field is longer. */
function links(first, second, strangers) {
  const common = runsOf(first).intersection(runsOf(second))
  const own = strangers.reduce((left, other) => left.difference(runsOf(other)), common)
  return first.filter((hex) =>
    Array.from({ length: hex.length / 2 }, (_, at) => at).some((at) =>
      [0, 1, 2, 3, 4].every((more) => own.has(hex.substr(2 * (at + more), 2 * RUN))),
    ),
  )
}

const lee = world.issue('lee')
const max = world.issue('max')
const today = { search: search(lee), again: search(lee), read: read(lee) }
const strangers = [search(max), read(max)]
world.wait(DAY_MS)
const tomorrow = search(world.issue('lee'))
strangers.push(search(world.issue('max')))

t.not(
  links(today.search, today.again, strangers).length,
  0,
  'one scope is linked, and that is found',
)
t.same(links(today.search, today.read, strangers), [], 'a search and a read are not')
t.same(links(today.search, tomorrow, strangers), [], 'nor the searches of two days')
t.same(links(today.read, tomorrow, strangers), [])

const sizes = (stored) => stored.map((hex) => hex.length)
t.same(sizes(today.read), sizes(strangers[1]), 'sizes do not tell holders apart')

const { account, secret, signature } = lee
const { commitment } = commitToSecret(secret, account)
const known = [account, holderScalar(account), holderPoint(account), commitment, signature, secret]
const everything = runsOf([...Object.values(today).flat(), ...tomorrow])
t.equal(everything.intersection(runsOf(known.map(toHex))).size, 0, 'nothing that the issuer knows')
