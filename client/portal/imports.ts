/** Previews and imports a file through the institution's gateway, as an administrator or clerk. */
import { SteleError } from '../../primitives/error.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { Client } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'
import { uploadSigned } from '../gateway/upload.ts'

export const UPLOAD_BYTES_MAX: number = 64 * 1024 * 1024

export interface Upload {
  /** Its extension helps to tell the format. */
  readonly name: string
  readonly bytes: Uint8Array
}

export interface OwnPatient {
  /** In hex. */
  readonly account: string
  readonly name: string
  readonly birthDate: string
  /** The account has the patient's own keys. */
  readonly hasJoined: boolean
}

/**
 * `unclaimed`: an account without keys. `unidentified`: no account, and no Patient with an
 * identifier or id. `mismatch`: the file contradicts the account, which stops the import.
 */
export type PatientMatch = 'mismatch' | 'several' | 'unidentified' | 'none' | 'unclaimed' | 'joined'

export interface ImportPreview {
  /** The first few, those that need attention first. */
  readonly patients: readonly {
    readonly name: string
    readonly birthDate: string
    readonly records: number
    readonly match: PatientMatch
  }[]
  readonly patientCount: number
  readonly withoutAccount: number
  /** If the file's only patient has no account: patients with that name and birth date. */
  readonly candidates: readonly OwnPatient[]
  readonly records: number
  /** By resource type, the count at each confidentiality level. */
  readonly counts: Readonly<Record<string, Readonly<Record<string, number>>>>
  readonly closed: number
  /** The most frequent causes. `follows` is the type of the closed record that these belong with. */
  readonly causes: readonly {
    readonly type: string
    readonly count: number
    readonly topics: readonly string[]
    readonly reason: string
    /** The parts of `reason`, for a screen that words it. */
    readonly finding?: {
      readonly source: 'code' | 'word' | 'label' | 'attachment' | 'minimum'
      readonly value: string
    }
    readonly follows?: string
  }[]
  /** Records that a patient has forbidden to collect. */
  readonly refused: number
  readonly warnings: readonly string[]
}

export interface ImportChoices {
  /** Makes an unclaimed account for each patient who has none. */
  readonly enrol?: boolean
  /** The account, in hex, for a file about one patient. */
  readonly account?: string
}

export interface ImportResult {
  readonly enrolled: number
  readonly alreadyStored: number
  /** Withdrawn or erased earlier, or forbidden by the patient. */
  readonly leftOut: number
  /** Patients without exactly one account, whose records were not stored. */
  readonly skippedPatients: number
  readonly warnings: readonly string[]
}

export interface ImportStatus {
  readonly records: number
  readonly stored: number
  readonly result?: ImportResult
  readonly error?: { readonly code: string; readonly message: string; readonly retryable: boolean }
}

function upload<T>(
  client: Client,
  at: PortalAddress,
  method: string,
  { name, bytes }: Upload,
  more: object,
): Promise<T> {
  return uploadSigned(client, at, method, bytes, { name: name.toWellFormed(), ...more })
}

/** Stores nothing, and the gateway does not keep the file. */
export const previewImport = (
  client: Client,
  at: PortalAddress,
  file: Upload,
): Promise<ImportPreview> => upload(client, at, 'previewImport', file, {})

/** Returns once the records are stored. Safe to repeat: what is stored already is skipped. */
export async function runImport(
  client: Client,
  at: PortalAddress,
  file: Upload,
  { onProgress, ...choices }: ImportChoices & { onProgress?: (status: ImportStatus) => void } = {},
): Promise<ImportResult & { readonly stored: number }> {
  const { job } = await upload<{ job: string }>(client, at, 'startImport', file, choices)
  for (;;) {
    // Another gateway may be taking the import over.
    const ask = () => callPortalSigned<ImportStatus>(client, at, 'importStatus', { job })
    const status = await retry(ask, { attempts: 10, pauseMs: 1_000 })
    onProgress?.(status)
    if (status.error !== undefined) throw new SteleError(status.error)
    if (status.result !== undefined) return { ...status.result, stored: status.stored }
  }
}

/** The institution's first patients with these whole words in their name, or this identifier. */
export async function findOwnPatients(
  client: Client,
  at: PortalAddress,
  text: string,
): Promise<readonly OwnPatient[]> {
  type Answer = { patients: OwnPatient[] }
  return (await callPortalSigned<Answer>(client, at, 'findOwnPatients', { text })).patients
}

export interface NumberSystem {
  readonly system: string
  /** A number of the system, with A for each letter and 0 for each digit. */
  readonly shape: string
}

/** The identifier systems of a sample of the institution's patients, the commonest first. */
export async function listNumberSystems(
  client: Client,
  at: PortalAddress,
): Promise<readonly NumberSystem[]> {
  return (await callPortalSigned<{ items: NumberSystem[] }>(client, at, 'numberSystems', {})).items
}
