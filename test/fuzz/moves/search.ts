// Search indexes, searches and their hits, identity claims, and anonymous credentials.
import { policyInForce } from '../../../contracts/policy/in-force.ts'
import { drafts, handleKeys, indexes } from '../../../contracts/search/tables.ts'
import { anonymousAccountId, openingId, SLOTS } from '../../../primitives/calls/credentials.ts'
import { yesBallot } from '../../../primitives/calls/features.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { firstHalf } from '../../../primitives/calls/charts/pack-labels.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import { INDEX_FIELDS, keyReceiptBytes, segmentRecord } from '../../../primitives/calls/search.ts'
import { releaseQuorum } from '../../../primitives/signed-head.ts'
import {
  commitToSecret,
  scalarOf,
  signCredential,
} from '../../../privacy/credentials/credential.ts'
import { present } from '../../../privacy/credentials/presentation.ts'
import { sealHandle } from '../../../privacy/search/handle.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { DEALT, KEYS } from '../../helpers/worlds/credential-world.ts'
import { times } from '../draw.ts'
import { DAY, keysOf } from '../scene.ts'
import { recordsOf } from './charts.ts'
import { institution, inTurn, lead, often, patient, recent } from './choices.ts'
import { askerOf } from './reading.ts'

function stored(s, d, by, id = d.bytes(16)) {
  const blob = { blob: d.bytes(), size: 100n }
  const message = () => storageReceiptBytes(s.chain, segmentRecord(by.member, id), 1, [blob])
  return { id, ...blob, receipts: s.signedByNodes(message) }
}

const firstPartOf = (segment) => segment.toReversed()
const indexOf = (s, { member }) => s.reader.get(indexes, member)

function hitOf(s, d, fits) {
  const { id: search, by, subject } = d.pick(s.all('search').filter(fits).slice(-2))
  const { member } = s.custodian(subject)
  const keys = d
    .some(recordsOf(s, subject), 0.7)
    .slice(0, 256)
    .map(({ id }) => firstHalf(id))
  const handle = sealHandle(s.reader.get(handleKeys, member) ?? d.bytes(), search, {
    subject: subject.id,
    keys,
  })
  return { by, subject, args: { search, member, handle } }
}

function dealingOf(s, d, fields) {
  const by = s.custodian(patient(s, d))
  const threshold = releaseQuorum(s.roster.nodes.length)
  const key = d.of('usual', 'usual', 'usual', 'other')
  const commitments = fields.map((field) => times(threshold, () => bytes32(key + field)))
  const dealing = { number: (indexOf(s, by)?.dealing.number ?? 0) + 1, threshold, commitments }
  const receipts = s.signedByNodes(() => keyReceiptBytes(s.chain, by.member, dealing))
  return { by, args: { dealing, receipts, handleKey: d.bytes() } }
}

function requestOf(s, d, { subject, purpose, ...asker }, wanted) {
  const usual = wanted ?? (purpose === 'BTG' ? 'emergency' : d.of('records', 'records', 'patient'))
  const kind = d.chance(0.2) ? 'enrolment' : usual
  const by = kind === 'enrolment' ? institution(s, d) : asker.by
  const { member } = s.custodian(subject)
  const { dealing, segments = [] } = indexOf(s, { member }) ?? {}
  const args = {
    kind,
    purpose: kind === 'enrolment' ? 'TREAT' : purpose,
    targets: [{ member, dealing: dealing?.number ?? 1, segments: segments.slice(-2) }],
    fields: times(d.of(1, 1, 16), () => (kind === 'records' ? 'code' : 'identifier')),
    dated: false,
    blinded: d.bytes(),
  }
  const done = ({ id, events }) =>
    events.searched.outcome === 'permit' && s.add('search', { id, by, subject, kind })
  return { by, args, done }
}

