// What must hold after each block: known results, permits as the model says, and bounded work.
import { recheckEntries } from '../../contracts/access/chart-decision.ts'
import * as runtime from '../../contracts/index.ts'
import { toHex } from '../../primitives/bytes.ts'
import {
  AUTHORITY_PROTOCOL,
  NEWEST_PROTOCOL,
  SUCCESSOR_REFUSAL_PROTOCOL,
} from '../../primitives/protocol.ts'
import { undocumented } from '../helpers/worlds/documented-outcomes.ts'
import { registeredBy } from '../helpers/worlds/round-args.ts'
import { demand } from './finding.ts'
import { steps } from './instrument.ts'
import { opened, owed } from './model/requests.ts'
import { plain } from './model/facts.ts'
import { Fairness } from './model/fairness.ts'
import { NameLookups } from './model/name-lookups.ts'
import { guarded, thrown } from './replicas.ts'
import { changesShares, checkShares } from './share-checks.ts'

/** The most steps for one unit of cost. The report shows the highest ratio of a search. */
const STEPS_PER_UNIT = 16
/** For the block itself, and for each candidate that is turned away before it runs. */
const STEPS_FREE = 5000
/** How many of the newest permits are checked again after each step of a run. */
const PERMITS_KEPT = 6
/** A permit for more entries is checked again only once, because that is slow. */
const KEPT_ENTRIES_MAX = 64

/** The runtime's own refusals that a well-formed call can get. */
const EXPECTED = ['OK', 'CALL_UNKNOWN', 'CONTRACT_UNKNOWN']

export class Checks {
  fairness = new Fairness()
  #nameLookups = new NameLookups()
  #scene
  #tally
  #permits = []

  constructor(scene, tally) {
    this.#scene = scene
    this.#tally = tally
  }

