// Three of four members open one request to its holder, and two cannot.
import t from 'tap'
import { withLibrary } from '#bbs'
import { openingList, openings } from '../../../contracts/credentials/tables.ts'
import { openingId } from '../../../primitives/calls/credentials.ts'
import { combineParts, dealOpeningKey, holderPoint } from '../../../privacy/credentials/opening.ts'
import { isOpeningPart, openingPart } from '../../../privacy/credentials/opening.ts'
import { openingBase } from '../../../privacy/credentials/presentation.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { CredentialWorld, DEALT } from '../../helpers/worlds/credential-world.ts'
import { ballotBy, setFeature } from '../../helpers/worlds/features.ts'
import { seededBytes } from '../../helpers/worlds/search-world.ts'

const world = new CredentialWorld()
const held = world.issue('lee')
const first = world.anonymous(held)
const second = world.anonymous(held)
const sealed = first.args.claim.holder
const parts = [...DEALT.shares].map(([member, share]) => ({
  member,
  ...openingPart(share, sealed),
}))

t.test('any three parts name the holder, and no two do', async (t) => {
  const holder = holderPoint(held.account)
  for (let set = 1; set < 16; set++) {
    const some = parts.filter((_, at) => set & (1 << at))
    const isOpened = String(combineParts(sealed, some)) === String(holder)
    t.equal(isOpened, some.length >= 3, `members ${some.map(({ member }) => member)}`)
  }
  t.notSame(combineParts(second.args.claim.holder, parts), holder, 'they open no other request')
})

t.test('a wrong part is recognised', async (t) => {
  const [own, other] = DEALT.settings.openers.map(({ key }) => key)
  t.ok(isOpeningPart(own, sealed, parts[0]))
  t.notOk(isOpeningPart(other, sealed, parts[0]))
  t.notOk(isOpeningPart(own, sealed, { ...parts[0], point: parts[1].point }))
  t.notOk(isOpeningPart(own, second.args.claim.holder, parts[0]))
  // The library alone accepts this one, with which a member could frame someone.
  const unequal = withLibrary((bbs) => {
    const statements = [
      bbs.generatePedersenCommitmentG1Statement([openingBase(bbs)], own),
      bbs.generatePedersenCommitmentG1Statement([sealed.ephemeral], parts[1].point),
    ]
    const witnesses = [1, 2].map((m) =>
      bbs.generatePedersenCommitmentWitness([DEALT.shares.get(m)]),
    )
    return bbs.generateCompositeProofG1WithDeconstructedProofSpec(statements, [], [], witnesses)
  })
  t.notOk(isOpeningPart(own, sealed, { ...parts[1], proof: unequal }))
})

function vote(member, { account = first.account, signer = member } = {}) {
  const args = { account, reason: 'abuse', signature: ballotBy(world, signer, openingId(account)) }
  return world.call(world.institution(member), 'credentials', 'voteToOpen', args).code
}

function give(member, actor = world.institution(member)) {
  const { point, proof } = parts[member - 1]
  return world.call(actor, 'credentials', 'open', { account: first.account, point, proof }).code
}

t.test('the ledger takes parts only after the vote, and keeps both', async (t) => {
  t.equal(vote(1, { account: bytes32('nobody') }), 'ANONYMOUS_REQUEST_UNKNOWN')
  t.equal(vote(1, { signer: 2 }), 'OPENER_INVALID')
  t.same(
    [1, 1, 2].map((member) => vote(member)),
    ['OK', 'OK', 'OK'],
  )
  t.equal(give(1), 'OPENING_NOT_PASSED')
  vote(4)
  t.equal(give(2, world.doctor), 'OPENER_INVALID')
  t.same(
    [1, 2, 4].map((member) => give(member)),
    ['OK', 'OK', 'OK'],
  )
  const row = world.reader.get(openings, first.account)
  t.same(
    row.votes.map(({ member }) => member),
    [1, 2, 4],
  )
  t.same(combineParts(sealed, row.parts), holderPoint(held.account))
  t.same(world.reader.get(openingList, 1), first.account)
  t.equal(world.reader.get(openingList, 2), undefined)
})

t.test("a new ceremony's members cannot vote on earlier requests", async (t) => {
  setFeature(world, 'credentials', dealOpeningKey([1, 2], 2, seededBytes('next')).settings)
  t.equal(vote(1, { account: second.account }), 'OPENER_INVALID')
  const row = world.reader.get(openings, first.account)
  t.equal(row.needed, 3)
  const checked = row.parts.filter((part) => isOpeningPart(part.key, sealed, part))
  t.same(combineParts(sealed, checked), holderPoint(held.account), 'an opened one stays readable')
})
