/**
 * Sorts a request's writes into those that go to charts and those that are stored outside any.
 *
 * Those outside are called standalone, or unfiled: entries of the hospital's catalogue, and uploads
 * that no record cites yet. A provisional account stands in for a patient who is not enrolled yet.
 */
import { collectionRule } from '../../../../institution/writes/collection.ts'
import { asText, valuesAt } from '../../../../interop/fhir/json.ts'
import { fromHex } from '../../../../primitives/bytes.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { labellerOf } from '../../../core/labeller.ts'
import type { Refusal } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import { mayBeInCatalogue } from '../../unfiled.ts'
import { provisionalAccounts, type Patients } from '../patients/find-patient.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { mergeRefusals, RefusedStep, type RefusalsByWrite } from '../shared/outcome.ts'
import { noPatient } from '../shared/refusals.ts'
import type { PlacedWrite, UnfiledPlaces } from '../shared/targets.ts'
import { linksIn, type Write } from '../shared/write.ts'
import { findCharts } from './find-charts.ts'
import type { ChartFinderParts } from './finder-types.ts'
import { followMerge } from './merged.ts'

/** Where the writes of a request go. */
export interface Placement {
  /** The writes that have not been refused, including deletions. */
  readonly pending: readonly Write[]
  readonly patients: Patients
  readonly writesInCharts: readonly PlacedWrite[]
  /** The writes to the catalogue and the uploads. A chart may take a copy of one as well. */
  readonly standalone: readonly Write[]
}

/** What the earlier steps have found. */
interface EarlierFindings {
  readonly patients: Patients
  readonly refusals: RefusalsByWrite
  readonly unfiledPlaces: UnfiledPlaces
}

export const allChartAccounts = (placed: readonly PlacedWrite[]): Set<string> =>
  new Set(placed.flatMap(({ chartAccounts }) => [...chartAccounts]))

/** Decides where each write goes. `placed` has the charts that were found, even after a refusal. */
export async function placeWrites(
  request: AdmittedRequest,
  pending: readonly Write[],
  findings: EarlierFindings,
): Promise<{ readonly placed: readonly PlacedWrite[]; readonly outcome: Placement | RefusedStep }> {
  const { patients } = findings
  const parts = chartFinderParts(request, findings)
  const found = await findCharts(
    pending.filter(({ deletes }) => deletes === undefined),
    parts,
  )
  const mayStandAlone = (write: Write): boolean => parts.mayStandAlone(write, found.refusals)

  let { placed } = found
  const onlyWrite = pending.length === 1 ? placed[0] : undefined
  if (onlyWrite && (await mustDeferUpload(request.context, onlyWrite, mayStandAlone)))
    placed = [{ ...onlyWrite, chartAccounts: new Set() }]

  const writesInCharts = placed.filter(({ chartAccounts }) => chartAccounts.size > 0)
  const ofOtherPatients = await refuseOtherPatients(request, patients, writesInCharts)
  const refusals = mergeRefusals([found.refusals, ofOtherPatients])
  if (pending.some((write) => refusals.has(write)))
    return { placed, outcome: new RefusedStep(refusals) }

  const isStandalone = (each: PlacedWrite): boolean => {
    if (each.write.isCopy) return false
    return each.chartAccounts.size === 0 || (updatesCatalogue(each) && mayStandAlone(each.write))
  }
  const standalone = placed.filter(isStandalone).map(({ write }) => write)
  return { placed, outcome: { pending, patients, writesInCharts, standalone } }
}

/** Returns the placement with the accounts of new patients in place of their provisional ones. */
export function withEnrolledAccounts(placement: Placement, enrolled: Patients): Placement {
  const realAccounts = new Map<string, string>()
  for (const [write, { account }] of enrolled)
    realAccounts.set(placement.patients.get(write)!.account, account)
  const replace = (account: string): string => realAccounts.get(account) ?? account
  return {
    ...placement,
    patients: new Map([...placement.patients, ...enrolled]),
    writesInCharts: placement.writesInCharts.map(({ chartAccounts, patients, ...rest }) => ({
      ...rest,
      chartAccounts: new Set([...chartAccounts].map(replace)),
      patients: new Map([...patients].map(([reference, account]) => [reference, replace(account)])),
    })),
  }
}

/** Whether an import's planner has given the write a least level of confidentiality. */
const hasImportedLabel = ({ inExport }: Write): boolean => Boolean(inExport?.floor)

