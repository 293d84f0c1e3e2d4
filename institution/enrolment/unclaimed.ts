/** Enrols a patient who has no wallet yet, and later gives that account the patient's keys. */
import { randomBytes } from 'node:crypto'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { isRetryable } from '../../client/errors.ts'
import { explainMissingVote } from '../../client/failed-call.ts'
import {
  identitySchema,
  splitNotes,
  type PatientIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import { concatBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import { sealPublicKey } from '../../privacy/seal.ts'
import { enrolPatient } from './enrolment.ts'
import type { CheckParts } from './identity-elsewhere.ts'
import type { Institution } from '../core/institution.ts'
import { retry } from '../core/retry.ts'
import { withCustodian } from '../core/with-custodian.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'> & Pick<CheckParts, 'minHeight'>

/** How many enrolments each client has under way. */
const enrolmentsRunning = new WeakMap<Client, number>()

/**
 * Enrols a patient, backs up her file, and returns her account. The same details give the same
 * account. `allowsTakenNumbers` allows numbers that another account has.
 */
export async function enrolUnclaimed(
  institution: Parts,
  identity: PatientIdentity,
  allowsTakenNumbers: boolean,
): Promise<Uint8Array> {
  const staffDecisions = utf8Bytes(identity.notes?.decided.join() ?? '')
  const hasNumberOrSourceId = identity.identifiers.length + identity.sourceIds.length > 0
  // The id comes from her details, so that a repetition finds the same account. Without a number or
  // a source id, it is random.
  const idSource = hasNumberOrSourceId
    ? encode(identitySchema, splitNotes(identity).identity)
    : randomBytes(32)
  const card = {
    id: sha256(concatBytes(utf8Bytes('stele/unclaimed/v1\0'), idSource, staffDecisions)),
    // Readers must seal their details to a key of the patient. Nobody keeps this one's secret.
    sealKey: sealPublicKey(new Uint8Array(randomBytes(32))),
    tagKey: new Uint8Array(randomBytes(32)),
  }
  // Set if the custodian has enrolled and backed her up in one round, together with other writes.
  let height: number | undefined
  const inRound = async (enrolment: Transaction): Promise<number | undefined> => {
    height = await enrolInRound(institution, enrolment, identity)
    return height
  }
  const { client } = institution
  const othersRunning = enrolmentsRunning.get(client) ?? 0
  enrolmentsRunning.set(client, othersRunning + 1)
  // A backup that is staged early takes a round of its own. So it is staged only if no other
  // enrolment runs, and concurrent newcomers share one round instead.
  const stage =
    othersRunning > 0
      ? undefined
      : (enrolment: Transaction) => stageEarly(institution, enrolment, card.tagKey, identity)
  const { account } = await enrolPatient(
    withCustodian(institution, institution.custodian),
    card,
    identity,
    allowsTakenNumbers,
    inRound,
    stage,
  )
    .catch(explainMissingVote)
    .finally(() => enrolmentsRunning.set(client, enrolmentsRunning.get(client)! - 1))
  await carryRefusals(institution, account)
  // Records that came before the patient file would be nobody's after the loss of the custodian. So
  // if no round has backed the file up, that is done before the caller can store any.
  if (height === undefined) await retry(client, () => institution.custodian.backUp(account))
  return account
}

/** Has the custodian stage her first backup. After a passing fault, `enrolInRound` does that too. */
async function stageEarly(
  { custodian }: Parts,
  { bytes: transaction }: Transaction,
  tagKey: Uint8Array,
  { notes, ...identity }: PatientIdentity,
): Promise<void> {
  try {
    await custodian.stageNewcomer({ transaction, tagKey, identity, notes: notes ?? null })
  } catch (error) {
    if (!isRetryable(error)) throw error
  }
}

/** Has the custodian enrol her, keep her identity and back it up. Undefined if it has not done all. */
async function enrolInRound(
  { client, custodian }: Parts,
  { id: subject, bytes: transaction }: Transaction,
  { notes, ...identity }: PatientIdentity,
): Promise<number | undefined> {
  const request = { subject, transaction, identity, notes: notes ?? null }
  const height = await retry(client, () => custodian.enrolNewcomer(request))
  return height === undefined ? undefined : Number(height)
}

/**
 * Has the refusals of her former accounts carried to this one. The custodian does so whenever it is
 * asked for an account's tombstones.
 */
export async function carryRefusals(
  { client, custodian }: Parts,
  account: Uint8Array,
): Promise<void> {
  await retry(client, () => custodian.tombstones({ kind: 'accounts', value: [account] }))
}

/** Whether the account has no signing key yet. */
export const isUnclaimed = async (client: Client, account: Uint8Array): Promise<boolean> =>
  (await signKeysOf(client, account)).length === 0

/**
 * Gives an unclaimed account the keys of the patient's wallet. Safe to repeat with the same keys.
 * The wallet then calls `finishRecovery` and `fetchTagKey`. Throws `CLIENT_TX_FAILED` with the
 * result `ACCOUNT_CLAIMED` if the account has other keys.
 */
export async function claimAccount(
  client: Client,
  args: Readonly<Record<'account' | 'signKey' | 'sealKey', Uint8Array>>,
): Promise<void> {
  if ((await signKeysOf(client, args.account)).includes(toHex(args.signKey))) return
  await sendAndWait(client, { contract: 'identity', call: 'claim', args })
}

async function signKeysOf(client: Client, account: Uint8Array): Promise<string[]> {
  const params = { account: toHex(account), consistency: 'linearizable' } as const
  return (await client.callSigned('identity_account', params)).signKeys.map(({ key }) => key)
}
