import { commitTransaction } from '../../client/actions/commit-transaction.ts'
import { uploadRecord } from '../../client/actions/index.ts'
import type { SectionKeyStore } from '../../client/actions/register-record.ts'
import { memorySpool } from '../../client/cipher-spool.ts'
import { buildTransaction } from '../../client/transaction.ts'
import type { Client } from '../../client/create-client.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { prepareRecord } from '../../client/record-input.ts'
import type { RecordInput } from '../../client/record-input.ts'
import { recognise, requireOnePatient, resourceToRecord } from '../../interop/fhir/record.ts'
import type { KnownResource } from '../../interop/fhir/record.ts'
import type { FhirResource } from '../../interop/fhir/bundle.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RpcRecordVersion } from '../../primitives/rpc-types.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { importPacked, requireUnpacked } from './pack-import.ts'
import { contentOf, findRecord, hasContent, isOwn, recordIdOf, versionsOf } from '../charts/record-lookup.ts'
import { IMPORT_DEFAULTS, retry } from '../core/retry.ts'
import { canPack } from '../charts/stored-chart.ts'
import { hasPlace, versionsByName } from '../charts/version-rules.ts'
import type { StoredRecord } from './chart-writes.ts'

export type { StoredRecord }

export { IMPORT_DEFAULTS }

/** What an institution imports with: it signs as the custodian, and the keys go to its custodian process first. */
export interface ImportParts {
  /** Signs as the institution; its first node is the institution's own, which alone takes its ciphertext. */
  readonly client: Client
  readonly keyStore: SectionKeyStore
}

/**
 * Stores one record version and waits until it is committed: encrypt, keep keys, upload, register. Every step is safe to repeat and is repeated while the
 * cluster is in trouble, for `patienceMs` at most; nothing is encrypted or registered twice. Throws what `registerRecord` throws.
 */
export async function storeRecord({ client, keyStore }: ImportParts, input: RecordInput, patienceMs: number = IMPORT_DEFAULTS.patienceMs): Promise<StoredRecord> {
  const spool = memorySpool()
  const prepared = await prepareRecord(input, spool, client.random)
  const { record, version, subject, sections } = prepared.register
  const deadline = client.nowMs() + patienceMs
  await retry(client, () => keyStore.keep({ subject, record, version, sections, keys: prepared.keys }), deadline)
  const receipts = await retry(client, () => uploadRecord(client, prepared, spool), deadline)
  // Built once: every attempt is the same transaction, so a repetition cannot register twice.
  const transaction = buildTransaction({ chain: client.chain.id, account: client.signer(), contract: 'records', call: 'register', args: { ...prepared.register, receipts } }, client)
  const height = await retry(client, () => commitTransaction(client, transaction), deadline)
  return { record, version, transaction: transaction.id, height }
}

/** An import asks besides what the custodian has of earlier ones. */
interface ResourceImportParts extends ImportParts { readonly keyStore: Pick<CustodianDoorClient, 'keep' | 'findKeys'> & Partial<Pick<CustodianDoorClient, 'keepPack' | 'packNotes'>> }

export interface ResourceImport {
  readonly subject: Uint8Array
  readonly tags: TagDictionary
  readonly custodian: number
  readonly resources: readonly FhirResource[]
  /** Names the system that the resources come from: each has its own ids. */
  readonly source: { readonly system: string; readonly value: string }
  /** Default: 2 (packs) where the network and the key store can take them and this institution keeps the chart, else 1. */
  readonly format?: 1 | 2 | undefined
}

/**
 * Stores FHIR resources of one subject, one record each, several at once; one that was stored before and has changed since becomes the next version of its record. `onStored` sees each as it is committed.
 * What an earlier run has stored is passed over as long as the custodian has its keys, so an import that broke off is finished by the same call, and one whose keys were lost is repeated by it.
 * As packs, the records become visible together, and all go to the subject's chart, practitioners and organizations too.
 * Throws `FHIR_SEVERAL_PATIENTS` before the first upload.
 */