function chartFinderParts(
  request: AdmittedRequest,
  { patients, refusals, unfiledPlaces }: EarlierFindings,
): ChartFinderParts {
  const { context, caller, bundle, lookups, institutionChart } = request
  const { security = [] } = request.options
  const labeller = labellerOf(context)
  const isBundleUnlabelled = labeller.judgeLabels({ meta: { security } }).confidentiality === 'U'
  const provisional = provisionalAccounts(patients)
  return {
    bundle,
    lookups,
    institutionChart,
    refusals,
    unfiledPlaces,
    accounts: new Map([...patients].map(([write, { account }]) => [write, account])),
    mayStandAlone: standaloneRule(request, unfiledPlaces, isBundleUnlabelled),
    isUnlabelled: (write) =>
      isBundleUnlabelled &&
      !hasImportedLabel(write) &&
      labeller.judge(write.type, write.resource).confidentiality === 'U',
    async moveAfterMerge(placed) {
      // What a patient adds must stay hers if a merge is undone, so it is not moved to the
      // survivor.
      if (caller.grant.author?.isPatient) return placed
      const isNewPatient = [...placed.chartAccounts].some((account) => provisional.has(account))
      return isNewPatient ? placed : followMerge(placed, lookups)
    },
  }
}

/**
 * Makes the rule for what may be stored outside any chart. No consent guards the catalogue, so
 * nothing that may be about a patient goes there.
 */
function standaloneRule(
  { context, bundle, options }: AdmittedRequest,
  unfiledPlaces: UnfiledPlaces,
  isBundleUnlabelled: boolean,
): ChartFinderParts['mayStandAlone'] {
  // Built at first use. After any later refusal, the writes are placed again with a new rule.
  let citedByRefused: Set<Write | undefined> | undefined
  return (write, refusals) => {
    const { type, id, resource, isCopy } = write
    citedByRefused ??= new Set(
      [...refusals.keys()]
        .flatMap(linksIn)
        .map(({ target }) => bundle.find(asText(target['reference']) ?? '')),
    )
    if (isCopy) return true
    if (!isBundleUnlabelled || citedByRefused.has(write) || isLedgerId(id ?? '')) return false
    const isLabelledDevice = type === 'Device' && hasImportedLabel(write)
    if (write.isPersonal || isLabelledDevice) return false
    // A record may cite a chosen id already, and would never fetch the upload. So a file with such
    // an id is taken only if it is among the uploads already.
    if (type === 'Binary') {
      const isUploadedAlready = unfiledPlaces.get(write) !== undefined
      return !options.isImport && (!id || isUploadedAlready)
    }
    const { confidentiality } = labellerOf(context).judgeLabels(resource)
    const isRestricted = confidentiality === 'R' || confidentiality === 'V'
    const hasPatient = valuesAt(resource, 'contained.resourceType').includes('Patient')
    return mayBeInCatalogue(type) && !isRestricted && !hasPatient
  }
}

/** Whether a write that a chart takes is also an update of a catalogue entry. */
function updatesCatalogue({ write, unfiled, patients }: PlacedWrite): boolean {
  if (unfiled === undefined || patients.size > 0 || write.type === 'Binary') return false
  // A Device sent with a patient's records may be hers, whatever its id, so only a patch counts.
  return write.type !== 'Device' || write.patches !== undefined
}

/**
 * Whether a file that comes alone must wait among the uploads for a record to cite it. Only that
 * record tells whether the file may be collected, which matters if its patient has forbidden anything.
 */
async function mustDeferUpload(
  { institution }: GatewayContext,
  { write, chartAccounts }: PlacedWrite,
  mayStandAlone: (write: Write) => boolean,
): Promise<boolean> {
  const [account] = chartAccounts
  if (write.type !== 'Binary' || account === undefined || !mayStandAlone(write)) return false
  return (await collectionRule(institution, fromHex(account))).length > 0
}

/** Refuses the entries of a document that would go to another chart than its Patient's. */
async function refuseOtherPatients(
  { options, writes, lookups, institutionChart }: AdmittedRequest,
  patients: Patients,
  writesInCharts: readonly PlacedWrite[],
): Promise<RefusalsByWrite> {
  const refusals = new Map<Write, Refusal>()
  if (!options.isDocument || writesInCharts.length === 0) return refusals
  const { account, isProvisional } = patients.get(writes[0]!)!
  const herAccounts = isProvisional ? [account] : await lookups.accounts(account)
  const allowed = [institutionChart, ...herAccounts]
  for (const { write, chartAccounts } of writesInCharts) {
    if ([...chartAccounts].some((each) => !allowed.includes(each)))
      refusals.set(write, noPatient('it is about another patient than the document'))
  }
  return refusals
}
