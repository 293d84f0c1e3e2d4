/** The provider's use of a patient's chart: it finds the patient and the services, and stores. */
import { CODE_LENGTH_MAX } from '../../../custodian-api/messages/claims.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { isContradiction } from '../../../custodian-api/patients/identity-claims.ts'
import { everTagged } from '../../../institution/charts/log-index.ts'
import { instanceOf, typeAndCodes } from '../../../institution/charts/resource-entry.ts'
import { retry } from '../../../institution/core/retry.ts'
import { readStoredChart } from '../../../institution/charts/stored-chart.ts'
import type { Claim, ClaimLine } from '../interop/model.ts'
import { fromHex, toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { closedAmong } from '../../../gateway/core/contract-calls.ts'
import { OpenChart } from '../../../gateway/fhir/write/shared/chart.ts'
import { importFile } from '../../../gateway/portal/imports/import-run.ts'
import { citationOf, namesService, withServices } from './citations.ts'
import { refusal } from './errors.ts'

const RECORD_ID = /^[0-9a-f]{64}$/

/** A FHIR id of 64 hex digits would be taken for a record id. */
export const resourceIdOf = (claim: string): string => claim.slice(0, 32)

/** `given` is a record number or an account id. The claim must not contradict the patient. */
export async function chartOf(
  context: GatewayContext,
  claim: Claim,
  given: string | undefined,
): Promise<OpenChart> {
  const { institution } = context
  const { patient } = claim
  const { custodian } = institution
  const name = `${patient.given} ${patient.family}`.trim()
  const identity = toIdentity({ names: [name], birthDates: [patient.birthDate] })
  const [account] = /(?<=^|Patient\/)[0-9a-f]{64}$/.exec(given ?? patient.reference) ?? []
  const text = (given ?? name).slice(0, 200).toWellFormed()
  const found = account === undefined && text !== '' ? await custodian.searchPatients(text) : []
  const charts: OpenChart[] = []
  let isCertain = given !== undefined || account !== undefined
  for (const each of account === undefined ? found.map((one) => toHex(one.account)) : [account]) {
    const chart = await OpenChart.open(institution, each)
    if (chart.isInstitutionChart) continue
    const result = await custodian.claimIdentity(chart.scope.subject, identity, 'check')
    if (isContradiction(result)) continue
    charts.push(chart)
    isCertain ||= patient.given !== '' && result.agreeing.includes('birthDate')
  }
  const survivors = new Set(charts.map((each) => each.stored.log.merged?.[0] ?? each.account))
  if (survivors.size === 1) {
    const chart = await holderOfServices(context, charts[0]!, claim)
    const citesAll = claim.lines.every(({ records }) => records.some(namesService))
    if (isCertain || citesAll || (await servicesIn(chart, claim)).size > 0) return chart
    // A namesake may have had a visit on the same day.
    const message =
      'the claim cites no service, so its full name and date of birth must match the chart; correct them, or give the record number'
    throw refusal('CLAIM_PATIENT_UNKNOWN', message)
  }
  const message = `${charts.length === 0 ? 'no patient matches' : 'several patients match'} the claim; check its name and date of birth${given === undefined ? ', or give the record number' : ''}`
  throw refusal('CLAIM_PATIENT_UNKNOWN', message)
}

/** The payer reads one account, so a merged patient's claim goes to the one with its services. */
async function holderOfServices(
  context: GatewayContext,
  named: OpenChart,
  claim: Claim,
): Promise<OpenChart> {
  const { merged } = named.stored.log
  if (merged === undefined) return named
  const closed = await closedAmong(context, merged)
  for (const account of merged.filter((each) => !closed.has(each))) {
    const chart = await OpenChart.open(named.institution, account)
    if ('claim' in (await citeServices(chart, claim))) return chart
  }
  return named
}

/** The record ids, in hex, of the cited services that the chart has. By reference. */
export async function servicesIn(chart: OpenChart, claim: Claim): Promise<Map<string, string>> {
  const records = new Map<string, string>()
  for (const reference of claim.records) {
    const { id, types } = citationOf(reference)
    for (const type of types) {
      const byId = RECORD_ID.test(id) ? await chart.ofType(type, id) : undefined
      const found = byId ?? chart.tagged(`${type}/${id}`)
      if (found?.packed.at(-1)?.state === 'live') records.set(reference, toHex(found.record))
    }
  }
  return records
}

/** The claim with a record of this chart for each line, or why a line has none. */
export async function citeServices(
  chart: OpenChart,
  claim: Claim,
): ReturnType<typeof withServices> {
  const cited = await servicesIn(chart, claim)
  async function visitsOn(lines: readonly ClaimLine[]): Promise<(string | undefined)[]> {
    const { client, custodian } = chart.institution
    const asked = {
      subject: chart.scope.subject,
      tag: chart.scope.tags.tagOf(typeAndCodes('Encounter', [])[0]!),
      timeZone: claim.timeZone ?? null,
      cited: [...cited.values()].map(fromHex),
      lines: lines.map(({ date, endDate, code }) => {
        return { date, endDate, code: code.slice(0, CODE_LENGTH_MAX).toWellFormed() }
      }),
    }
    const visits = await retry(client, () => custodian.findVisits(asked))
    return visits.map((record) => (record ? toHex(record) : undefined))
  }
  return withServices(claim, { cited, visitsOn })
}

/** The record ids, in hex, of a claim and its response, also if erased. None at the payer. */
export async function recordsOfClaim(
  { institution }: GatewayContext,
  account: string,
  claim: string,
): Promise<string[]> {
  const tagKey = await institution.custodian.tagKey(fromHex(account))
  if (tagKey === undefined) return []
  const tags = createTagDictionary(tagKey)
  const { log } = await readStoredChart(institution, fromHex(account))
  return ['Claim', 'ClaimResponse']
    .flatMap((type) => everTagged(log, tags.tagOf(instanceOf(`${type}/${resourceIdOf(claim)}`))))
    .map((entry) => toHex(recordIdOf(log.chart, entry)))
}

/** Returns false if the patient has erased the record, or forbids its collection. */
export async function storeIn(
  context: GatewayContext,
  account: string,
  json: string,
): Promise<boolean> {
  const file = { name: 'claim.json', bytes: utf8Bytes(json) }
  const control = { report: () => {}, signal: context.signal }
  const store = () => importFile(context, file, { account, writer: 'Billing office' }, control)
  return (await context.locks.run(`billing records of ${account}`, store)).leftOut === 0
}
