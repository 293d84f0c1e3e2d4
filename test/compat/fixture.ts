/** Describes the fixture's files and `expected.json`, for the generator and the test. */
import { createHash } from 'node:crypto'
import type * as Sdk from '../../client/index.ts'

export const WALLET_PASSPHRASE = 'made-up passphrase of the fixture'
/** The options of `stele anonymize` that both create and check the releases. */
export const ANONYMIZE_OPTIONS = ['--k', '3', '--qi', 'age,zip', '--sensitive', 'diagnosis']
export const ANONYMIZED_FILES = ['csv/release.csv', 'parquet/release.parquet']

/** The contents of `expected.json`. All ids are in hex. */
export interface Expected {
  readonly chain: string
  /** The height of the newest block. */
  readonly height: number
  readonly patient: string
  readonly clinician: string
  /** A record imported from FHIR, with the text of its sections in each version. */
  readonly observation: { readonly record: string; readonly versions: string[][] }
  /** A record that holds a binary file. */
  readonly scan: { readonly record: string; readonly sha256: string }
  /** A record that only the revoked consent covers. */
  readonly condition: { readonly record: string }
  readonly consents: { readonly active: string; readonly revoked: string }
  /** The transaction that `receipt.json` and `proof.json` prove. */
  readonly provenTransaction: string
  readonly snapshotHeights: number[]
  readonly patientView: PatientView
  /** The `stele_` metrics that a node served. */
  readonly metrics: string[]
}

export type PatientView = Awaited<ReturnType<typeof readPatientView>>

export const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
export const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text, 'hex'))
export const sha256 = (data: Uint8Array): string => createHash('sha256').update(data).digest('hex')
export const texts = (sections: readonly { plaintext: Uint8Array }[]): string[] =>
  sections.map(({ plaintext }) => new TextDecoder().decode(plaintext))

/** Reads the patient's consents, records and audit trail, with the given version of the SDK. */
export async function readPatientView(sdk: typeof Sdk, patient: Sdk.Client) {
  const consents = await sdk.listConsents(patient)
  const records = await sdk.listRecords(patient)
  const { entries, warnings } = await sdk.listAudit(patient)
  return {
    consents: consents.map(({ id, status, purposes, actions, from, until }) => ({
      id,
      status,
      purposes,
      actions,
      from,
      until,
    })),
    records: records.map(({ record, version, registeredAt }) => ({
      record,
      version,
      registeredAt,
    })),
    audit: entries.map(({ height, timeMs, decision, bundle, details, detailsState }) => ({
      height,
      timeMs,
      request: hex(decision.request),
      requester: hex(decision.requester),
      record: hex(decision.record),
      decision: decision.decision,
      proven: bundle !== undefined,
      detailsState,
      details,
    })),
    auditWarnings: warnings,
  }
}

/** Returns the names of the `stele_` metrics that a node serves. */
export async function servedMetrics(adminUrl: string): Promise<string[]> {
  const page = await (await fetch(`${adminUrl}/metrics`)).text()
  return [...page.matchAll(/^# TYPE (stele_\w+)/gm)].map(([, name]) => name!).sort()
}
