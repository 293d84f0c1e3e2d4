/** Runs one step at each of a patient's accounts, so that no hospital's failure stops the others. */
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { attempt } from '../../charts/own-accounts.ts'
import type { Client } from '../../create-client.ts'
import type { PatientAccount } from '../../directives/stored.ts'
import type { Wallet } from '../../wallet.ts'

/** A patient, with the relations of the wallet that are patient accounts in use. */
export interface Sharer {
  readonly client: Client
  readonly wallet: Wallet
  readonly relations: readonly number[]
  /** For a representative: the patient's accounts, in place of `relations`. */
  readonly wards?: readonly { subject: Uint8Array; member: number; relation: number }[]
}

export interface SharerAccount extends PatientAccount {
  readonly relation: number
}

export interface HospitalOutcome {
  readonly member: number
  /** The consents that are in force after a change, or that a revocation ended. */
  readonly consents: readonly Uint8Array[]
  /** Why this hospital is not finished. Make the same call again: it repeats nothing. */
  readonly error?: SteleError
}

export const accountsOf = ({ wallet, relations, wards }: Sharer): SharerAccount[] =>
  wards?.map(({ subject: patient, member, relation }) => {
    const account = wallet.account(relation)
    return { relation, member, account, patient, tags: wallet.wards.tags(patient) }
  }) ??
  relations.map((relation) => {
    const { member, tagKey } = wallet.relations[relation]!
    const account = wallet.account(relation)
    return { relation, member, account, patient: account.id, tags: tagKey && wallet.tags(relation) }
  })

/** False once the account's chart has been erased. */
export async function hasChart(
  client: Client,
  { account, patient }: PatientAccount,
): Promise<boolean> {
  const subject = toHex(patient)
  // `chart_access` does not judge a representative. The ledger refuses him if the chart has gone.
  if (subject !== toHex(account.id)) return true
  const params = { subject, purpose: 'TREAT' } as const
  return (await client.callSigned('chart_access', params, { account })).actions.length > 0
}

/** `step` adds each consent to `done` as soon as it is final, so a later failure still reports it. */
export function atEach(
  accounts: readonly SharerAccount[],
  attempts: number,
  step: (at: SharerAccount, done: Uint8Array[]) => Promise<void>,
): Promise<HospitalOutcome[]> {
  return Promise.all(
    accounts.map(async (at) => {
      const consents: Uint8Array[] = []
      const error = await attempt(() => step(at, consents), { attempts })
      return { member: at.member, consents, ...(error instanceof SteleError && { error }) }
    }),
  )
}
