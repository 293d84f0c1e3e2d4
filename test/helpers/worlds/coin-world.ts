// A contract world with the coin switched on. Member 1 confirms and approves, and member 2 confirms.
import { monthAt } from '../../../contracts/coin/months.ts'
import { balanceOf } from '../../../contracts/coin/movements.ts'
import { coinAccountId, paymentId } from '../../../primitives/calls/coin.ts'
import { ROLES } from '../../../primitives/calls/index.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { ChartWorld, DAY_MS } from './chart-world.ts'
import { bytes32, signerOf } from '../contract-world.ts'
import { Scene, TERMS } from '../dataset-scene.ts'
import { setFeature } from './features.ts'

export const SETTINGS = {
  confirmers: [1, 2],
  coinsPerMonth: 1001,
  poolPercent: 30,
  purchasesPerMonth: 100_000,
  approvers: [1],
  poolPerCost: 200,
  poolPerYear: 350,
  rewardPerPerson: 10,
}

export class CoinWorld extends ChartWorld {
  members = [1, 2, 3, 4].map((member) => this.institution(member))

  constructor(genesis = {}) {
    super(genesis)
    this.vote()
  }

  get month() {
    return monthAt(this.timeMs)
  }

  vote(changes = {}, on = true) {
    setFeature(this, 'coin', { ...SETTINGS, ...changes }, on)
  }

  /** The result's code. `who` is an actor or a member's number. */
  send(who, call, args) {
    return this.call(this.members[who - 1] ?? who, 'coin', call, args).code
  }

  balance(who) {
    return balanceOf(this.reader, (this.members[who - 1] ?? who).account)
  }

  open(label) {
    const signer = signerOf(`coin ${label}`)
    const keys = { signKey: ed25519KeyId(signer.publicKey), sealKey: bytes32(`seal ${label}`) }
    this.send(1, 'open', keys)
    return { account: coinAccountId(keys.signKey, keys.sealKey), signer, keys }
  }

  /** With this month's fee: 701 coins, and 300 for the pool. */
  join(label) {
    const person = this.open(label)
    this.send(1, 'confirmFee', { account: person.account, month: this.month })
    return person
  }

  buy(buyer, amount) {
    return this.send(1, 'confirmPurchase', { buyer, amount, reference: this.fresh() })
  }

  hold(payer, provider, amount, changes = {}) {
    const to = this.members[provider - 1].account
    const args = { to, amount, reference: this.fresh(), service: this.fresh(), days: 2, ...changes }
    const code = this.send(payer, 'hold', args)
    return { code, args, escrow: paymentId(payer.account, args.reference) }
  }

  wait(days) {
    this.block([], BigInt(days) * DAY_MS)
  }

  /** A data set of member 1. */
  startStudy() {
    const study = new Scene(4, { ...TERMS, contributorsMin: 1 }, this)
    const until = this.timeMs + 10_000n * DAY_MS
    this.certify(2, study.researcher.account, 'role', ROLES.researcher, until)
    return study
  }
}

/** `sites` maps members to their numbers of patients. Returns the release. */
export function claimTable(study, request, sites) {
  for (const [member, persons] of sites) study.select(member, request, persons)
  const rows = sites.reduce((sum, [, persons]) => sum + persons, 0)
  return study.release(request, { rows, classes: 1, suppressed: 0 }).id
}

export function accept(study, release) {
  study.compare(release)
  for (const member of [1, 2, 3, 4]) study.attest(member, release)
}