export const search = {
  'search.deal': (s, d) => dealingOf(s, d, SEARCH_FIELDS),
  'search.dealWithNames': (s, d) => dealingOf(s, d, INDEX_FIELDS),
  'search.publish': often(2, (s, d) => {
    const by = s.custodian(patient(s, d))
    const { revision = 0, segments = [] } = indexOf(s, by) ?? {}
    return { by, args: { revision, segment: stored(s, d, by), retires: d.some(segments, 0.2) } }
  }),
  'search.stage'(s, d) {
    const by = s.custodian(patient(s, d))
    const running = s.reader.get(drafts, by.member)?.id
    const draft = running ?? d.bytes(16)
    const part = d.chance(0.1) ? null : stored(s, d, by, running ? undefined : firstPartOf(draft))
    return { by, args: { revision: indexOf(s, by)?.revision ?? 0, draft, part } }
  },
  'search.assemble'(s, d) {
    const by = s.custodian(patient(s, d))
    const { revision = 0, segments = [] } = indexOf(s, by) ?? {}
    const segment = stored(s, d, by, s.reader.get(drafts, by.member)?.id)
    return { by, args: { revision, segment, retires: d.some(segments, 0.2), asOf: revision } }
  },
  'search.amend'(s, d) {
    const by = s.custodian(patient(s, d))
    const { revision = 0, segments = [] } = indexOf(s, by) ?? {}
    const segment = stored(s, d, by, segments.at(-1))
    const part = d.of(null, stored(s, d, by))
    return {
      by,
      args: { revision, segment, former: d.bytes(16), part, drops: firstPartOf(segment.id) },
    }
  },
  'search.report': (s, d) => ({
    by: institution(s, d),
    args: { gap: d.of(null, 'backlog', 'records') },
  }),
  'search.request': often(4, (s, d) => requestOf(s, d, askerOf(s, d))),
  'search.requestByName': (s, d) => requestOf(s, d, { ...askerOf(s, d), purpose: 'BTG' }),
  'access.requestHit': often(4, (s, d) => {
    const { by, args } = hitOf(s, d, ({ kind }) => kind !== 'enrolment')
    return { by, args: { ...args, readerKey: d.bytes(), detailsHash: d.bytes() } }
  }),
  'search.claim'(s, d) {
    const { by, subject, args } = hitOf(s, d, ({ kind }) => kind === 'enrolment')
    return { by, args, done: ({ id }) => s.add('identity claim', { id, subject }) }
  },
  'search.answer'(s, d) {
    const { id, subject } = recent(s, d, 'identity claim')
    return { by: subject, args: { claim: id, answer: d.of('confirmed', 'disputed') } }
  },
}

search['an index is built and searched'] = inTurn(search, [
  'search.deal',
  'search.publish',
  'search.request',
  'access.requestHit',
])

search['an index is searched by name'] = inTurn(search, [
  'search.dealWithNames',
  'search.publish',
  'search.requestByName',
])

search['a segment is built in parts'] = inTurn(search, [
  'search.deal',
  'search.stage',
  'search.assemble',
  'search.amend',
])

export const findingByName = {
  'search.requestPatientByName'(s, d) {
    const usual = d.chance(0.9) ? 'patient' : undefined
    return requestOf(s, d, { ...askerOf(s, d), purpose: 'TREAT' }, usual)
  },
}

findingByName['a patient who shares is found by name'] = inTurn({ ...search, ...findingByName }, [
  'search.dealWithNames',
  'search.publish',
  'search.requestPatientByName',
  'access.requestHit',
])

export const ISSUER = 2
export const ISSUER_KEYS = {
  credentialKey: KEYS.credential.publicKey,
  attestationKey: KEYS.attestation.publicKey,
}

/** A researcher's credential for today, and a real proof of it. */
function presentationOf(s, d, use) {
  const declared = policyInForce(s.reader, s.facts.parameters).policy.attributes
  const account = d.bytes()
  const secret = scalarOf(d.bytes())
  const values = times(SLOTS, (slot) => ({ 0: 5, 3: 1 })[slot] ?? 0)
  const certified = { account, day: Number(s.now / DAY), values }
  const { commitment } = commitToSecret(secret, account)
  const signature = signCredential(KEYS.credential, commitment, { ...certified, declared })
  const anchors = {
    chain: s.chain,
    issuerKey: KEYS.credential.publicKey,
    openingKey: DEALT.settings.openingKey,
    declared,
  }
  const { signKey } = keysOf(`one-time ${s.step}`)
  return present(
    anchors,
    { ...certified, issuer: ISSUER, secret, signature },
    { use, signKey, slots: [0, 3] },
    d.bytes(),
  )
}

const anonymous = (s, d) => d.pick(s.accounts('anonymous').slice(0, 2)).id

export const credentials = {
  'credentials.publish': often(0.3, (s, d) => ({ by: institution(s, d), args: ISSUER_KEYS })),
  'credentials.present': often(0.3, (s, d) => {
    const subject = patient(s, d)
    const kind = d.of('read', 'read', 'search')
    const target = kind === 'read' ? subject.id : new Uint8Array(32)
    function done({ args }) {
      const id = anonymousAccountId(args.claim.signKey)
      const account = s.add('account', {
        name: `anonymous-${s.step}`,
        id,
        kind: 'anonymous',
        member: ISSUER,
      })
      lead(s, account, subject, 'HRESCH', 'anonymous')
    }
    return {
      by: institution(s, d),
      args: presentationOf(s, d, { kind, purpose: 'HRESCH', target }),
      done,
    }
  }),
  'credentials.voteToOpen': often(2, (s, d) => {
    const by = institution(s, d)
    const account = anonymous(s, d)
    const signature = s.governanceKey(by.member).sign(yesBallot(s.chain, openingId(account)))
    return { by, args: { account, reason: 'abuse', signature } }
  }),
  'credentials.open': (s, d) => ({
    by: institution(s, d),
    args: { account: anonymous(s, d), point: d.bytes(48), proof: d.bytes(d.of(0, 256)) },
  }),
}
