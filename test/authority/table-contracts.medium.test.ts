// Tries each contract call as every kind of caller, each on its own fork of one state. Each caller
// who succeeds tries again while suspended, without a role, and after its member's removal.
import t from 'tap'
import { callersOf } from '../../primitives/authority/authority-callers.ts'
import { AUTHORITY } from '../../primitives/authority/authority.ts'
import { ENDINGS, groundsOf, hasRole } from './table-callers.ts'
import { contractCases } from './table-calls.ts'
import { AuthorityWorld } from './table-world.ts'

/** The codes that speak of the caller. Many contracts call another's object unknown. */
const NO_AUTHORITY = `DENIED ACCOUNT_SUSPENDED ACCOUNT_LIMITED NOT_PRESENTED
  CALLER_NOT_INSTITUTION CALLER_NOT_ENROLLER CALLER_NOT_PATIENT CALLER_NOT_MEMBER NOT_PROPOSER
  NOT_REPRESENTATIVE NOT_OWN_PATIENT NOT_CUSTODIAN INSTITUTION_ONLY INSTITUTION_NEEDED PATIENT_ONLY
  REGISTER_NOT_PERMITTED ERASE_NOT_PERMITTED QUERY_NOT_PERMITTED LICENCE_REQUIRED BREAK_GLASS_FORBIDDEN
  GOVERNANCE_SIGNATURE_INVALID READ_BACK_SIGNATURE_INVALID LINK_APPROVAL_INVALID BALLOT_INVALID
  FEATURE_VOTER_INVALID INDEXER_INVALID OPENER_INVALID ATTESTER_INVALID PETITIONER_INVALID CERTIFIER_NOT_ENROLLER
  TRIAL_CALLER_INVALID COIN_CALLER_INVALID CLAIM_CALLER_INVALID CREDENTIAL_CALLER_INVALID DRUG_ROLE_INVALID
  DATASET_NOT_OWNED RELEASE_NOT_OWN CONTRIBUTOR_NOT_INVITED AUTHOR_NOT_CONTRIBUTOR
  CONSENT_UNKNOWN CLAIM_UNKNOWN EMERGENCY_UNKNOWN PARTICIPANT_UNKNOWN REPRESENTATIVE_UNKNOWN
  COIN_ESCROW_UNKNOWN LINK_NOT_FOUND SEARCH_NOT_OPEN HIT_INVALID HIT_CLOSED`.split(/\s+/)

t.setTimeout(300_000)
const world = new AuthorityWorld()
const callers = Object.entries(world.callers).map(([name, caller]) => ({ ...caller, name }))

/** Each returns false if it cannot happen to this caller. */
const END = {
  suspended: ({ account, member, words }) =>
    !words.includes('member') &&
    world.must(world.institution(member), 'identity.suspend', { account }),
  'without a role': (caller) =>
    hasRole(caller) &&
    world.must(world.institution(caller.member), 'identity.decertify', {
      account: caller.account,
      attribute: 'role',
    }),
  'of a removed member': ({ member }) => world.remove(member) ?? true,
}

function faultsOf([name, args, options = {}]) {
  const row = AUTHORITY.contracts[name]
  const refusals = new Set([...NO_AUTHORITY, ...(options.orElse ?? [])])
  const argsOf = (caller) => (typeof args === 'function' ? args(caller) : args)
  const outcomeOf = (caller) => {
    const receipt = world.attempt(caller, name, argsOf(caller))
    return receipt.code === 'OK' && options.permits?.(receipt) === false ? 'DENIED' : receipt.code
  }
  const faults = []
  const succeeded = []
  const failed = new Set()
  for (const caller of callers) {
    const code = world.fork(() => outcomeOf(caller))
    if (groundsOf(row, caller, options).length === 0) {
      if (!refusals.has(code)) faults.push(`${caller.name}: ${code}`)
    } else if (code === 'OK') succeeded.push(caller)
    else failed.add(code)
  }
  for (const word of callersOf(row)) {
    const isUsed = succeeded.some((caller) => groundsOf(row, caller, options).includes(word))
    if (!isUsed && word !== 'whileSuspended') faults.push(`no ${word} succeeds: ${[...failed]}`)
  }
  for (const caller of succeeded) {
    for (const [ending, wordsAfter] of Object.entries(ENDINGS)) {
      if (groundsOf(row, { ...caller, words: wordsAfter(caller, row) }, options).length > 0)
        continue
      const code = world.fork(() => END[ending](caller) && outcomeOf(caller))
      if (code && !refusals.has(code)) faults.push(`${caller.name}, ${ending}: ${code}`)
    }
  }
  const [first] = succeeded
  return { faults, id: first && world.must(first, name, argsOf(first)) }
}

t.test(
  'each call serves the callers of its row, and no others',
  { timeout: 300_000 },
  async (t) => {
    const cases = contractCases(world)
    const tried = []
    for (let next = cases.next(); !next.done;) {
      const { faults, id } = faultsOf(next.value)
      t.same(faults, [], next.value[0])
      tried.push(next.value[0])
      next = cases.next(id)
    }
    t.same(tried.sort(), Object.keys(AUTHORITY.contracts).sort(), 'each row has a case in calls/')
  },
)
