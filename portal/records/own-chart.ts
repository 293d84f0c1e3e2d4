/** Reads the patient's chart once for a session, because each reading is in the audit trail. */
import { listErasures, readMergedChart, toHex } from 'stele'
import type { ChartResource } from 'stele'
import type { Network } from '../app/network.ts'
import type { OwnAccount, Session } from '../app/session.ts'
import { withAdded } from '../chart/accounts.ts'
import type { ShownChart } from '../chart/gaps.tsx'
import { text } from '../text/records.ts'

export interface OwnChart extends ShownChart {
  /** The members at which everything is erased. */
  readonly erased: readonly number[]
}

const PURPOSE = 'PATRQT'
const charts = new WeakMap<Session, Promise<OwnChart>>()

/** Reading an erased chart would put a denial into the audit trail. */
async function isErased({ client, account, suspended }: OwnAccount): Promise<boolean> {
  if (suspended) return false
  const params = { subject: toHex(account.id), purpose: PURPOSE } as const
  const { actions } = await client.callSigned('chart_access', params)
  return actions.length === 0 && (await listErasures(client)).some(({ all }) => all)
}

async function read(network: Network, { patientAccounts, details }: Session): Promise<OwnChart> {
  const gone = await Promise.all(patientAccounts.map(isErased))
  const own = patientAccounts.filter((_, at) => !gone[at])
  const erased = patientAccounts.filter((_, at) => gone[at]).map(({ member }) => member)
  if (own[0] === undefined)
    return { resources: [], missing: [], failed: [], erased, loadedMs: Date.now() }
  const accounts = own.map(({ account, member }) => ({ subject: account.id, account, member }))
  const { resources, missing, failed, added } = await readMergedChart(own[0].client, {
    accounts,
    purpose: PURPOSE,
    details: { ...details, reason: text.ownReason },
  })
  const unread = failed.map(({ subject, error }) => {
    const { member } = withAdded(accounts, added).find(
      (each) => toHex(each.subject) === toHex(subject),
    )!
    return { place: network.institution(member).name, code: error.code }
  })
  return { resources, missing, failed: unread, erased, loadedMs: Date.now() }
}

export function ownChart(network: Network, session: Session): Promise<OwnChart> {
  const known = charts.get(session)
  if (known !== undefined) return known
  const reading = read(network, session)
  charts.set(session, reading)
  // The caller gets the error. The next call tries again.
  reading.catch(() => charts.get(session) === reading && charts.delete(session))
  return reading
}

export function forgetChart(session: Session): void {
  charts.delete(session)
}

/** Drops an erased record without another reading. */
export function forgetRecord(session: Session, { record }: ChartResource): void {
  const without = charts.get(session)?.then((chart) => ({
    ...chart,
    resources: chart.resources.filter((each) => toHex(each.record) !== toHex(record)),
  }))
  if (without !== undefined) charts.set(session, without)
}
