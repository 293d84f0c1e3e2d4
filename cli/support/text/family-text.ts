/** Puts a patient's guardians, representatives and petitions into words. */
import type { FamilyView, PetitionView } from '../../../client/actions/family/get-family.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { durationText } from '../options/family-options.ts'

const AIMS = {
  access: 'emergency access to the chart',
  recovery: 'new keys for the account',
  takeover: 'a takeover by the guardians',
  handover: "a hand-over to the patient's new keys",
  appointment: 'a representative whom staff have invited',
} as const

export const shortId = (id: Uint8Array): string => toHex(id).slice(0, 12)

const timeText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

function stateText(petition: PetitionView): string {
  const { aim, state, approvals, needed, readyMs, untilMs, overrulesVeto } = petition
  switch (state) {
    case 'collecting':
      return `${approvals.length} of ${needed} approvals, open until ${timeText(untilMs)}`
    case 'waiting':
      return `approved; ${overrulesVeto ? 'only a guardian' : 'the patient'} can veto it, and the delay ends at ${timeText(readyMs!)}`
    case 'ready':
      return aim === 'access'
        ? `those who approved can read until ${timeText(untilMs)}`
        : `the delay is over, and anyone can complete it until ${timeText(untilMs)}`
    case 'void':
      return 'ended by a veto, or by a change of guardians or keys'
    default:
      return state
  }
}

export function petitionText(petition: PetitionView): string {
  const { id, aim, by, approvals, fingerprint, appointment } = petition
  return [
    `request ${shortId(id)} for ${AIMS[aim]}: ${stateText(petition)}`,
    `  approved by ${by}: ${approvals.map(shortId).join(', ') || 'none yet'}`,
    ...(appointment === null
      ? []
      : [
          `  representative: ${shortId(appointment.representative)}, up to level ${appointment.level}`,
        ]),
    ...(fingerprint === null ? [] : [`  fingerprint of the new keys: ${fingerprint}`]),
  ].join('\n')
}

export function familyText(family: FamilyView): string {
  const { subject, circle, representatives, attested, petitions, incomplete } = family
  const guardians = circle && [
    `guardians: any ${circle.threshold} of ${circle.guardians.map(shortId).join(', ')}`,
    `  access after ${durationText(Number(circle.accessDelayMs))}, up to level ${circle.confidentialityMax}; recovery after ${durationText(Number(circle.recoveryDelayMs))}`,
    family.barsOfficers
      ? "  the hospital's officers are barred"
      : '  two officers of the hospital can also start a recovery, which a guardian can veto',
  ]
  return [
    `account ${toHex(subject)}`,
    ...(guardians ?? ['no guardians, so two officers of the hospital can start a recovery']),
    ...representatives.map(({ account, until, successor, level, byStaff }) => {
      const end = until === NO_END ? '' : `, until ${timeText(Number(until))}`
      const terms = `${byStaff ? ', appointed by staff' : ''}${level === 'V' ? '' : `, up to level ${level}`}`
      return `representative: ${shortId(account)}${successor ? ', by takeover' : end}${terms}`
    }),
    ...(family.lapsed ?? []).map(
      ({ account, role }) =>
        `lapsed: ${shortId(fromHex(account))} was recovered, and ${role === 'guardian' ? `is a guardian again after \`stele guardian reconfirm ${account}\`` : 'must be made a representative again'}`,
    ),
    ...(attested ? ['the hospital attests death or incapacity'] : []),
    ...(incomplete || petitions.some(({ open }) => open) ? [] : ['no open requests']),
    ...petitions.map(petitionText),
    ...(incomplete
      ? ['INCOMPLETE: requests older than 90 days may be missing, even open ones']
      : []),
  ].join('\n')
}
