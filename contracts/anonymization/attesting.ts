import { anonymizationCalls, anonymizationEvents } from '../../primitives/calls/anonymization.ts'
import type { Verdict } from '../../primitives/calls/anonymization.ts'
import { readRoster } from '../membership/members.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { ANONYMIZATION_CODES } from './codes.ts'
import { NO_RELEASE } from './data-sets.ts'
import { isAccepted, isRefused } from './figures.ts'
import { enterRegistry, giveBack, isCompared } from './registry.ts'
import { acceptedReleases, challenges, comparisons, datasets, datasetVersions, releaseAttestations, releaseRequests, releases } from './tables.ts'
import type { Release } from './tables.ts'

const refuse = refuserOf(ANONYMIZATION_CODES)

/** How long members have at least to judge a release, however late in its request it was claimed: a week of block time, in ms. */
export const JUDGING_MS = 7n * 86_400_000n

/** Asks the author to open rows: the seed is on the ledger after the claim, so that the author could not know which rows they would be. */
export const challenge = call({
  args: anonymizationCalls.challenge,
  check(context, { release: id }) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_NEEDED')
    const found = context.get(releases, id)
    if (found === undefined) return refuse('RELEASE_UNKNOWN')
    if (context.get(datasetVersions, found.dataset, found.version)!.openings === 0 || found.author === context.caller.member) return refuse('CHALLENGE_NEEDLESS')
    if (context.get(challenges, id, context.caller.member) !== undefined) return refuse('CHALLENGED_ALREADY')
    return found.state === 'open' ? pass(found) : refuse('RELEASE_DECIDED')
  },
  apply(context, { release: id, seed }) {
    const { member } = context.caller
    context.put(challenges, [id, member], { seed, height: context.block.height })
    context.emit('challenged', anonymizationEvents.challenged, { release: id, member, seed })
  },
})

/**
 * What the contributors say of a joint release: they alone have computed it and can know it. More than half of those beside the author accept it, more than half of all, the author among them, refuse
 * it: so no few of them have an honest author named. In between, as where one of two stands against the other, it is unproven once all have spoken. The author has spoken with its claim: by silence it
 * could keep the recipient's budget. Who has left counts no more.
 */
function judgeJoint(contributors: readonly number[], author: number, verdictOf: (member: number) => Verdict | undefined): Release['state'] {
  const others = contributors.filter((member) => member !== author)
  const sound = others.filter((member) => verdictOf(member) === 'sound').length
  const faulty = contributors.filter((member) => (verdictOf(member) ?? 'sound') !== 'sound').length
  if (faulty * 2 > contributors.length) return 'refused'
  if (sound * 2 > others.length) return 'accepted'
  return others.every((member) => verdictOf(member) !== undefined) ? 'unproven' : 'open'
}

/**
 * How many of those who are members now have found the release sound, and how many not, in this round; and what follows. Who has left counts no more, nor does an institution that has not come to
 * the vote yet. Nothing is accepted beside a release that it has not been compared with, however many found it sound before.
 */
function judge(reader: Reader, id: Uint8Array, round: number): Pick<Release, 'sound' | 'faulty' | 'state'> {
  const { members } = readRoster(reader)
  const verdictOf = (member: number): Verdict | undefined => {
    const given = reader.get(releaseAttestations, id, member)
    return given?.round === round ? given.verdict : undefined
  }
  const verdicts = members.map(verdictOf).filter((verdict) => verdict !== undefined)
  const sound = verdicts.filter((verdict) => verdict === 'sound').length
  const faulty = verdicts.length - sound
  const { request, dataset, version, author } = reader.get(releases, id)!
  const { contributors } = reader.get(releaseRequests, request)!
  const isJoint = reader.get(datasetVersions, dataset, version)!.mode === 'joint'
  const known = isJoint ? judgeJoint(contributors.filter((member) => members.includes(member)), author, verdictOf) : 'accepted'
  if (known === 'refused' || isRefused(faulty, members.length)) return { sound, faulty, state: 'refused' }
  if (known === 'accepted' && isAccepted(sound, members.length) && isCompared(reader, id, contributors)) return { sound, faulty, state: 'accepted' }
  // What the contributors leave open, the others can still refuse, for what everybody sees of it: until too few of them are silent.
  const silent = members.filter((member) => member !== author && verdictOf(member) === undefined).length
  return { sound, faulty, state: known === 'unproven' && !isRefused(faulty + silent, members.length) ? 'unproven' : 'open' }
}

