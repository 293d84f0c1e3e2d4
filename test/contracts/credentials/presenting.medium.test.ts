// A proof of a credential gives an account for one request, and nothing else does.
import * as fc from 'fast-check'
import t from 'tap'
import { withLibrary } from '#bbs'
import * as tables from '../../../contracts/credentials/tables.ts'
import { concatBytes, equalBytes } from '../../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import { ANONYMOUS_LIMITS, credentialKeys } from '../../../primitives/calls/credentials.ts'
import { pseudonymId } from '../../../contracts/credentials/anonymous.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import {
  commitToSecret,
  holderScalar,
  knowsSecret,
} from '../../../privacy/credentials/credential.ts'
import { issuerKeys } from '../../../privacy/credentials/keys.ts'
import { presentationItem, verifyPresentation } from '../../../privacy/credentials/presentation.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { keysOf } from '../../helpers/worlds/consent-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { CredentialWorld, DEALT, FIRST_DECLARED } from '../../helpers/worlds/credential-world.ts'
import { LICENCE, ROLE, SEARCH, SPECIALTY } from '../../helpers/worlds/credential-world.ts'
import { setFeature } from '../../helpers/worlds/features.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'

t.setTimeout(290_000)
const INVALID = 'PRESENTATION_INVALID'
const FALSE_SCALAR = new Uint8Array(32).fill(1)
const RESEARCH = { purpose: 'HRESCH' }

t.test('a proof holds only for what was signed, and for the request that it names', async (t) => {
  const world = new CredentialWorld()
  const clerk = world.issue('kim', 'clerk')
  const { args } = world.prove(clerk)
  const other = world.prove(world.issue('lee')).args.claim
  const moved = (changes) => world.relayed({ ...args, claim: { ...args.claim, ...changes } })
  const promoted = args.claim.disclosed.with(ROLE, ROLES.researcher)
  t.equal(moved({ disclosed: promoted }), INVALID, 'a changed attribute')
  const lie = { ...clerk, values: clerk.values.with(ROLE, ROLES.researcher) }
  t.equal(world.relayed(world.prove(lie).args), INVALID, 'a proof about a changed attribute')
  t.equal(moved({ signKey: keysOf('thief').signKey }), INVALID, 'another key')
  t.equal(moved({ use: { ...SEARCH, purpose: 'TREAT' } }), INVALID, 'another purpose')
  t.equal(moved({ use: world.readOfPatient }), INVALID, 'another kind of request')
  t.equal(moved({ pseudonym: other.pseudonym }), INVALID, "another holder's pseudonym")
  t.equal(moved({ holder: other.holder }), INVALID, "another holder's sealed id")
  t.equal(moved({ pseudonym: new Uint8Array(48).fill(7) }), INVALID, 'a malformed point')
  t.equal(moved({ issuer: 4 }), 'ISSUER_UNKNOWN')
  const padded = { ...args, proof: concatBytes(args.proof, Uint8Array.of(0)) }
  t.equal(world.relayed(padded), INVALID, 'bytes after the proof')
  for (const change of [{ secret: world.issue('lee').secret }, { account: bytes32('colleague') }])
    t.equal(world.relayed(world.prove({ ...clerk, ...change }).args), INVALID)
  const byStaff = world.call(world.doctor, 'credentials', 'present', args)
  t.equal(byStaff.code, 'CREDENTIAL_CALLER_INVALID')
  t.equal(world.relayed(args), 'OK')
  t.equal(world.relayed(args), 'PRESENTATION_REPLAYED')
})

t.test('a prover who leaves out the equalities gets no other pseudonym or sealed id', async (t) => {
  const world = new CredentialWorld()
  const held = world.issue('lee')
  /** Runs the honest prover on a library that swaps one scalar outside the signature's proof. */
  function cheat(own, keepsEqualities) {
    const swap = (scalars) => scalars.map((each) => (equalBytes(each, own) ? FALSE_SCALAR : each))
    return withLibrary((bbs) => {
      const honest = { ...bbs }
      const prove = honest.generateCompositeProofG1WithDeconstructedProofSpec
      Object.assign(bbs, {
        pedersenCommitmentG1: (bases, scalars) => honest.pedersenCommitmentG1(bases, swap(scalars)),
        generatePedersenCommitmentWitness: (scalars) =>
          honest.generatePedersenCommitmentWitness(swap(scalars)),
        generateCompositeProofG1WithDeconstructedProofSpec: (statements, equalities, ...rest) =>
          prove(statements, keepsEqualities ? equalities : [], ...rest),
      })
      try {
        return world.prove(held).args
      } finally {
        Object.assign(bbs, honest)
      }
    })
  }
  t.equal(world.relayed(cheat(bytes32('unused'), true)), 'OK', 'without a swap it is honest')
  for (const own of [held.secret, holderScalar(held.account)])
    for (const keeps of [true, false]) t.equal(world.relayed(cheat(own, keeps)), INVALID)
})

t.test('a credential ends with its day, its key, or the feature', async (t) => {
  const world = new CredentialWorld()
  const held = world.issue('lee')
  const { args } = world.prove(held)
  world.wait(DAY_MS)
  t.equal(world.relayed(args), 'CREDENTIAL_EXPIRED')
  t.equal(world.relayed(world.prove({ ...held, day: held.day + 1 }).args), INVALID)
  const fresh = world.prove(world.issue('lee')).args
  world.publishKeys(issuerKeys(bytes32('replacement')))
  t.equal(world.relayed(fresh), INVALID)
  setFeature(world, 'credentials', DEALT.settings, false)
  t.equal(world.relayed(fresh), 'FEATURE_OFF')
})

