/** What the demo's people do with whole charts: consent at every hospital, read, and erase. */
import {
  grantConsentEverywhere,
  revokeConsentEverywhere,
} from '../../client/actions/consent-everywhere.ts'
import type { Everywhere } from '../../client/actions/consent-everywhere.ts'
import { eraseRecords, getErasureStatus } from '../../client/actions/erasure/erase.ts'
import { listPatients } from '../../client/actions/list-patients.ts'
import { readChart, readMergedChart } from '../../client/actions/read-chart.ts'
import { waitForReceipt } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import type { Holder } from '../../client/wallet-holder.ts'
import type { Wallet } from '../../client/wallet.ts'
import { toHex } from '../../primitives/bytes.ts'
import { encode } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import type { AuditDetails } from '../../privacy/audit-details.ts'
import type { ActorMethods } from './actor-main.ts'

const CONFIRMATION_MS_MAX = 120_000

export interface Changed {
  readonly complete: boolean
  /** At how many accounts a consent was granted or revoked. */
  readonly accounts: number
  /** The receipts of the grants. */
  readonly bundles: readonly Uint8Array[]
}

export interface ChartResult {
  readonly resources: readonly { member: number; type: string | undefined; bytes: Uint8Array }[]
  readonly decisions: number
}

export interface ErasureResult {
  readonly complete: boolean
  readonly members: number
  /** The ids of the records that the patient could open, sorted. */
  readonly before: readonly string[]
  readonly after: readonly string[]
}

interface People {
  readonly clientOf: (name: string) => Client
  readonly walletOf: (name: string) => Wallet
  readonly save: (name: string) => Promise<void>
}

interface Named {
  readonly name: string
}

interface Reading extends Named {
  readonly details: AuditDetails
}

const TREATMENT = { action: 'read', purpose: 'TREAT' } as const

export function chartMethods({ clientOf, walletOf, save }: People): ActorMethods {
  return {
    async grantEverywhere(
      input: Named & { to: Uint8Array; types: string[]; holder: Holder },
    ): Promise<Changed> {
      const { name, to, types, holder } = input
      const choices = { grantee: { account: to }, types, purposes: ['TREAT'], days: 30 } as const
      const granted = await grantConsentEverywhere(clientOf(name), walletOf(name), choices, {
        holder,
      })
      await save(name)
      // The id of a consent is that of the transaction that granted it.
      const ids = granted.accounts.flatMap(({ consents }) => consents)
      const receipts = await Promise.all(ids.map((id) => waitForReceipt(clientOf(name), id)))
      return changed(
        granted,
        receipts.map(({ bundle }) => encode(receiptBundle, bundle!)),
      )
    },

    async revokeEverywhere({ name, from }: Named & { from: Uint8Array }): Promise<Changed> {
      const target = { grantee: { account: from } }
      return changed(await revokeConsentEverywhere(clientOf(name), walletOf(name), target), [])
    },

    async chart({ name, patient, details }: Reading & { patient: string }): Promise<ChartResult> {
      const { patients } = await listPatients(clientOf(name), { match: patient })
      const accounts = patients.flatMap((each) => each.accounts)
      const chart = await readMergedChart(clientOf(name), { accounts, details, ...TREATMENT })
      if (chart.failed[0] !== undefined) throw chart.failed[0].error
      const resources = chart.resources.map(({ source, descriptor, bytes }) => ({
        member: source.member,
        type: descriptor.resourceType,
        bytes: bytes!,
      }))
      return { resources, decisions: chart.requests.length }
    },

    /** For each account, `OK` or the code of the refusal. */
    tryCharts: ({ name, subjects, details }: Reading & { subjects: Uint8Array[] }) =>
      Promise.all(
        subjects.map((subject) =>
          readChart(clientOf(name), { subject, details, ...TREATMENT }).then(() => 'OK', errorCode),
        ),
      ),

    async erase({ name, record }: Named & { record: Uint8Array }): Promise<ErasureResult> {
      const client = clientOf(name)
      const opened = async (): Promise<string[]> => {
        const details = { who: name, device: '', reason: '' }
        const input = { subject: client.signer().id, details, ...TREATMENT }
        const { resources } = await readChart(client, input)
        return resources.map((each) => toHex(each.record)).sort()
      }
      const before = await opened()
      const { erasures } = await eraseRecords(client, [record])
      const { complete, members } = await getErasureStatus(client, erasures[0]!.id, {
        waitMs: CONFIRMATION_MS_MAX,
      })
      return { complete, members: members.length, before, after: await opened() }
    },
  }
}

function changed({ complete, accounts }: Everywhere, bundles: readonly Uint8Array[]): Changed {
  const reached = accounts.filter(({ consents }) => consents.length > 0)
  return { complete, accounts: reached.length, bundles }
}
