// What one party must not take from another under protocol 3: a patient's disputes, a payment, a
// sponsor's coins, or a site's entries. It judges refusals too. Ids are hex.
import { demand } from '../finding.ts'
import { hashOf } from './hash.ts'

const DISPUTES = 3
const ENTRIES = 50_000
const WEEK_MS = 7n * 86_400_000n

const idOf = (name, member, seed) =>
  hashOf(name, Buffer.from(member.toString(16).padStart(8, '0') + seed, 'hex'))

const promise = ({ protocol }, holds, broken) =>
  demand(protocol < 3 || holds, 'fairness', () => broken)

/** A reference serves one payment, and only that same payment counts as done already. */
function payment({ references }, sent) {
  const { call, by, args, code } = sent
  const key = `${by} ${args.reference}`
  const terms = [call, args.to, args.buyer, args.amount, args.service].join(' ')
  const earlier = references.get(key) ?? []
  if (code === 'COIN_DONE_ALREADY')
    promise(sent, earlier.includes(terms), `${call} took another payment for a retry`)
  if (code !== 'OK') return
  promise(sent, earlier.length === 0, `${call} used a reference a second time`)
  references.set(key, [...earlier, terms])
}

function poolPayment({ bills }, sent) {
  const { args, code, protocol } = sent
  const paid = bills.get(args.cost)
  // Protocol 2 did not keep the provider.
  if (code === 'COIN_DONE_ALREADY' && paid.protocol >= 3)
    promise(sent, paid.provider === args.provider, 'an unpaid provider was told it was paid')
  if (code !== 'OK') return
  promise(sent, paid === undefined, 'the pool paid one bill twice')
  bills.set(args.cost, { provider: args.provider, protocol })
}

function dispute({ claims }, sent) {
  const { args, member, code, protocol } = sent
  if (code !== 'OK' && code !== 'CLAIM_OUT_OF_TURN') return
  const claim = claims.get(args.claim)
  const relayed = claim.relayedBy.filter((each) => each === member).length
  const isOwed = claim.takesDispute && relayed < DISPUTES
  promise(sent, isOwed === (code === 'OK'), `dispute ${relayed + 1} of a party ended with ${code}`)
  if (code !== 'OK') return
  claim.takesDispute = false
  if (protocol >= 3) claim.relayedBy.push(member)
}

function settlement({ requests }, sent) {
  const { args, code, now } = sent
  if (code !== 'OK' && code !== 'COIN_NOT_DUE') return
  const request = requests.get(args.request)
  const { until, claimedMs, isAccepted } = request
  const isOver = now >= until && (claimedMs === undefined || now >= claimedMs + WEEK_MS)
  const isDue = isAccepted || isOver
  promise(sent, isDue === (code === 'OK'), `a reward that was ${isDue ? '' : 'not '}due: ${code}`)
  request.isSettled ||= code === 'OK'
}

function verdict({ tables }, sent) {
  const { accepted, refused, unproven } = sent.events
  const request = tables.get(sent.args.release)
  if (refused || unproven) request.claimedMs = undefined
  if (!accepted) return
  promise(sent, !request.isSettled, 'a table was accepted after its reward had gone back')
  request.isAccepted = true
}

function entry(model, sent) {
  const { args, member, code, protocol } = sent
  if (code !== 'OK' && code !== 'TRIAL_FULL') return
  const { sites, total, bySite } = model.trials.get(args.trial)
  const own = bySite[member] ?? 0
  const isOwed = total < ENTRIES || own < Math.floor(ENTRIES / sites.length)
  promise(sent, isOwed === (code === 'OK'), `a site's entry ${own + 1} ended with ${code}`)
  if (code === 'OK') model.addEntries(args.trial, member, 1, protocol)
}

/** These see every result. */
const JUDGES = {
  'coin.transfer': payment,
  'coin.hold': payment,
  'coin.burn': payment,
  'coin.confirmPurchase': payment,
  'coin.payFromPool': poolPayment,
  'coin.settleReward': settlement,
  'claims.dispute': dispute,
  'trials.entry': entry,
}

const newClaim = (original) => ({ takesDispute: true, relayedBy: [], original })
const cancel = (claim) => Object.assign(claim, { takesDispute: false, isCancelled: true })

/** The claim whose place an undecided replacement will take. */
const pendingOriginalOf = (claim) =>
  claim.isDecided || claim.isCancelled ? undefined : claim.original

/** A denied original stays denied, and so can still be disputed. */
function endOriginal(claim) {
  const original = pendingOriginalOf(claim)
  if (original !== undefined && !original.isDenied) cancel(original)
}

/** These see the calls that took effect. */
const EFFECTS = {
  'claims.submit': ({ claims }, { member, args }) =>
    claims.set(idOf('claim-id', member, args.seed), newClaim()),
  'claims.withdraw': ({ claims }, { args }) => cancel(claims.get(args.claim)),
  'claims.replace'({ claims }, { member, args }) {
    const replaced = claims.get(args.claim)
    const original = pendingOriginalOf(replaced)
    if (original !== undefined) cancel(replaced)
    claims.set(idOf('claim-id', member, args.seed), newClaim(original ?? replaced))
  },
  'claims.void'({ claims }, { args }) {
    endOriginal(claims.get(args.claim))
    cancel(claims.get(args.claim))
  },
  'claims.adjudicate'({ claims }, { args }) {
    endOriginal(claims.get(args.claim))
    Object.assign(claims.get(args.claim), { isDecided: true, isDenied: args.denied })
  },
  'claims.resolve'({ claims }, { args }) {
    const claim = claims.get(args.claim)
    if (args.upheld && !claim.isDecided) cancel(claim)
    claim.takesDispute = !args.upheld && !claim.isCancelled
  },
  'anonymization.request': ({ requests }, { id, events }) =>
    requests.set(id, { until: events.requested.until, isAccepted: false, isSettled: false }),
  'anonymization.release'({ requests, tables }, { id, args, now }) {
    tables.set(id, requests.get(args.request))
    tables.get(id).claimedMs = now
  },
  'anonymization.attest': verdict,
  'anonymization.end': verdict,
  'trials.register': ({ trials }, { member, args: { seed, sites } }) =>
    trials.set(idOf('trial-id', member, seed), { sites, total: 0, bySite: {} }),
  'trials.amend': ({ trials }, { args }) => (trials.get(args.trial).sites = args.sites),
}

export class Fairness {
  references = new Map()
  bills = new Map()
  claims = new Map()
  requests = new Map()
  /** The request of each table. */
  tables = new Map()
  trials = new Map()

  follow({ accounts, protocol, now }, call, code) {
    const sent = { ...call, code, protocol, now, member: accounts.get(call.by)?.member }
    JUDGES[sent.call]?.(this, sent)
    if (code === 'OK') EFFECTS[sent.call]?.(this, sent)
  }

  /** Protocol 2 did not count them by site. */
  addEntries(id, site, count, protocol) {
    const trial = this.trials.get(id)
    trial.total += count
    if (protocol >= 3) trial.bySite[site] = (trial.bySite[site] ?? 0) + count
  }
}
