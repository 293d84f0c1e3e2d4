/**
 * Enrols patients and stores FHIR that a program holds in memory. Both steps go through the
 * custodian's patient index, as the gateway's do, so that every route finds the same account.
 */
import { checkAccount } from '../../client/actions/check-account.ts'
import { createClient, type Client } from '../../client/create-client.ts'
import { clientError } from '../../client/errors.ts'
import type { Relation, Wallet } from '../../client/wallet.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { readWhole } from '../../host/files.ts'
import { ScratchStore } from '../../host/scratch-store.ts'
import { planImport, type ImportPlan } from '../../interop/fhir/import/plan.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import { equalBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { IMPORTER } from '../charts/record-lookup.ts'
import { retry } from '../core/retry.ts'
import { type GivenInstitution, withCustodian } from '../core/with-custodian.ts'
import { cardBytes, type Card } from '../enrolment/card-file.ts'
import { enrolPatient as enrolCard } from '../enrolment/enrolment.ts'
import { carryRefusals } from '../enrolment/unclaimed.ts'
import { identityOf } from '../identity/import-routing.ts'
import { importFhir, type FhirImportResult } from './fhir-import.ts'
import { labelListOf } from './label-list.ts'

export interface StoreFhirOptions {
  /** Names the system that the resource ids belong to, like `--source` of `stele record put`. */
  readonly source?: string
  /** Files with the institution's own sensitive codes and words, like the gateway's `labelLists`. */
  readonly labelLists?: readonly string[]
}

export interface EnrolledPatient {
  /** Signs as `account`, over the institution's connections. */
  readonly client: Client
  readonly account: Uint8Array
}

const enrolments = new KeyedLock()

/** Runs an institution's enrolments one by one, so that simultaneous calls enrol nobody twice. */
const withEnrolmentLock = <T>({ member }: GivenInstitution, enrol: () => Promise<T>): Promise<T> =>
  enrolments.run(String(member), enrol)

/** Validates and plans the input, and calls `use` while the plan's scratch store is open. */
async function withPlan<T>(
  fhir: object,
  labelLists: readonly string[],
  use: (plan: ImportPlan) => Promise<T>,
): Promise<T> {
  if (typeof fhir !== 'object' || fhir === null || ArrayBuffer.isView(fhir)) {
    const message = 'give a resource, a Bundle or an array of resources, as parsed JSON'
    throw new SteleError({ code: 'USAGE_INPUT', message })
  }
  const bytes = utf8Bytes(JSON.stringify(fhir))
  async function* open(): AsyncIterable<Uint8Array> {
    yield bytes
  }
  const lists = await Promise.all(
    labelLists.map(async (file) => labelListOf(file, await readWhole(file))),
  )
  const labeller = createLabeller({ lists })
  // Validation cannot be skipped: it restricts the resources that the labeller would misread.
  const validator = await loadValidator()
  const spool = new ScratchStore()
  try {
    const files = [{ name: 'input', inFolder: false, open }]
    return await use(await planImport(files, { labeller, validator, spool }))
  } finally {
    spool.close()
  }
}

/**
 * Stores a resource, a Bundle or an array of resources in the charts of their patients. An unknown
 * patient gets an account without a wallet. It is safe to repeat. If a patient cannot be given
 * exactly one account, it stores the other patients and throws `PATIENT_NO_ACCOUNT`.
 */
export function storeFhir(
  institution: GivenInstitution,
  fhir: object,
  { source = IMPORTER.value, labelLists = [] }: StoreFhirOptions = {},
): Promise<Omit<FhirImportResult, 'unrouted'>> {
  return withPlan(fhir, labelLists, async (plan) => {
    const { unrouted, ...result } = await importFhir(institution, plan, {
      source: { ...IMPORTER, value: source },
      enrolUnder: (_identity, enrol) => withEnrolmentLock(institution, enrol),
    })
    const warnings = [...plan.warnings.map(({ message }) => message), ...result.warnings]
    if (unrouted.length === 0) return { ...result, warnings }
    const skipped = unrouted.map(({ patient, accounts }) => ({
      patient: patient.index + 1,
      accounts: accounts.length,
    }))
    throw new SteleError({
      code: 'PATIENT_NO_ACCOUNT',
      message: 'a patient has no account, or several; include her Patient with an identifier',
      details: { skipped, stored: result.counts.stored, warnings },
    })
  })
}

/** Returns the identity of a single Patient with an identifier. Throws `USAGE_INPUT` otherwise. */
async function readIdentity(patient: object, source: string): Promise<PatientIdentity> {
  const [first, ...others] = await withPlan(patient, [], async (plan) => plan.patients)
  if (first?.hasResource && first.identifiers.length > 0 && others.length === 0)
    return identityOf(first, source)
  throw new SteleError({ code: 'USAGE_INPUT', message: 'give one Patient with an identifier' })
}

/** The enrolment card of a relation. One that has an account names it, and so opens no other. */
function makeCard(wallet: Wallet, { index, tagKey, account }: Relation): Card {
  const { signer, sealKeys } = wallet.keys(index)
  const signKey = ed25519KeyId(signer.publicKey)
  const card = { signKey, sealKey: sealKeys.publicKey, tagKey: tagKey! }
  if (account === undefined) return card
  return { ...card, account, signature: signer.sign(cardBytes(wallet.chain, account, card.tagKey)) }
}

/**
 * Opens an account for a FHIR Patient under the keys of her wallet, and notes it in the wallet. It
 * stores no record. It is safe to repeat with the same wallet. If another account has one of her
 * identifiers, it opens a review for the hospital's staff and throws `PATIENT_MISMATCH`.
 */
export async function enrolPatient(
  institution: GivenInstitution,
  wallet: Wallet,
  patient: object,
  { source = IMPORTER.value }: Pick<StoreFhirOptions, 'source'> = {},
): Promise<EnrolledPatient> {
  const parts = withCustodian(institution, institution.door)
  const { member, custodian } = parts
  const { chain, transport } = institution.client
  if (!equalBytes(wallet.chain, chain.id)) throw clientError('CLIENT_CHAIN_MISMATCH')
  const identity = await readIdentity(patient, source)

  // A repetition finds the relation that the first call has added to the wallet.
  const earlierRelation = wallet.relations.find((each) => each.member === member && each.tagKey)
  const relation = earlierRelation ?? wallet.addRelation(member)
  const { index } = relation
  const card = makeCard(wallet, relation)
  const allowsTakenNumbers = false
  const { account } = await withEnrolmentLock(institution, () =>
    enrolCard(institution, card, identity, allowsTakenNumbers),
  )
  wallet.setAccount(index, account)
  await carryRefusals(parts, account)
  await retry(institution.client, () => custodian.backUp(account))

  const client = createClient({ chain, transport, account: wallet.account(index) })
  await checkAccount(client, wallet, index)
  return { client, account }
}
