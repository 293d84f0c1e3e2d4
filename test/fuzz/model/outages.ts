// The model's reading in outages: who may switch it and report its reads, and which are flagged.
import { demand } from '../finding.ts'
import { chartOf } from './charts.ts'
import { opens } from './reading.ts'

const HOUR = 3_600_000n

/** A report rests on a reader's signature for one of the reporter's own patients. */
function mustBeOwn(facts, { call, by, member, args: { read } }) {
  const isOwn =
    by === facts.accountOf(member) &&
    facts.outageSwitches.has(member) &&
    facts.accounts.get(read.body.reader)?.member === member &&
    facts.custodianOf(facts.accounts.get(read.body.subject)?.member) === facts.custodianOf(member)
  demand(isOwn, 'authority', () => `${call} reported what its sender could not have read`)
}

/** The facts at the time of the read, as if its break-glass had been declared on the ledger. */
function factsAt(facts, { read: { body }, readAtMs, emergency }) {
  const emergencies = new Map(facts.emergencies)
  if (emergency !== null) {
    const until = emergency.sinceMs + 4n * HOUR
    const { subject, reader: clinician } = body
    emergencies.set('local', { subject, clinician, until, isFull: emergency.full })
  }
  return Object.assign(Object.create(facts), { now: readAtMs, emergencies })
}

/** A read must be flagged if the model closes one of its entries, and must not be if it owes them all. */
function mustBeFlaggedRightly(facts, args, isFlagged) {
  const { body } = args.read
  const { slots } = chartOf(facts, body.subject)
  const versions = args.grant.packs.flatMap(({ pack, ...opened }) =>
    opened.slots.map((slot) => slots.get(pack + slot)),
  )
  const asked = { ...body, requester: body.reader, sections: body.part === 'body' ? [0, 1] : [0] }
  const then = factsAt(facts, args)
  const opensAll = (bound) =>
    facts.accounts.get(body.reader).keys.has(body.signer) &&
    versions.every((each) => each !== undefined && opens(then, asked, each, bound))
  if (versions.length === 0) return
  if (isFlagged)
    demand(!opensAll('must'), 'denial', () => 'a rightful read of an outage was flagged')
  else demand(opensAll('may'), 'permit', () => 'a refused read of an outage was not flagged')
}

export const OUTAGE_EFFECTS = {
  'emergency.switchOutageReads'(facts, { by, member, args: { change } }) {
    const isNext = change.revision === (facts.outageSwitches.get(member) ?? 0) + 1
    demand(
      by === facts.accountOf(member) && isNext,
      'authority',
      () => 'a switch was replayed, or set by another',
    )
    facts.outageSwitches.set(member, change.revision)
  },
  'access.reportOutageRead'(facts, sent) {
    const { args, events } = sent
    const { body, signature } = args.read
    mustBeOwn(facts, sent)
    demand(!facts.outageReads.has(signature), 'authority', () => 'a read entered the trail twice')
    facts.outageReads.add(signature)
    const { requester, subject, until } = events.decision
    const timeMs = args.readAtMs < facts.now ? args.readAtMs : facts.now
    const isTrue =
      requester === body.reader &&
      subject === body.subject &&
      until === timeMs &&
      events.outageRead.readAtMs === timeMs
    demand(isTrue, 'permit', () => 'a report is in force, or has another reader, patient or time')
    if (args.grant !== null) mustBeFlaggedRightly(facts, args, events.outageRead.isFlagged)
  },
  /** It can be reviewed, but never counts as the clinician's open emergency. */
  'emergency.reportOutageEmergency'(facts, sent) {
    mustBeOwn(facts, sent)
    const { declared } = sent.events
    if (declared === undefined) return
    const { emergency, subject, clinician, until } = declared
    demand(!facts.emergencies.has(emergency), 'authority', () => 'an emergency was reported twice')
    facts.emergencies.set(emergency, {
      subject,
      clinician,
      until,
      barredUntil: 0n,
      isReported: true,
    })
  },
}
