/** Checks a FHIR Consent against what the wallet and the chart know, before it is signed. */
import { fold } from '../../clinical/names.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { RpcRecordVersion } from '../../primitives/rpc-types.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'
import type { CompiledConsent } from '../fhir-consent/index.ts'
import { CONSENT_URIS, TAG_SYSTEMS } from '../fhir-consent/vocabulary.ts'
import type { Holder } from '../wallet-holder.ts'
import { documentOf } from './documents.ts'
import type { StoredConsent } from './stored.ts'

/** The members that are read here. The compiler has checked `patient`, but not the others. */
export interface ConsentDocument {
  readonly id?: unknown
  readonly identifier?: unknown
  readonly patient: { readonly reference?: string; readonly display?: unknown }
}

export interface KnownAccount {
  readonly patient: Uint8Array
  readonly tags: TagDictionary
  readonly stored: readonly StoredConsent[]
  /** Empty if the signer may not list them. */
  readonly records: readonly RpcRecordVersion[]
}

const localName = (reference = ''): string | undefined =>
  /(?:^|\/)(Patient\/[^/?#]+)(?:\/_history\/[^/]+)?$/.exec(reference)?.[1]

const wordsOf = (name: string): string[] => fold(name).match(/\p{L}{2,}/gu) ?? []

function documentsOf({ stored, tags }: KnownAccount): [StoredConsent, ConsentDocument][] {
  return stored.flatMap((each) => {
    const text = each.status === 'active' ? documentOf(each, tags) : undefined
    return text === undefined ? [] : [[each, JSON.parse(text) as ConsentDocument]]
  })
}

/** The ids of the chart's Patient resources can be tested, but not read, without opening them. */
function chartMatches({ records, tags }: KnownAccount, name: string): boolean[] {
  const [type, instance] = [
    tags.tagOf({ kind: 'type', system: RESOURCE_TYPE_SYSTEM, value: 'Patient' }),
    tags.tagOf({ kind: 'instance', system: TAG_SYSTEMS.reference, value: name }),
  ].map(toHex)
  return records
    .filter(({ format, state }) => format === 2 && state === undefined)
    .map(({ sections }) => sections.flatMap((section) => section.tags))
    .filter((labels) => labels.includes(type!))
    .map((labels) => labels.includes(instance!))
}

/** Why the Consent seems to be about somebody else. Undefined if nothing speaks against it. */
export function doubtAboutPatient(
  document: ConsentDocument,
  { patientAccount }: Pick<CompiledConsent, 'patientAccount'>,
  known: {
    readonly accounts: readonly KnownAccount[]
    /** All of this patient's accounts in the wallet. */
    readonly ids: readonly Uint8Array[]
    readonly holder: Holder | undefined
  },
): string | undefined {
  const { accounts, ids, holder } = known
  if (patientAccount !== undefined) {
    const isOwn = ids.some((id) => equalBytes(id, patientAccount))
    return isOwn ? undefined : `it names the account ${toHex(patientAccount)}`
  }
  const name = localName(document.patient.reference)
  const inChart = name === undefined ? [] : accounts.flatMap((each) => chartMatches(each, name))
  if (inChart.includes(true)) return undefined
  const { display } = document.patient
  if (typeof display === 'string' && holder !== undefined) {
    const written = wordsOf(display)
    const own = wordsOf(holder.name)
    const shared = new Set(written.filter((word) => own.includes(word))).size
    // One shared word may be the family name of a relative.
    if (shared < Math.min(2, written.length, own.length)) return 'it gives another name'
  }
  const earlier = accounts
    .flatMap(documentsOf)
    .flatMap(([, each]) => localName(each.patient.reference) ?? [])
  if (name === undefined || earlier.includes(name)) return undefined
  if (inChart.length > 0) return `it is about ${name}, and the chart's Patient has another id`
  return earlier.length > 0
    ? `it is about ${name}, and an earlier one about ${earlier[0]}`
    : undefined
}

/** Opaque tags mean something only under the tag key of the account that they were exported from. */
export const hasOpaqueTags = (document: ConsentDocument): boolean =>
  JSON.stringify(document).includes(`"${CONSENT_URIS.tag}"`)

/** The live consent of which this document is a copy or another version. */
export function earlierVersion(
  document: ConsentDocument,
  account: KnownAccount,
): StoredConsent | undefined {
  const keysOf = ({ id, identifier }: ConsentDocument): string[] => [
    ...(typeof id === 'string' ? [`id ${id}`] : []),
    ...(Array.isArray(identifier) ? identifier : []).flatMap(
      (each: { system?: unknown; value?: unknown } | null) =>
        typeof each?.value === 'string' ? [`${String(each.system)}|${each.value}`] : [],
    ),
  ]
  const keys = keysOf(document)
  const exported = account.stored.find(
    ({ id, status }) =>
      status === 'active' && keys.includes(`${CONSENT_URIS.consent}|${toHex(id)}`),
  )
  const isSame = (other: ConsentDocument): boolean =>
    keysOf(other).some((key) => keys.includes(key))
  return exported ?? documentsOf(account).find(([, other]) => isSame(other))?.[0]
}
