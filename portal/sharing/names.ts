/** Names grantees, and the last day of a consent. */
import { toHex, type Requester } from 'stele'
import type { Sharing, SharingGroup } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { LOCALE, roleName } from '../text/common.ts'
import { text } from '../text/sharing.ts'

export interface Named {
  readonly name: string
  /** Their role and institution. */
  readonly detail: string
}

const EMERGENCY_PURPOSES = ['ETREAT', 'BTG', 'ERTREAT']
/** Consents run for whole days in UTC. */
const DAY = new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium', timeZone: 'UTC' })

export const consentDay = (day: number | string): string => DAY.format(new Date(day))

export function namedPerson(
  person: Pick<Requester, 'name' | 'institution'> & { role?: string | null | undefined },
): Named {
  const { name, role, institution } = person
  const detail = role ? text.roleAt(roleName(role), institution) : text.worksAt(institution)
  return { name: name ?? text.unnamed, detail }
}

export const isApplication = ({ terms }: SharingGroup): boolean =>
  terms.every(({ choices }) => choices?.purpose === 'PATRQT')

/** Whether the grantee's hospital has left the network. */
export const hasEnded = ({ terms }: SharingGroup): boolean => terms.every(({ ended }) => ended)

export function namedGroup(group: SharingGroup, { people }: Sharing, network: Network): Named {
  const { grantee, effect, terms } = group
  if (grantee !== undefined && 'member' in grantee)
    return { name: network.institution(grantee.member).name, detail: text.wholeInstitution }
  if (grantee !== undefined) {
    const person = people.get(toHex(grantee.account))
    if (person && isApplication(group))
      return { ...namedPerson(person), detail: text.appAt(person.institution) }
    return person ? namedPerson(person) : { name: text.unnamed, detail: '' }
  }
  const { actors, purposes } = terms[0]!.rules[0]!
  const isEmergency =
    purposes.length > 0 && purposes.every((each) => EMERGENCY_PURPOSES.includes(each))
  if (effect === 'deny') return { name: text.refusal, detail: '' }
  if (isEmergency) return { name: text.inEmergency, detail: '' }
  return { name: actors.length === 0 ? text.anyone : text.several, detail: '' }
}