  get #limit() {
    return this.#scene.facts.parameters.blockCostMax
  }

  /** `included`: the results that are in the block, in its order. */
  block(results, included, proposal) {
    const { facts, replicas, step } = this.#scene
    facts.advance(replicas)
    if (step !== 'setup') for (const result of results) this.#tally.count(result)
    this.#work(results, proposal)
    for (const result of [...included, ...results.filter(({ isDropped }) => isDropped)]) {
      this.#code(result)
      const { call, code } = result
      const { id, events, signKey } = result
      const args = call === 'access.requestVolume' ? result.args.request : result.args
      const sent = { call, ...plain({ id, by: result.by.id, args, events, signKey }) }
      this.fairness.follow(facts, sent, code)
      if (call.startsWith('access.request'))
        this.#request(result, sent, results.length === 1 && proposal.cost)
      const wrong = code === 'OK' && this.#nameLookups.follow(facts, sent)
      demand(!wrong, 'permit', () => `${result.by.name} was permitted ${wrong}`)
      if (code === 'OK') facts.apply(sent)
      for (const item of events.round ? registeredBy(result) : []) {
        const { subject } = plain(item)
        if (item.isNew && !facts.accounts.has(subject))
          facts.apply({ ...sent, call: 'identity.enrollUnclaimed', id: subject })
        facts.apply({ ...sent, call: 'charts.registerPack', args: plain(item) })
      }
    }
    if (included.some(({ call, code }) => code === 'OK' && changesShares(call)))
      checkShares(facts, this.#scene.reader)
  }

  /** The runtime catches what a call throws, and gives it a code of its own. */
  #code({ call, code, isDropped, cause, events }) {
    const { replicas, facts } = this.#scene
    // Protocol 2 is frozen with an overflow of an order's counters. Such a call is left out of the block.
    const isFrozen =
      facts.protocol < AUTHORITY_PROTOCOL &&
      call === 'drugs.record' &&
      cause?.code?.startsWith('CODEC_')
    if (cause !== undefined && !isFrozen) throw thrown(call, cause)
    const contract = replicas.proposer.versions.contract(call.split('.')[0], replicas.height)
    const isKnown = isDropped
      ? code in runtime.AUTHORISATION_CODES
      : EXPECTED.includes(code) || code in contract.codes
    demand(isKnown, 'throws', () => `${call} ended with ${code}`)
    if (isDropped || facts.protocol < NEWEST_PROTOCOL) return
    const missing = undocumented(call, code, Object.keys(events))
    demand(missing.length === 0, 'reference', () => `the reference of ${call} lacks ${missing}`)
  }

  #within(taken, cost, what) {
    if (cost > 0) this.#tally.work(Math.max(0, taken - STEPS_FREE) / cost, what)
    const describe = () => `${what} took ${taken} steps for a cost of ${cost}`
    demand(taken <= STEPS_FREE + STEPS_PER_UNIT * cost, 'work', describe)
  }

  /** `metered` includes what was stopped and thrown away. All of it must fit in two blocks. */
  #work(results, { steps: taken, metered }) {
    const what = `a block of ${results.length} calls (${[...new Set(results.map(({ call }) => call))]})`
    const describe = () => `${what} did work for ${metered} units, with a limit of ${this.#limit}`
    demand(metered <= 2 * this.#limit, 'work', describe)
    // Protocol 2 is frozen, with the work that it does not meter.
    if (this.#scene.facts.protocol < AUTHORITY_PROTOCOL) return
    this.#within(taken - STEPS_FREE * Math.max(0, results.length - 1), metered, what)
  }

  /** `cost` is that of the request, if it was alone in its block. */
  #request(result, sent, cost) {
    const { facts } = this.#scene
    const { decision, opened: event } = result.events
    const permit = decision?.decision === 'permit' ? opened(facts, sent) : undefined
    if (permit !== undefined) {
      const closed = permit.closed()
      demand(!closed, 'permit', () => `${result.by.name} was permitted ${closed}`)
      this.#tally.permit(event?.capacity ?? 'format 1')
      // A hit of a search by identifier opens no entry, so no holder is asked.
      if (permit.versions.length > 0)
        this.#permits.push({ ...permit, decision, event, by: result.by, cost })
    }
    const isTooDear = result.code === 'TX_COST_TOO_HIGH' && facts.protocol >= AUTHORITY_PROTOCOL
    if (result.code !== 'OK' && !isTooDear) return
    // A walk is not judged if one of its requests fails.
    const isLost = isTooDear && result.call === 'access.requestVolume'
    demand(!isLost, 'denial', () => `${result.by.name} asked for a volume that fits no block`)
    const missing = owed(facts, sent, permit)
    demand(!missing, 'denial', () => `${result.by.name} did not get ${missing} (${result.code})`)
  }

  /** The volumes that a node names must together open what a request for the whole chart must. */
  walk(by, args, results) {
    if (results.some(({ code, events }) => code !== 'OK' || events.opened.more)) return
    const { facts } = this.#scene
    const sent = { call: 'access.requestChart', ...plain({ by: by.id, args }), events: {} }
    const versions = results.flatMap(
      ({ events }) => opened(facts, { ...sent, events: plain(events) }).versions,
    )
    const missing = owed(facts, sent, { versions })
    demand(!missing, 'denial', () => `${by.name} found no volume with ${missing}`)
  }

  /** What a holder asks before it releases a share of a key. */
  permitsAgain() {
    const { replicas, now, facts } = this.#scene
    const { state } = replicas.follower
    this.#permits = this.#permits.slice(-PERMITS_KEPT)
    for (const permit of this.#permits) {
      const { decision, event, by, cost } = permit
      const what = `the recheck of ${by.name}'s permit ${toHex(decision.request).slice(0, 8)}`
      const start = steps.count
      const verdict = guarded(what, () =>
        event ? recheckEntries(state, decision, event, now) : runtime.recheck(state, decision, now),
      )
      // The chart and the consents may have grown since, so later rechecks get a block's limit.
      if (facts.protocol >= AUTHORITY_PROTOCOL)
        this.#within(steps.count - start, cost || this.#limit, what)
      // Holders refuse a removed member's accounts, even where protocol 2 still permits them.
      // They also refuse a successor that the patient has refused, which only protocol 6 denies.
      const enroller = facts.accounts.get(toHex(decision.subject)).member
      const mayBeRefused =
        facts.protocol < SUCCESSOR_REFUSAL_PROTOCOL &&
        event?.capacity === 'custodian' &&
        enroller !== by.member
      const isOwed = cost && !facts.departed.has(by.member) && !mayBeRefused
      demand(!isOwed || verdict === 'ok', 'denial', () => `${what} failed at once: ${verdict.gone}`)
      permit.cost = undefined
      this.#tally.recheck(verdict === 'ok')
      const closed = verdict === 'ok' && (now >= decision.until ? 'after its end' : permit.closed())
      demand(!closed, 'permit', () => `${what} released ${closed}`)
    }
    this.#permits = this.#permits.filter(
      ({ decision, versions }) => now < decision.until && versions.length <= KEPT_ENTRIES_MAX,
    )
  }
}
