// A contract world with drug tracing on, which captures events as a gateway does.
import { readerOf } from '../../../contracts/index.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import { RemoteState } from '../../../datasets/remote-state.ts'
import { idOf } from '../../../add-ons/drugs/gateway/codes.ts'
import { currentItem } from '../../../add-ons/drugs/gateway/containers.ts'
import { plan } from '../../../add-ons/drugs/gateway/plan.ts'
import { judge } from '../../../add-ons/drugs/gateway/verify.ts'
import { checkDigit } from '../../../add-ons/drugs/interop/gs1/elements.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { lotId, textHash } from '../../../primitives/calls/drugs.ts'
import { ballotBytes } from '../../../primitives/calls/membership.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { NEWEST_PROTOCOL } from '../../../primitives/protocol.ts'
import { bytes32, ContractWorld, signerOf } from '../contract-world.ts'
import { setFeature } from './features.ts'
import { SAMPLE_SETTINGS } from '../networks/add-ons.ts'

export const PHARMACY = 1
export const CLINIC = 2
export const WHOLESALER = 3
export const MAKER = 4
export const DAY_MS = 86_400_000n

const checked = (digits) => digits + checkDigit(digits)
export const GTIN = checked('0952100400001')
export const gln = (member, site = 0) => checked(`952100${member}0000${site}`)
export const unit = (serial, gtin = GTIN) => ({ gtin, serial: String(serial) })
export const box = (number, member = MAKER) => ({
  sscc: checked(`0952100${member}${String(number).padStart(9, '0')}`),
})
export const lotOf = (lot, gtin = GTIN) => lotId(BigInt(gtin), textHash(lot))
export const sampleSettings = (feature) =>
  SAMPLE_SETTINGS.find(({ kind }) => kind === feature).value

export const commission = (items, lot = 'L', expiry = '2030-12-31') => ({
  step: 'commission',
  items,
  lot,
  expiry,
  site: gln(MAKER),
})
export const pack = (container, items) => ({ step: 'pack', container, items })
export const unpack = (container, items = []) => ({ step: 'unpack', container, items })
export const ship = (items, to) => ({ step: 'ship', items, from: {}, to: { possessor: gln(to) } })
export const receive = (items, site) => ({ step: 'receive', items, from: {}, to: {}, site })
export const [dispense, destroy] = ['dispense', 'destroy'].map((step) => (items) => ({
  step,
  items,
}))
export const observe = (items, max) => ({
  step: 'observe',
  items,
  temperatures: [{ min: 40, max, timeMs: 0 }],
})

export class DrugWorld extends ContractWorld {
  settings = sampleSettings('drugs')
  reader = readerOf(this.state)
  #events = 0

  /** The cost limit is the lowest that a network can have. */
  constructor(protocol = NEWEST_PROTOCOL) {
    super(4, { ...DEFAULT_PARAMETERS, blockCostMax: 2_500_000 }, protocol)
    setFeature(this, 'drugs', this.settings)
  }

  send(member, call, args) {
    return this.call(this.institution(member), 'drugs', call, args).code
  }

  /** Gives each event a new hash and the present time, unless it has its own. */
  events(...events) {
    return events.map((event, at) => ({
      hash: bytes32(`event ${++this.#events}`),
      timeMs: Number(this.timeMs),
      transactions: [],
      temperatures: [],
      ...event,
      position: at + 1,
    }))
  }

  voteForProtocol3() {
    const value = { contract: 'membership', version: 3, height: this.height + 120n }
    const args = { change: { kind: 'activate', value }, until: this.timeMs + DAY_MS }
    const proposal = this.call(this.institution(1), 'membership', 'propose', args).tx
    for (const member of [1, 2, 3]) {
      const ballot = { proposal, vote: 'yes', reason: 'agreed', text: null }
      const signature = signerOf(`governance ${member}`).sign(ballotBytes(this.chain, ballot))
      this.call(this.institution(member), 'membership', 'vote', { ballot, signature })
    }
    while (this.height < value.height) this.block([])
  }

  ledger(member) {
    const rows = new RemoteState(async (keys, onProven) => {
      for (const key of keys) onProven(key, this.state.get(key), { timeMs: this.timeMs })
    })
    const protocol = protocolAt(this.reader, this.height)
    return { rows, settings: this.settings, member, nowMs: this.timeMs, protocol }
  }

  plan(member, events) {
    return plan(this.ledger(member), events)
  }

  /** Throws the check's refusal. The contract must accept whatever passed the check. */
  async capture(member, ...events) {
    const batches = await this.plan(member, this.events(...events))
    for (const { steps } of batches) {
      const code = this.send(member, 'record', { steps })
      if (code !== 'OK') throw new Error(`the contract refused a checked call: ${code}`)
    }
    return batches
  }

  async move(items, from, to, more = {}) {
    await this.capture(from, { ...ship(items, to), ...more })
    await this.capture(to, receive(items, gln(to)))
  }

  recall(lot, member = MAKER) {
    return this.send(member, 'recall', { lot: lotOf(lot), reason: bytes32('reason') })
  }

  item(item) {
    return currentItem(this.reader, idOf(item))
  }

  verdict(code, asker = {}) {
    const answer = judge(this.reader, idOf(code), code, { nowMs: this.timeMs, ...asker })
    return Object.values(answer).join(': ')
  }

  /** Without the replay window, which every transaction changes. */
  rows() {
    return [...this.state.entries].flatMap(([key, value]) =>
      key.startsWith('11') ? [key + toHex(value)] : [],
    )
  }
}
