/**
 * Decides which chart each write goes to: a patient's, or the institution chart.
 *
 * To place a write is to give it the accounts of its charts. A sibling is another entry of the same
 * request. A provider is labelled if its confidentiality is above U.
 */
import { UUID_URN } from '../../../../interop/fhir/import/names.ts'
import { asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import { saysPatient } from '../../../../interop/fhir/references.ts'
import { identifiersOf } from '../../../../interop/fhir/search.ts'
import { RELATIVE_ROLES } from '../../../../interop/fhir/subjects.ts'
import { PROVIDER_TYPES } from '../../../../interop/labels/elements.ts'
import { Refusal } from '../../../core/refusal.ts'
import { catchRefusal, type RefusalsByWrite } from '../shared/outcome.ts'
import { noPatient, unknownPatient } from '../shared/refusals.ts'
import type { PlacedWrite } from '../shared/targets.ts'
import { linksIn, type Write } from '../shared/write.ts'
import { placeByLinks, subjectsOf } from './linked-charts.ts'
import type { ChartFinderParts, FoundCharts } from './finder-types.ts'

/** Places each write by the patient whom it names, or else by the writes that it is linked with. */
export async function findCharts(
  writes: readonly Write[],
  given: ChartFinderParts,
): Promise<FoundCharts> {
  // Each write sees the refusals of those before it.
  const refusals = new Map(given.refusals)
  const parts = { ...given, refusals }
  const placed = writes.map((write): PlacedWrite => ({
    write,
    links: linksIn(write),
    patients: new Map(),
    chartAccounts: new Set(),
    unfiled: parts.unfiledPlaces.get(write),
  }))
  /** Replaces each element of `placed` with the step's result, or adds its refusal to `refusals`. */
  const applyToEach = async (step: (each: PlacedWrite) => Promise<PlacedWrite>): Promise<void> => {
    for (const [at, each] of placed.entries()) {
      const result = await catchRefusal(() => step(each))
      if (result instanceof Refusal) refusals.set(each.write, result)
      else placed[at] = result
    }
  }
  await applyToEach((each) => placeByPatient(each, parts))
  await applyToEach(parts.moveAfterMerge)
  return placeByLinks(placed, parts)
}

/** Puts a write into the chart of the patient whom it names, or a provider into the institution's. */
async function placeByPatient(
  unplaced: PlacedWrite,
  parts: ChartFinderParts,
): Promise<PlacedWrite> {
  const { write } = unplaced
  const { patients, subjectAccounts, relatives } = await resolvePatients(unplaced, parts)
  const inChart = (account: string): PlacedWrite => ({
    ...unplaced,
    patients,
    chartAccounts: new Set([account]),
  })
  if (write.type === 'Patient') return inChart(parts.accounts.get(write)!)
  // The patient whom it is about decides. A possible relative counts only if it is about nobody.
  const [account, other] = subjectAccounts.size > 0 ? subjectAccounts : relatives
  if (other !== undefined) throw noPatient('the resource is about more than one patient')
  if (account !== undefined) return inChart(account)
  const isUnlabelledProvider =
    PROVIDER_TYPES.has(write.type) && parts.isUnlabelled(write) && !citesLabelled(unplaced, parts)
  return isUnlabelledProvider ? inChart(parts.institutionChart) : unplaced
}

interface CitedPatients extends Pick<PlacedWrite, 'patients'> {
  /** The accounts that the resource is about. */
  readonly subjectAccounts: ReadonlySet<string>
  /** The accounts that it names in a role that a relative can have, such as performer. */
  readonly relatives: ReadonlySet<string>
}

/**
 * Finds the account behind each of a write's references to a patient. A patient who is not found
 * refuses the write, unless she may be a relative, or is named only by an identifier outside the
 * subject.
 */
async function resolvePatients(
  { write, links }: PlacedWrite,
  parts: ChartFinderParts,
): Promise<CitedPatients> {
  const { bundle } = parts
  const subjects = subjectsOf(write.resource)
  const patients = new Map<JsonObject, string>()
  const subjectAccounts = new Set<string>()
  const relatives = new Set<string>()
  for (const { target, root, isUrl } of links) {
    const reference = asText(target['reference'])
    const sibling = reference === undefined ? undefined : bundle.find(reference)
    if (sibling !== undefined) requireCitable(sibling, parts.refusals)
    if (isUrl || (sibling !== undefined && sibling.type !== 'Patient')) continue
    const isSubject = subjects.includes(target)
    if (sibling === undefined && !mayBePatient(target, isSubject)) continue
    const isRelative = write.type === 'Patient' || (!isSubject && RELATIVE_ROLES.has(root))
    const isExported = isSubject && mayNameExported(bundle.relative(reference ?? ''))
    // Prefer a Patient of this request or import to a stored one.
    const patientInRequest = sibling ?? (isExported ? bundle.exportedPatientOf(write) : undefined)
    const account = patientInRequest
      ? parts.accounts.get(patientInRequest)
      : await lookUpPatient(target, parts)
    if (account === undefined) {
      const isMentionByIdentifier = !isSubject && reference === undefined
      if (isRelative || isMentionByIdentifier) continue
      throw unknownPatient()
    }
    if (sibling === undefined) await parts.lookups.checkIdentifier(account, target['identifier'])
    patients.set(target, account)
    if (isRelative) relatives.add(account)
    else subjectAccounts.add(account)
  }
  return { patients, subjectAccounts, relatives }
}

/** Throws if a cited entry of the request was refused. */
function requireCitable(cited: Write, refusals: RefusalsByWrite): void {
  const refusal = refusals.get(cited)
  // A practitioner's details do not decide the label of a resource that names them, so a refused
  // provider stops nothing.
  if (refusal === undefined || PROVIDER_TYPES.has(cited.type)) return
  if (cited.isCopy) throw refusal
  const message = `it refers to this request's ${cited.type}, which was refused`
  throw new Refusal(422, 'GATEWAY_REFERENCE_FAILED', message)
}

/**
 * Whether an import's planner may say whom this subject means. An export may name its own Patient by
 * a number without a system, or by the sender's URL. But the URL may be another server's, where the
 * same id means another person unless it is a UUID.
 */
function mayNameExported(reference: string): boolean {
  const id = /^https?:.*\/Patient\/([^/?]+)/i.exec(reference)?.[1]
  return id === undefined ? !reference.startsWith('Patient/') : UUID_URN.test(`urn:uuid:${id}`)
}

/**
 * Whether a write cites a labelled provider of the same request. The role of a labelled
 * practitioner takes her label. An import's planner has decided that already.
 */
function citesLabelled(
  { write, links }: PlacedWrite,
  { bundle, isUnlabelled, refusals }: ChartFinderParts,
): boolean {
  if (write.inExport) return false
  return links
    .flatMap(({ target }) => bundle.find(asText(target['reference']) ?? '') ?? [])
    .some((cited) => PROVIDER_TYPES.has(cited.type) && !refusals.has(cited) && !isUnlabelled(cited))
}

/**
 * Whether a Reference may name a Patient. A URL tells by itself. For a URN or an identifier the
 * stated `type` tells, and without one, only a subject is taken for a Patient.
 */
function mayBePatient(target: JsonObject, isSubject: boolean): boolean {
  const reference = asText(target['reference'])
  if (reference !== undefined && !reference.startsWith('urn:')) return saysPatient(reference)
  if (reference === undefined && target['identifier'] === undefined) return false
  return asText(target['type'])?.endsWith('Patient') ?? isSubject
}

/** Finds the account that a Reference names by an id, a search or an identifier. */
async function lookUpPatient(
  target: JsonObject,
  { bundle, lookups, accounts }: ChartFinderParts,
): Promise<string | undefined> {
  const [identifier] = identifiersOf(target['identifier'])
  const escaped = (text: string): string => encodeURIComponent(text.replace(/[\\|,$]/g, '\\$&'))
  // A Reference with only an identifier is turned into a search for `system|value`.
  const token = [identifier?.system, identifier?.value].flatMap((each) =>
    each ? escaped(each) : [],
  )
  const reference = asText(target['reference']) ?? `Patient?identifier=${token.join('|')}`
  const sibling = bundle.find(reference)
  if (sibling !== undefined) return accounts.get(sibling)
  // The reference is `Patient/ID`, perhaps with a version, or `Patient?query`.
  const [, id, query] =
    /^Patient(?:\/([^/?]+)(?:\/_history\/.*)?|\?(.+))$/s.exec(bundle.relative(reference)) ?? []
  const found =
    query === undefined ? id : await lookups.match('Patient', query, { isRepeated: true })
  return found === undefined ? undefined : lookups.patient(found)
}