export function freeRequest(context: ApplyContext, id: Uint8Array, found: Release): void {
  const asked = context.get(releaseRequests, found.request)!
  context.put(releaseRequests, [found.request], { ...asked, release: NO_RELEASE })
  giveBack(context, id, found, asked)
}

/** Frees the request of a release that was not accepted, and gives the recipient its budget back. One that a verdict refused has its author named; one that stayed unproven names nobody. */
function drop(context: ApplyContext, id: Uint8Array, found: Release, verdict?: Verdict): void {
  const { dataset, version, author } = found
  freeRequest(context, id, found)
  if (verdict === undefined) context.emit('unproven', anonymizationEvents.unproven, { release: id, dataset, version })
  else context.emit('refused', anonymizationEvents.refused, { release: id, dataset, version, author, verdict })
}

/**
 * A member's verdict after checking the release off the path of blocks (DESIGN §5.10). More than two thirds of all members make it accepted; so many
 * faults that this cannot happen any more make it refused, with its author named and the request open for another try; so it is after one that stays unproven, which names nobody.
 */
export const attest = call({
  args: anonymizationCalls.attest,
  check(context, { release: id, verdict }) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_NEEDED')
    const found = context.get(releases, id)
    if (found === undefined) return refuse('RELEASE_UNKNOWN')
    const round = context.get(comparisons, id)?.round ?? 0
    const given = context.get(releaseAttestations, id, context.caller.member)
    const isOpen = found.state === 'open'
    // Once is enough, unless members have left since and what the others said decides now: then somebody has to say it again.
    if (given?.round === round && !(isOpen && given.verdict === verdict && judge(context, id, round).state !== 'open')) return refuse('ATTESTED_ALREADY')
    if (!isOpen) return refuse('RELEASE_DECIDED')
    if (verdict === 'sound' && !isCompared(context, id, context.get(releaseRequests, found.request)!.contributors)) return refuse('OVERLAP_UNDECLARED')
    return pass({ found, round })
  },
  apply(context, { release: id, verdict }, { found, round }) {
    const { member } = context.caller
    context.put(releaseAttestations, [id, member], { verdict, height: context.block.height, round })
    const judged = judge(context, id, round)
    const { state } = judged
    context.put(releases, [id], { ...found, ...judged })
    context.emit('attested', anonymizationEvents.attested, { release: id, member, verdict })
    if (state === 'accepted') {
      const { dataset, version, author, hash } = found
      const head = context.get(datasets, dataset)!
      context.put(acceptedReleases, [dataset, head.accepted], id)
      context.put(datasets, [dataset], { ...head, accepted: head.accepted + 1 })
      enterRegistry(context, id, found)
      context.emit('accepted', anonymizationEvents.accepted, { release: id, dataset, version, author, hash })
    }
    if (state === 'refused') drop(context, id, found, verdict)
    if (state === 'unproven') drop(context, id, found)
  },
})

/** Ends a release that stayed undecided: by silence, or by keeping files back, a member could else keep the recipient's budget for good. Needs no files, and names nobody. */
export const end = call({
  args: anonymizationCalls.end,
  check(context, { release: id }) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_NEEDED')
    const found = context.get(releases, id)
    if (found === undefined) return refuse('RELEASE_UNKNOWN')
    if (found.state !== 'open') return refuse('RELEASE_DECIDED')
    const { timeMs } = context.block
    return timeMs >= context.get(releaseRequests, found.request)!.until && timeMs >= found.timeMs + JUDGING_MS ? pass(found) : refuse('RELEASE_NOT_DUE')
  },
  apply(context, { release: id }, found) {
    context.put(releases, [id], { ...found, state: 'unproven' })
    drop(context, id, found)
  },
})
