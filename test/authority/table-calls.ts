// One well-formed request for each contract call, in an order in which each finds its object.
//
// A case is `[name, args, options]`. `args` may be a function of the caller. The option `at` lists
// the members that are "the institution" (default: 1), and `permits` tells whether an `OK` receipt
// gave anything. `orElse` adds codes that mean, for this call, that the caller has no such object.
// The `yield` returns the id of the transaction by which the story went on.
import { monthAt } from '../../contracts/coin/months.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { versionInForce } from '../../contracts/policy/in-force.ts'
import { idOf } from '../../add-ons/drugs/gateway/codes.ts'
import {
  erasureDecisionBytes,
  keyRecoveryBytes,
  reopeningBytes,
  successionBytes,
} from '../../primitives/calls/charts/charts.ts'
import { openedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { claimIdOf } from '../../primitives/calls/claims.ts'
import { paymentId } from '../../primitives/calls/coin.ts'
import { openingId } from '../../primitives/calls/credentials.ts'
import { orderId } from '../../primitives/calls/drugs.ts'
import { changeId, yesBallot } from '../../primitives/calls/features.ts'
import { anonymizationEvents, ROLES } from '../../primitives/calls/index.ts'
import { releaseApproval } from '../../primitives/calls/merges.ts'
import { linkApproval } from '../../primitives/calls/persons.ts'
import { readBackApprovalBytes } from '../../primitives/calls/read-back.ts'
import { searchedEvent } from '../../primitives/calls/search.ts'
import { trialId } from '../../primitives/calls/trials.ts'
import { decode } from '../../primitives/codec.ts'
import { parsePolicyFile } from '../../primitives/policy/policy-file.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { keysOf, person, ruleOf, termsOf } from '../helpers/worlds/consent-world.ts'
import { bytes32, decisionOf, sectionOf } from '../helpers/contract-world.ts'
import { roundArgs } from '../helpers/worlds/round-args.ts'
import { KEYS } from '../helpers/worlds/credential-world.ts'
import { FIGURES, TERMS } from '../helpers/dataset-scene.ts'
import { commission, DrugWorld, GTIN, lotOf, MAKER, unit } from '../helpers/worlds/drug-world.ts'
import { ballotBy } from '../helpers/worlds/features.ts'
import { enactIn } from '../helpers/worlds/policy.ts'
import { announceRecovery, voteOnReplacement } from '../helpers/worlds/replacement-vote.ts'
import { plannedChange } from './table-plans.ts'

const orElse = (...codes) => ({ orElse: codes })
const hash = bytes32('anything')
/** A caller without a governance key tries its own key. */
const keyOf = (caller) => caller.governanceKey ?? caller.signer
const DECISION = { permits: (receipt) => decisionOf(receipt).decision === 'permit' }
const OPENED = { permits: ({ events }) => decode(openedEvent, events[1].data).packs.length > 0 }
const permitIn = (schema, field) => ({
  permits: ({ events }) => decode(schema, events[0].data)[field] === 'permit',
})

/** The arguments with which a helper of the world would make its call. It is undone. */
function argsOf(world, act) {
  let found
  world.call = (...how) => {
    found = how[3]
    return Object.getPrototypeOf(world).call.apply(world, how)
  }
  world.fork(act)
  delete world.call
  return found
}

function* identity(world) {
  const { later: until } = world
  const { account } = world.enroll(1, 'clinician', 'colleague')
  yield ['identity.enroll', { kind: 'patient', ...keysOf('new') }]
  const unclaimed = yield ['identity.enrollUnclaimed', { sealKey: hash }]
  yield ['consent.carryOptOut', { patient: unclaimed }]
  const refusal = { terms: termsOf([ruleOf('deny')]), carried: 'exact' }
  yield ['consent.carryRefusal', { patient: unclaimed, origin: hash, ...refusal }]
  const parts = [{ patient: unclaimed, terms: null, ends: [] }]
  const choice = yield [
    'consent.recordChoice',
    { kind: 'openCurrent', parts },
    orElse('PAPER_NOT_OFFICER'),
  ]
  yield ['consent.decideChoice', { choice, approves: false }, orElse('PAPER_NOT_OFFICER')]
  yield ['identity.claim', { account: unclaimed, ...keysOf('claimer') }]
  yield ['identity.certify', { account, attribute: 'role', value: ROLES.nurse, until }]
  yield ['identity.decertify', { account, attribute: 'role' }, orElse('ATTRIBUTE_NOT_FOUND')]
  yield ['identity.setGroup', { account, group: world.fresh(16), until }]
  const key = { kind: 'seal', value: hash }
  yield ['identity.addKey', { seq: world.seq, key }]
  yield ['identity.removeKey', { seq: world.seq, key }]
  yield ['identity.suspend', { account }]
  yield ['identity.resume', { account, without: [] }]

  const newestKey = world.reader.get(accounts, account).signKeys[0].from
  const approval = { account, number: 1, newestKey }
  const approved = readBackApprovalBytes(world.chain, 1, approval)
  yield [
    'identity.approveReadBack',
    (caller) => ({ ...approval, signature: keyOf(caller).sign(approved) }),
  ]
  yield ['identity.withdrawReadBack', { account }]
  yield ['identity.reportClientKey', { account: world.enroll(1, 'service', 'client').account }]
  yield ['identity.endCarryOver', {}]
}

function* persons(world) {
  const [account, other] = ['one', 'same'].map((label) => world.staff(label, 'nurse', 1).account)
  const approval = (caller, call, ids, revision) =>
    keyOf(caller).sign(
      linkApproval(
        world.chain,
        call,
        ids.map((id) => ({ account: id, revision })),
      ),
    )
  yield ['identity.setSignIn', { account, matched: false }]
  yield ['identity.noteInviter', { sealKey: other, inviter: account }]
  yield ['identity.confirmPerson', { account, approval: null }, orElse('CONFIRMER_INVALID')]
  yield ['identity.link', { account, other, approval: null }]
  yield [
    'identity.link with approval',
    (caller) => ({ account, other, approval: approval(caller, 'link', [account, other], 0) }),
  ]
  yield ['identity.unlink', { account, approval: null }]
  yield [
    'identity.unlink with approval',
    (caller) => ({ account, approval: approval(caller, 'unlink', [account], 1) }),
  ]
  const signIn = world.staff('sign-in').account
  const pair = { account: world.doctor.account, other: signIn, approval: null }
  world.must(world.institution(2), 'identity.link', pair)
  yield ['identity.confirmLink', { other: signIn, confirmed: true }]
}

function* merges(world) {
  const { patient } = world.callers
  const double = world.enroll(1, 'patient', 'double')
  const { account } = patient
  const pair = { from: double.account, into: account }
  const invalid = orElse('MERGE_INVALID')
  yield ['identity.merge', pair, invalid]
  const answer = { revision: 0, other: double.account, agrees: true }
  yield ['identity.answerMerge', answer, invalid]
  world.must(patient, 'identity.answerMerge', answer)
  world.must(double, 'identity.answerMerge', { ...answer, other: account })
  const terms = termsOf([ruleOf('deny', { actors: [person(world.staff('unwanted'))] })])
  const [refusal, copy] = [patient, double].map((by) => {
    const args = { seq: world.seq, patient: by.account, replaces: null, terms }
    return { id: world.must(by, 'consent.direct', args), version: 1 }
  })
  yield ['identity.restateRefusals', { items: [{ refusal, copy }] }, orElse('RESTATEMENT_INVALID')]
  yield ['identity.spareMerged', { account }, invalid]
  yield ['identity.unmerge', pair, invalid]
  const release = { account, revision: 1 }
  const unapproved = orElse('RELEASE_NOT_APPROVED')
  yield ['identity.releaseRefusals', { ...release, approval: null }, unapproved]
  const approved = releaseApproval(world.chain, account, 1)
  yield [
    'identity.releaseRefusals with approval',
    (caller) => ({ ...release, approval: keyOf(caller).sign(approved) }),
    unapproved,
  ]
}

function* consent(world) {
  const { patient, doctor, representative } = world.callers
  const terms = {
    ...{ grantee: person(doctor), from: 0n, until: world.timeMs + 300n * DAY_MS, requires: [] },
    ...{ classes: [], confidentialityMax: 'N', purposes: ['TREAT'], actions: ['query', 'read'] },
  }
  const id = yield ['consent.grant', { seq: world.seq, ...terms }]
  yield ['consent.amend', { seq: world.seq, consent: id, replaces: 1, ...terms }]
  // Another patient's attempt is `OK` too, so that it does not show whether the consent exists.
  const permits = () => world.ask().decision.decision === 'deny'
  yield ['consent.revoke', { seq: world.seq, consent: id }, { permits }]
  const rules = [
    ruleOf('permit', {
      actors: [person(doctor)],
      purposes: ['TREAT'],
      actions: ['query', 'read'],
      until: world.later,
    }),
  ]
  const directive = () => ({
    seq: world.seq,
    patient: patient.account,
    replaces: null,
    terms: termsOf(rules),
  })
  yield ['consent.direct', directive()]
  const second = world.must(representative, 'consent.direct', directive())
  yield ['consent.revokeFor', { seq: world.seq, patient: patient.account, consent: second }]
  yield ['consent.liftLimits', { seq: world.seq, patient: patient.account, consent: second }]
}

function* reading(world) {
  const record = world.fresh()
  yield ['records.register', world.registration(world.patient.account, record, [sectionOf('a')])]
  yield ['access.request', argsOf(world, () => world.askOne(world.recordId('lab'))), DECISION]
  yield ['access.requestChart', argsOf(world, () => world.ask()), OPENED]
  world.divide()
  const [volume] = world.volumesFor()
  yield ['access.requestVolume', { request: world.requestArgs(), volume }, OPENED]
  yield ['charts.advanceIndex', { subject: world.patient.account, volumeBytes: null }]
  yield ['search.deal', argsOf(world, () => world.deal()), orElse('KEY_DEALING_INVALID')]
  const withNames = argsOf(world, () => world.deal({ withNames: true }))
  yield ['search.dealWithNames', withNames, orElse('KEY_DEALING_INVALID')]
  yield ['search.publish', argsOf(world, () => world.publish()), orElse('INDEX_CHANGED')]
  const segment = world.stored()
  const part = world.stored()
  const former = world.fresh(16)
  const change = (call, args) => [
    call,
    { revision: world.index.revision, ...args },
    orElse('INDEX_CHANGED'),
  ]
  yield change('search.stage', { draft: segment.id, part })
  yield change('search.assemble', { segment, retires: [], asOf: 0 })
  yield change('search.amend', { segment, former, part: null, drops: part.id })
  yield ['search.report', { gap: null }, { at: [1, 2, 3, 4] }]
  const asked = argsOf(world, () => world.search())
  const search = yield ['search.request', asked, permitIn(searchedEvent, 'outcome')]
  const hit = { ...world.handle({ search }, ['lab']), readerKey: hash, detailsHash: hash }
  yield ['access.requestHit', hit, DECISION]
  const byName = argsOf(world, () => world.searchByName())
  yield ['search.requestByName', byName, permitIn(searchedEvent, 'outcome')]
  const found = world.search(world.institution(3), { kind: 'enrolment', fields: ['identifier'] })
  const claim = yield ['search.claim', world.handle(found, []), { at: [3] }]
  yield ['search.answer', { claim, answer: 'confirmed' }]
  yield ['emergency.askFirst', { patient: world.patient.account }]
  yield ['emergency.answer', { seq: world.seq, patient: world.patient.account, opens: true }]
  const emergency = yield ['emergency.declare', { subject: world.patient.account }]
  yield ['emergency.extend', { emergency }]
  yield ['emergency.review', { emergency, outcome: 'justified' }]
}

function* charts(world) {
  const subject = world.patient.account
  const registered = world.packArgs(['new'])
  const { pack } = registered
  yield ['charts.registerPack', registered]
  const from = { chain: world.chain, secret: hash }
  const round = roundArgs([world.packArgs(['in a round'])], from)
  yield ['charts.registerRound', round, orElse('DEALING_INVALID')]
  const labels = world.labels([{ name: 'note', confidentiality: 'R' }])
  yield ['charts.relabel', { subject, revision: world.reader.get(heads, subject).revision, labels }]
  yield ['charts.withdraw', { subject, records: [world.recordId('wrong')], reason: 'duplicate' }]
  const mistake = { subject, records: [world.recordId('note')], reason: 'duplicate' }
  const withdrawals = [world.must(world.hospital, 'charts.withdraw', mistake)]
  const reopening = reopeningBytes(world.chain, subject, withdrawals)
  yield [
    'charts.reopen',
    (caller) => ({ subject, withdrawals, signature: keyOf(caller).sign(reopening) }),
  ]
  yield ['charts.deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] }]
  yield ['charts.acceptLoss', { pack, dealing: 2, slots: [] }]
  const plan = world.planArgs()
  yield ['charts.planCompaction', plan]
  yield ['charts.activateCompaction', world.activationArgs(plan.pack)]
  yield ['charts.undoCompaction', { pack: plan.pack }]
  const erasure = yield ['charts.erase', { subject, records: [world.recordId('old')] }]
  const records = [world.recordId('note')]
  const undo = {
    erasure: world.must(world.hospital, 'charts.erase', { subject, records }),
    decision: 'undo',
  }
  const decided = erasureDecisionBytes(world.chain, undo.erasure, 'undo')
  yield ['charts.decideErasure', (caller) => ({ ...undo, signature: keyOf(caller).sign(decided) })]
  const message = world.packArgs([{ name: 'message', made: ['old'] }])
  world.must(world.hospital, 'charts.registerPack', message)
  const limits = [{ record: world.recordId('message'), upTo: 1, named: [] }]
  yield ['charts.limitVersions', { subject, limits }]
  yield ['charts.eraseLinked', { subject, records: [world.recordId('message')] }]
  yield ['charts.confirmErasure', { erasure, own: true, receipts: [] }]
  yield [
    'charts.setAuditors',
    { auditors: [world.callers.auditor.account] },
    orElse('AUDITOR_INVALID'),
  ]
  const recovery = (caller) =>
    keyOf(caller).sign(keyRecoveryBytes(world.chain, caller.member, 1, hash))
  yield [
    'charts.startRecovery',
    (caller) => ({ number: 1, key: hash, signature: recovery(caller) }),
  ]
  yield ['charts.endRecovery', { number: 1 }, orElse('RECOVERY_NUMBER_WRONG')]
}

function* trials() {
  const trial = trialId(1, hash)
  const participant = hash
  const terms = { protocol: hash, primary: hash, secondary: hash, sites: [2, 3] }
  yield ['trials.register', { seed: hash, ...terms, windowDays: 7 }]
  yield ['trials.amend', { trial, version: 2, ...terms }]
  yield ['trials.consent', { trial, participant, version: 2, consent: hash }, { at: [2, 3] }]
  const entry = { trial, participant, slot: hash, revision: 1, commitment: hash }
  yield ['trials.entry', entry, { at: [2] }]
  yield ['trials.withdraw', { trial, participant }, { at: [2] }]
  yield ['trials.lock', { trial }]
  yield ['trials.results', { trial, number: 1, results: hash }]
}

function* coin(world) {
  const { account } = world.callers['coin account']
  const payee = world.institution(3)
  const amount = 10n
  const payment = () => ({ to: payee.account, amount, reference: world.fresh() })
  yield ['coin.open', keysOf('more coins')]
  yield ['coin.confirmFee', { account, month: monthAt(world.timeMs) }]
  yield ['coin.confirmPurchase', { buyer: 1, amount: 5_000n, reference: world.fresh() }]
  yield ['coin.payFromPool', { account, provider: 3, amount, cost: hash }]
  yield ['coin.transfer', payment(), orElse('COIN_BALANCE_LOW')]
  yield ['coin.burn', { amount, reference: world.fresh() }]
  yield ['coin.hold', { ...payment(), service: hash, days: 2 }, orElse('COIN_BALANCE_LOW')]
  const held = () => {
    const args = { ...payment(), service: hash, days: 2 }
    world.must(world.hospital, 'coin.hold', args)
    return { escrow: paymentId(world.hospital.account, args.reference) }
  }
  yield ['coin.release', held()]
  yield ['coin.refund', held(), { at: [3], ...orElse('COIN_NOT_DUE') }]
}

function* claims(world) {
  const PAYER = { at: [4] }
  const bill = (seed) => ({ seed, payer: 4, document: hash, fingerprint: seed, total: 5n })
  const claim = claimIdOf(1, hash)
  const seed = world.fresh()
  yield ['claims.submit', bill(hash)]
  yield ['claims.adjudicate', { claim, decision: hash, denied: false, payable: 5n }, PAYER]
  yield ['claims.pay', { claim, inCoins: false }, PAYER]
  yield ['claims.dispute', { claim, reason: 'not-received' }, { at: [1, 4] }]
  yield ['claims.resolve', { claim, upheld: false }, PAYER]
  world.must(world.hospital, 'claims.submit', bill(seed))
  yield ['claims.withdraw', { claim: claimIdOf(1, seed) }]
}

const made = new DrugWorld()
made.send(MAKER, 'product', { gtin: BigInt(GTIN), name: hash, range: null })
const [{ steps }] = await made.plan(MAKER, made.events(commission([unit(1)])))

function* drugs(world) {
  const gtin = BigInt(GTIN)
  yield ['drugs.product', { gtin, name: hash, range: null }, { at: [MAKER] }]
  yield ['drugs.record', { steps }, { at: [MAKER] }]
  yield ['drugs.report', { item: idOf(unit(1)) }]
  yield ['drugs.recall', { lot: lotOf('L'), reason: hash }, { at: [3, MAKER] }]
  const order = (number) => ({ number, seller: MAKER, gtin, quantity: 1, amount: 10n, days: 2 })
  const number = world.fresh()
  yield ['drugs.order', order(hash)]
  yield ['drugs.accept', { order: orderId(1, hash) }, orElse('DRUG_ORDER_CLOSED')]
  world.must(world.hospital, 'drugs.order', order(number))
  yield [
    'drugs.refund',
    { order: orderId(1, number) },
    { at: [MAKER], ...orElse('DRUG_ORDER_CLOSED', 'DRUG_ORDER_RUNNING') },
  ]
}

function* credentials(world) {
  const { account } = world.callers['anonymous account']
  const keys = {
    credentialKey: KEYS.credential.publicKey,
    attestationKey: KEYS.attestation.publicKey,
  }
  yield ['credentials.publish', keys]
  yield ['credentials.present', world.prove(world.issue('second holder')).args]
  const vote = (signature) => ({ account, reason: 'abuse', signature })
  const ballot = yesBallot(world.chain, openingId(account))
  yield ['credentials.voteToOpen', (caller) => vote(keyOf(caller).sign(ballot))]
  for (const member of [2, 3])
    world.must(
      world.institution(member),
      'credentials.voteToOpen',
      vote(ballotBy(world, member, openingId(account))),
    )
  yield ['credentials.open', { account, point: new Uint8Array(48), proof: hash }]
}

function* studies(world) {
  const { researcher } = world.callers
  const dataset = hash
  const SITES = { at: [1, 3] }
  const terms = { ...TERMS, contributorsMin: 1, invited: [1, 3] }
  const asked = { dataset, version: 2, purpose: 'HRESCH', detailsHash: hash }
  const selection = (request) => ({ request, persons: 100, selection: hash, original: hash })
  const claim = (request) => ({
    request,
    release: hash,
    document: hash,
    readAtHeight: world.height,
    figures: FIGURES,
  })
  const selected = (changes) => {
    const request = world.must(researcher, 'anonymization.request', { ...asked, ...changes })
    world.must(world.hospital, 'anonymization.select', selection(request))
    return request
  }
  world.must(world.hospital, 'anonymization.define', { dataset, version: 1, terms })
  yield ['anonymization.define', { dataset, version: 2, terms }]
  yield ['anonymization.contribute', { dataset, version: 2, persons: 30, original: hash }, SITES]
  yield [
    'anonymization.spend',
    { dataset, version: 2, purpose: 'HRESCH', query: hash, mechanism: 'laplace', epsilon: 10 },
  ]
  const request = yield [
    'anonymization.request',
    asked,
    permitIn(anonymizationEvents.requested, 'decision'),
  ]
  yield ['coin.offerReward', { request, amount: 100n }, orElse('COIN_REQUEST_INVALID')]
  yield ['anonymization.select', selection(request), SITES]
  const release = yield ['anonymization.release', claim(request)]
  yield ['anonymization.compare', { release, comparisons: [] }]
  yield ['anonymization.attest', { release, verdict: 'sound' }]
  for (const member of [2, 3, 4])
    world.attempt(world.institution(member), 'anonymization.attest', { release, verdict: 'sound' })
  yield ['coin.settleReward', { request }]
  const second = world.must(world.hospital, 'anonymization.release', claim(selected()))
  yield [
    'anonymization.overlap',
    { release: second, position: 0, part: hash },
    orElse('OVERLAP_NEEDLESS'),
  ]

  const version = (number, changes) => {
    world.must(world.hospital, 'anonymization.define', {
      dataset,
      version: number,
      terms: { ...terms, ...changes },
    })
    return selected({ version: number })
  }
  const joint = version(3, { mode: 'joint', siteFloor: 5, contributorsMin: 2 })
  world.must(world.institution(3), 'anonymization.select', selection(joint))
  yield ['anonymization.close', { request: joint }, { ...SITES, ...orElse('CLOSING_NEEDLESS') }]
  const open = world.must(
    world.hospital,
    'anonymization.release',
    claim(version(4, { openings: 5 })),
  )
  yield ['anonymization.challenge', { release: open, seed: hash }]
  return open
}

function* votes(world) {
  const until = world.timeMs + DAY_MS
  const change = { kind: 'remove', value: { member: 4 } }
  const proposal = yield ['membership.propose', { change, until }]
  yield ['membership.vote', (caller) => world.ballot(proposal, keyOf(caller))]
  yield ['membership.withdraw', { proposal }]
  const record = { v: 1, node: 'https://node.example', portal: null, authorities: [] }
  yield ['membership.announce', { record }]
  const off = { revision: 2, on: false, settings: { kind: 'claims', value: { payers: [4] } } }
  const ballot = yesBallot(world.chain, changeId(off))
  for (const call of ['features.vote', 'features.voteOnSwitch'])
    yield [call, (caller) => ({ change: off, signature: keyOf(caller).sign(ballot) })]
  const optIn = { revision: 1, on: true, settings: { kind: 'emergencyOptIn', value: {} } }
  const forOptIn = yesBallot(world.chain, changeId(optIn))
  yield [
    'features.voteOnRule',
    (caller) => ({ change: optIn, signature: keyOf(caller).sign(forOptIn) }),
  ]

  const source =
    '// stele:attribute employment = staff, locum\n@id("all")\npermit (principal, action, resource);'
  const { policy } = parsePolicyFile(source)
  const id = yield ['policy.propose', { policy, replaces: versionInForce(world.reader), until }]
  yield ['policy.vote', (caller) => ({ proposer: 1, ...world.ballot(id, keyOf(caller)) })]
  yield ['policy.withdraw', { proposal: id }, orElse('POLICY_PROPOSAL_CLOSED')]
  enactIn(world, source)
  const fact = {
    account: world.callers.clerk.account,
    version: versionInForce(world.reader),
    attribute: 0,
  }
  yield ['policy.certify', { ...fact, value: 0, until }]
  yield ['policy.decertify', fact]
}

function* family(world) {
  const { patient, guardian, 'second guardian': second } = world.callers
  const subject = patient.account
  const guardians = [guardian.account, second.account]
  const delays = { accessDelayMs: DAY_MS, recoveryDelayMs: DAY_MS }
  const circle = { guardians, threshold: 2, ...delays, confidentialityMax: 'N' }
  const { account: representative } = world.enroll(1, 'patient', 'passing representative')
  const key = { kind: 'sign', value: keysOf('spare').signKey }
  for (const call of ['addKey', 'removeKey'])
    world.must(patient, `identity.${call}`, { seq: world.seq, key })
  yield ['guardians.confirm', { height: BigInt(world.height) }, orElse('KEY_CHANGE_UNKNOWN')]
  const clerk = world.callers.clerk.account
  const nominee = { subject, representative: second.account }
  const nomination = { ...nominee, level: 'V', invitedBy: clerk }
  yield ['guardians.nameWithChoice', { seq: world.seq, circle, barsOfficers: false }]
  const stopped = yield ['guardians.nominate', nomination, orElse('STAFF_INVALID')]
  yield ['guardians.stop', { petition: stopped }]
  const child = world.must(world.hospital, 'identity.enrollUnclaimed', { sealKey: subject })
  const parent = { ...nominee, subject: child }
  const asked = world.must(world.hospital, 'guardians.nominate', { ...nomination, ...parent })
  world.must(world.callers.administrator, 'guardians.approve', { petition: asked })
  yield ['guardians.lower', { ...parent, level: 'N' }]
  yield [
    'guardians.end',
    { ...parent, actor: clerk, voidsConsents: false },
    orElse('STAFF_INVALID'),
  ]
  yield [
    'guardians.appointUpTo',
    { seq: world.seq, representative, until: world.later, level: 'V' },
  ]
  yield ['guardians.veto', {}]
  yield ['guardians.name', { seq: world.seq, circle }]
  yield ['guardians.appoint', { seq: world.seq, representative, until: world.later }]
  yield ['guardians.dismiss', { seq: world.seq, subject, representative }]
  yield ['guardians.attest', { subject, attested: true }]
  const petition = yield ['guardians.petition', { subject, aim: { kind: 'takeover', value: {} } }]
  yield ['guardians.approve', { petition }]
  world.must(second, 'guardians.approve', { petition })
  return petition
}

export function* contractCases(world) {
  for (const part of [
    identity,
    persons,
    merges,
    consent,
    reading,
    charts,
    trials,
    coin,
    claims,
    drugs,
    credentials,
  ])
    yield* part(world)
  const release = yield* studies(world)
  yield* votes(world)
  const petition = yield* family(world)
  // The anonymous account ends with this wait, so everything that can come before it does.
  world.wait(2n * DAY_MS)
  yield ['guardians.complete', { petition }]
  const subject = world.patient.account
  const erasure = world.must(world.hospital, 'charts.erase', {
    subject,
    records: [world.recordId('lab')],
  })
  const compacted = world.compact()
  world.wait(60n * DAY_MS)
  yield ['charts.completeCompaction', { pack: compacted }]
  yield ['charts.completeErasure', { erasure }]
  yield ['charts.eraseAll', { subject }]
  yield ['anonymization.end', { release }]
  const approval = announceRecovery(world, hash)
  const proposal = voteOnReplacement(
    world,
    [1, 2, 3].map((voter) => [voter, approval]),
  )
  yield ['charts.endRecoveryDelay', { proposal }, orElse('RECOVERY_NOT_WAITING')]
  world.remove(4)
  const succession = successionBytes(world.chain, 4, 2)
  yield [
    'charts.voteSuccessor',
    (caller) => ({ departed: 4, successor: 2, signature: keyOf(caller).sign(succession) }),
  ]
  yield* plannedChange(world, keyOf)
}
