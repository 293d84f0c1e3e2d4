/**
 * Keeps an imported FHIR Consent as a meaning of the account's tag dictionary. So it is encrypted
 * with the wallet, stays out of backups, and is erased with the tag key, in the wallet format of 0.1.0.
 */
import { concatBytes, equalBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { hash } from '../../primitives/hash.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { exportFhirConsent } from '../fhir-consent/index.ts'
import type { ConsentExportOptions } from '../fhir-consent/index.ts'
import type { StoredConsent } from './stored.ts'

export const DOCUMENT_BYTES_MAX = 1024 * 1024
const SYSTEM = 'urn:stele:consent-document'

const meaningOf = (text: string): TagMeaning => ({ kind: 'source', system: SYSTEM, value: text })

/** The document's own tag is the salt, so the same file gives the same hash at one account only. */
export const documentHash = (tags: TagDictionary, text: string): Uint8Array =>
  hash('consent-document', concatBytes(tags.tagOf(meaningOf(text)), utf8Bytes(text)))

/** Returns the `document` of the directive. Save the wallet before the directive is sent. */
export function keepDocument(tags: TagDictionary, text: string): Uint8Array {
  tags.add(meaningOf(text))
  return documentHash(tags, text)
}

/** The text that this version of the consent was imported from, if the wallet has it. */
export function documentOf(
  { terms: { document } }: Pick<StoredConsent, 'terms'>,
  tags: TagDictionary | undefined,
): string | undefined {
  if (document === null || tags === undefined) return undefined
  return tags
    .meanings()
    .find(
      ({ system, value }) => system === SYSTEM && equalBytes(documentHash(tags, value), document),
    )?.value
}

/**
 * A consent as FHIR JSON: the imported text if the wallet has it, or else rebuilt from the terms.
 * A revoked consent, and one whose grantee has left the network, is `inactive` in both cases.
 */
export function consentAsFhir(
  consent: StoredConsent,
  {
    patient,
    tags,
    nameActor,
  }: Pick<ConsentExportOptions, 'nameActor'> & {
    readonly patient: Uint8Array
    readonly tags: TagDictionary | undefined
  },
): { readonly text: string; readonly isOriginal: boolean } {
  const isOver = consent.status === 'revoked' || consent.ended !== undefined
  const format = (json: object): string => `${JSON.stringify(json, undefined, 2)}\n`
  const original = documentOf(consent, tags)
  if (original !== undefined) {
    const ended = (): string => format({ ...(JSON.parse(original) as object), status: 'inactive' })
    return { text: isOver && consent.terms.active ? ended() : original, isOriginal: true }
  }
  const { id, version, terms, author, changedAtMs } = consent
  const exported = {
    id,
    version,
    terms,
    author,
    patient,
    ...(isOver && { state: 'revoked' }),
    ...(changedAtMs !== undefined && { sinceMs: BigInt(changedAtMs) }),
  }
  // Under another key no tag has a meaning, so each is exported as it is on the ledger.
  const known = tags ?? createTagDictionary(new Uint8Array(32))
  const rebuilt = exportFhirConsent(exported, { tags: known, ...(nameActor && { nameActor }) })
  return { text: format(rebuilt), isOriginal: false }
}
