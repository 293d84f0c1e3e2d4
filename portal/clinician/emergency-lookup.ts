/** Looks a patient up for break-glass: at every hospital or, in an outage, at the clinician's own. */
import { findPatient, isOutage, type FindPatientInput } from 'stele'
import { findPatientInOutage } from 'stele/portal'
import type { Network } from '../app/network.ts'
import type { Session } from '../app/session.ts'
import { withPlaceNames } from '../chart/sources.ts'
import { openSinceMs, outageStatus, refreshOutageStatus } from '../outage/status.ts'
import { text } from '../text/staff/clinician.ts'
import { text as outageText } from '../text/staff/outage.ts'
import { UserError } from '../ui/states.tsx'
import type { SoughtNumber } from './fields.tsx'
import type { Matches } from './kept-emergency.ts'
import { placesOf } from './target.ts'

type Sought = SoughtNumber | { readonly person: NonNullable<FindPatientInput['person']> }
type Found = Omit<Matches, 'sought' | 'reason' | 'foundMs'>

const namesOf = (network: Network, members: readonly number[]): string =>
  placesOf(members.map((member) => ({ source: network.institution(member) })))

async function lookUpEverywhere(
  network: Network,
  session: Session,
  sought: Sought,
  reason: string,
): Promise<Found> {
  const input = { ...sought, emergency: true, details: { ...session.details, reason } }
  const { accounts, failed } = await findPatient(session.staff!.client, input)
  if (accounts.length > 0) return { accounts: withPlaceNames(network, accounts), failed }
  const unsearched = namesOf(
    network,
    failed.map(({ member }) => member),
  )
  throw new UserError(unsearched ? text.notSearched(unsearched) : text.nobodyInEmergency)
}

async function lookUpHere(network: Network, session: Session, sought: Sought): Promise<Found> {
  const { client, member } = session.staff!
  const source = network.institution(member)
  if ('hospitals' in sought && sought.hospitals?.includes(member) === false)
    throw new UserError(outageText.keptElsewhere(namesOf(network, sought.hospitals)))
  const asked = 'person' in sought ? sought : { identifier: sought.identifier }
  const subjects = await findPatientInOutage(client, source, asked)
  if (subjects.length === 0) throw new UserError(outageText.notFoundHere(source.name))
  return { accounts: subjects.map((subject) => ({ subject, source })), failed: [] }
}

/** Throws a `UserError` if it finds nobody. */
export async function lookUpInEmergency(
  network: Network,
  session: Session,
  sought: Sought,
  reason: string,
): Promise<Found> {
  if (openSinceMs(outageStatus.get()) !== undefined) return lookUpHere(network, session, sought)
  try {
    return await lookUpEverywhere(network, session, sought, reason)
  } catch (error) {
    // The outage may have begun since the page last asked.
    const status = isOutage(error) ? await refreshOutageStatus(session.staff!.client) : undefined
    if (openSinceMs(status) === undefined) throw error
    return lookUpHere(network, session, sought)
  }
}
