/** Stores a FHIR document, such as an International Patient Summary, in its patient's chart. */
import { textAt } from '../../../clinical/json.ts'
import { faultWarning } from '../../../interop/fhir/imperfect.ts'
import { asList, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { UUID_URN } from '../../../interop/fhir/names.ts'
import { BUNDLE_LIMITS, unpack } from '../../../interop/fhir/source.ts'
import { WarningList, type Warn } from '../../../interop/fhir/warnings.ts'
import { businessNames } from '../../../interop/updates/document-entries.ts'
import { msOf } from '../../../interop/updates/elements.ts'
import { withState } from '../../../interop/updates/state.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { labellerOf } from '../../core/labeller.ts'
import { tooLarge } from '../../core/refusal.ts'
import { outcomeOf, type OutcomeIssue, refuseApplications } from '../http.ts'
import { importedWrite, uuidFrom, type Imported } from './imported.ts'
import { asRefusal, noPatient } from './refusals.ts'
import { groupedWarnings, writeWarning } from './responses.ts'
import type { Written } from './results.ts'
import { transact } from './transact.ts'
import { ENTRIES_MAX, isWritable, writeOf, type Write } from './write.ts'

/** Some servers answer `$summary` with a searchset that starts with the Composition. */
export function isDocument({ resourceType, type, entry }: JsonObject): boolean {
  if (resourceType !== 'Bundle' || type === 'transaction' || type === 'batch') return false
  return (
    type === 'document' || valuesAt(asList(entry)[0], 'resource.resourceType')[0] === 'Composition'
  )
}

/** `bundle` is `body`, parsed. Returns an OperationOutcome that names each entry left out. */
export const storeDocument = async (...args: Parameters<typeof fileDocument>): Promise<object> =>
  (await fileDocument(...args)).outcome

/** `composition` is undefined unless every entry was stored. */
export async function fileDocument(
  context: GatewayContext,
  caller: Caller,
  body: Uint8Array,
  bundle: JsonObject,
): Promise<{ readonly outcome: object; readonly composition: Written | undefined }> {
  refuseApplications(caller)
  const warnings = new WarningList()
  const entries = await entriesOf(caller, body, bundle, warnings.add).catch((error: unknown) => {
    throw asRefusal(error) ?? error
  })
  const writes = entries.map(({ write }) => write)
  const fatal = writes.find(
    ({ refusal }) => refusal?.status === 403 || refusal?.code === 'FHIR_BAD_ENTRY',
  )
  if (fatal !== undefined) throw fatal.refusal!
  const [patient, other] = writes.filter(({ type }) => type === 'Patient')
  if (patient === undefined || other !== undefined)
    throw noPatient('a document must have exactly one Patient')
  nameEntries(caller, writes, bundle)

  // The labels of the Composition hold for every entry, as those of the bundle do.
  const labels = writes
    .filter(({ type }) => type === 'Composition')
    .flatMap(({ resource }) => {
      const { confidentiality, sensitivities } = labellerOf(context).judgeLabels(resource)
      return 'RV'.includes(confidentiality) ? [confidentiality, ...sensitivities] : []
    })
  const security = [
    ...new Set(entries.flatMap((each) => each.security)),
    ...labels.map((code) => ({ code })),
  ]
  const written = await transact(context, caller, [...new Set([patient, ...writes])], {
    isAtomic: false,
    security,
    patient,
  })
  if (patient.refusal !== undefined) throw patient.refusal

  const errors: OutcomeIssue[] = []
  for (const { write, fault, entry } of entries) {
    const name = `entry ${entry}`
    if (write.refusal !== undefined) {
      const diagnostics = `${name} was not stored: ${write.refusal.message}`
      errors.push({
        severity: 'error',
        code: 'processing',
        diagnostics,
        expression: [`Bundle.entry[${entry}]`],
      })
      continue
    }
    if (fault !== undefined) warnings.add(faultWarning(name, fault))
    for (const each of written.get(write)!.warnings) warnings.add(writeWarning(name, each))
  }
  const stored = [...written.values()].filter(({ isChanged }) => isChanged).length
  const diagnostics = `stored ${stored} new versions for Patient/${written.get(patient)!.id}`
  const summary = { severity: 'information', code: 'informational', diagnostics } as const
  const isWhole = errors.length === 0 && writes[0]!.type === 'Composition'
  return {
    outcome: outcomeOf([summary, ...errors, ...groupedWarnings(warnings)]),
    composition: isWhole ? written.get(writes[0]!) : undefined,
  }
}

/** Without a time, nothing would keep an older document from replacing the entries of a newer one. */
function nameEntries({ scopes }: Caller, writes: readonly Write[], bundle: JsonObject): void {
  const composition = writes.find(({ type }) => type === 'Composition')?.resource
  const documentMs = msOf(textAt(composition, 'date') || textAt(bundle, 'timestamp'))
  if (documentMs === undefined) return
  businessNames(writes.map(({ resource }) => resource)).forEach((names, at) => {
    const write = writes[at]!
    if (names.length === 0 || !scopes.allows(write.type, 'u')) return
    write.businessNames = names
    Object.assign(write.resource, withState(write.resource, { documentMs }))
  })
}

type Entry = Imported & { readonly entry: number; readonly security: readonly unknown[] }

/** Each is a create: the ids in a document are its author's, and must not meet the caller's aliases. */
async function entriesOf(
  caller: Caller,
  body: Uint8Array,
  json: JsonObject,
  warn: Warn,
): Promise<Entry[]> {
  const validator = await loadValidator()
  const digest = uuidFrom(body)
  const value = { text: new TextDecoder().decode(body), json, index: 0 }
  const resources = unpack(value, warn, BUNDLE_LIMITS, { keepsInvalid: true })
  if (resources.length > ENTRIES_MAX) throw tooLarge(`a bundle has at most ${ENTRIES_MAX} entries`)
  const entries: Entry[] = []
  const taken = new Set<string>()
  for (const { resourceType, bytes, entry, bundle, fullUrl = '' } of resources) {
    const lasts = !taken.has(fullUrl) && (UUID_URN.test(fullUrl) || /^https?:/.test(fullUrl))
    taken.add(fullUrl)
    const name = lasts ? fullUrl : `${digest} ${entries.length}`
    // Two senders may both call their server localhost.
    const scoped = lasts ? JSON.stringify([caller.grant.profile.id, name]) : name
    const uuid = UUID_URN.test(name) ? undefined : uuidFrom(Buffer.from(scoped))
    const toWrite = (url: string, resource: JsonObject): Write => ({
      ...writeOf(caller, { method: 'POST', url, fullUrl: fullUrl || undefined }, resource, []),
      uuid,
    })
    const unusable = isWritable(resourceType)
      ? undefined
      : `the type ${resourceType} cannot be written.`
    entries.push({
      ...(await importedWrite(bytes, validator, toWrite, unusable)),
      entry,
      security: bundle!.security,
    })
  }
  return entries
}