t.test('the account makes one search, and the policy decides it', async (t) => {
  const world = new CredentialWorld()
  const actor = world.anonymous(world.issue('lee'))
  t.equal(world.search(actor, { purpose: 'PUBHLTH' }), 'NOT_PRESENTED')
  t.throws(() => world.ask(actor, RESEARCH), 'a search is no read')
  const rotation = { seq: 1n, key: { kind: 'sign', value: keysOf('more').signKey } }
  t.throws(() => world.call(actor, 'identity', 'addKey', rotation), /ACCOUNT_LIMITED/)
  t.equal(world.search(actor, RESEARCH).outcome, 'permit')
  t.equal(world.search(actor, RESEARCH), 'NOT_PRESENTED', 'no second search')
  const clerk = world.anonymous(world.issue('kim', 'clerk'))
  t.equal(world.search(clerk, RESEARCH).outcome, 'forbidden')
  const late = world.anonymous(world.issue('lee'))
  world.wait(ANONYMOUS_LIMITS.search.lastsMs)
  t.equal(world.search(late, RESEARCH), 'NOT_PRESENTED')
})

t.test("a scope's budget follows the pseudonym from account to account", async (t) => {
  const world = new CredentialWorld()
  const wide = { ...RESEARCH, fields: Array.from({ length: 16 }, () => 'code') }
  const lee = world.issue('lee')
  const searchBy = (held) => world.search(world.anonymous(held), wide)
  const left = Array.from({ length: 6 }, () => searchBy(lee).remaining)
  t.same(left, [84, 68, 52, 36, 20, 4])
  t.equal(searchBy(lee).outcome, 'budget-spent')
  t.equal(searchBy(world.issue('max')).remaining, 84, 'a colleague has their own')

  const { args } = world.prove(lee)
  const made = ANONYMOUS_LIMITS.search.requests
  writerOf(world.state).put(tables.pseudonyms, [pseudonymId(args.claim)], made - 1)
  t.equal(world.relayed(args), 'OK')
  t.equal(world.relayed(world.prove(lee).args), 'PSEUDONYM_LIMIT')
  world.wait(DAY_MS)
  t.equal(searchBy(world.issue('lee')).remaining, 84, 'and so has the next day')
})

t.test('an attribute that the policy uses cannot be hidden', async (t) => {
  const world = new CredentialWorld()
  const before = world.anonymous(world.issue('lee'))
  enactIn(
    world,
    `// stele:attribute employment = staff, student
    @id("all") permit (principal, action, resource);
    @id("no-students") forbid (principal, action, resource)
    when { principal.employment == Employment::"student" };`,
  )
  t.equal(world.search(before, RESEARCH).outcome, 'forbidden', 'nor by an earlier proof')
  const surgeon = { [SPECIALTY]: SPECIALTIES.surgery }
  const [staff, student] = [1, 2].map((value) =>
    world.issue(`${value}`, 'researcher', { ...surgeon, [FIRST_DECLARED]: value }),
  )
  t.equal(world.relayed(world.prove(student, SEARCH, [ROLE]).args), 'PRESENTATION_INCOMPLETE')
  const [allowed, refused] = [staff, student].map((held) =>
    world.anonymous(held, SEARCH, [ROLE, FIRST_DECLARED]),
  )
  t.equal(world.search(allowed, RESEARCH).outcome, 'permit')
  t.equal(world.search(refused, RESEARCH).outcome, 'forbidden')
  const { disclosed } = world.reader.get(tables.requests, allowed.account)
  t.same([disclosed[SPECIALTY], disclosed[LICENCE]], [null, null], 'the others stay hidden')
})

t.test('a damaged proof never throws, and does not change later verdicts', async (t) => {
  const world = new CredentialWorld()
  const item = presentationItem(world.anchors, world.prove(world.issue('lee')).args)
  const damage = fc.tuple(fc.nat(967), fc.constantFrom(1, 8, 64), fc.constantFrom(0x7f, 0xff))
  await fc.assert(
    fc.property(damage, ([at, length, byte]) => {
      const signature = item.signature.slice().fill(byte, at, at + length)
      return (
        String(signature) === String(item.signature) || !verifyPresentation({ ...item, signature })
      )
    }),
    { seed: 29, numRuns: 30 },
  )
  t.ok(verifyPresentation(item))
})

t.test("the issuer accepts only a commitment to a secret that is the holder's", async (t) => {
  const secret = new Uint8Array(32).fill(3)
  const account = bytes32('account')
  const own = commitToSecret(secret, account)
  t.ok(knowsSecret(own, account))
  t.notOk(knowsSecret(own, bytes32('colleague')))
  t.notOk(knowsSecret({ ...own, commitment: DEALT.settings.openingKey }, account))
})

t.test("the SDK's keys are the tables' keys", async (t) => {
  const id = bytes32('account')
  const parts = { issuers: [3], requests: [id], openings: [id], openingCount: [], openingList: [2] }
  const byName = { ...tables }
  for (const [name, keyOf] of Object.entries(credentialKeys))
    t.same(keyOf(...parts[name]), byName[name].keyOf(...parts[name]), name)
})