export async function importResources(parts: ResourceImportParts, given: ResourceImport, onStored: (resource: FhirResource, stored: StoredRecord) => void, atOnce: number = IMPORT_DEFAULTS.atOnce): Promise<void> {
  requireOnePatient(given.resources)
  const { client, keyStore } = parts
  const keepsPacks = (store: typeof keyStore): store is Required<typeof keyStore> => store.keepPack !== undefined && store.packNotes !== undefined
  const resources = recognise(given.resources)
  if (keepsPacks(keyStore) && await canPack(client, { subject: given.subject, isRequired: given.format === 2 })) {
    const institution = { client, custodian: keyStore, member: given.custodian }
    if (given.format !== 1) return importPacked(institution, given, resources, { onStored })
    await requireUnpacked(institution, given, resources)
  }
  await forEachBounded(versionsByName(resources), atOnce, async (versions) => {
    for (const [at, known] of versions.entries()) {
      const stored = await storeOnce(parts, given, known, at === versions.length - 1)
      if (stored !== undefined) onStored(known.resource, stored)
    }
  })
}

/**
 * Stores a resource as the next version of its record; undefined when this institution has stored it before, or a later one: an older export must not take the place of a correction. The record has the first of
 * its ids that nobody else has taken: members see an id before it is registered, and whoever may write for the patient can be faster.
 */
async function storeOnce(parts: ResourceImportParts, given: ResourceImport, naming: KnownResource, isLast: boolean): Promise<StoredRecord | undefined> {
  const { client, keyStore } = parts
  const { subject, tags, custodian, source } = given
  const { resource, digest, former } = naming
  const name = await storedName(client, given, naming)
  const says = (known: RpcRecordVersion): boolean => hasContent(tags, known, digest) || (former !== undefined && hasContent(tags, known, former.digest))
  const described = resourceToRecord(resource, { source, importedAtMs: client.nowMs() })
  // A source whose clock was ahead once would have all its corrections passed over until then.
  const changed = resource.changedMs !== undefined && { changedMs: Math.min(resource.changedMs, client.nowMs()) }
  for (let attempt = 0, refused = -1; ; ) {
    const record = recordIdOf(given, name, attempt)
    const versions = await versionsOf(client, record)
    // Refused the next version and shown no newer one: the record is of a patient whom another institution enrolled.
    if (versions.length === refused || (versions.length > 0 && !isOwn(client, subject, versions[0]!))) {
      attempt++
      refused = -1
      continue
    }
    // Format 1 cannot add to a record that was withdrawn or erased.
    if (versions.at(-1)?.state !== undefined) return undefined
    const own = versions.filter((known) => isOwn(client, subject, known)).map((known) => ({ level: known.sections[0]!.confidentiality, isSame: async () => says(known), findKeys: () => retry(client, () => keyStore.findKeys(known)) }))
    if (await hasPlace({ ...resource, ...changed }, own, isLast)) return undefined
    const version = versions.length + 1
    try {
      return await storeRecord({ client, keyStore: { keep: (entry) => keyStore.keep({ ...entry, ...changed }) } }, { subject, tags, custodians: [custodian], ...described, provenance: { ...described.provenance, source: contentOf(toHex(record), version, digest) }, record, version })
    } catch (error) {
      if (!isTaken(error)) throw error
      // Asked again: what a run that broke off had sent may have been committed only now.
      refused = versions.length
    }
  }
}

/** A resource that release 0.1.0 stored under another name keeps that record. */
async function storedName(client: Client, given: ResourceImport, { name, former }: KnownResource): Promise<string> {
  if (former === undefined || former.name === name) return name
  const newest = await findRecord(client, given, former.name)
  return newest !== undefined && (former.isUnique || hasContent(given.tags, newest, former.digest)) ? former.name : name
}

function isTaken(error: unknown): boolean {
  return error instanceof SteleError && error.code === 'CLIENT_TX_FAILED' && error.details['result'] === 'VERSION_NOT_NEXT'
}
