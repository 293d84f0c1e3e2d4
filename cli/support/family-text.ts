/** Puts a patient's guardians, representatives and petitions into words. */
import type { FamilyView, PetitionView } from '../../client/actions/get-family.ts'
import { toHex } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives.ts'
import { durationText } from './family-options.ts'

const AIMS = {
  access: 'emergency access to the chart',
  recovery: 'new keys for the account',
  takeover: 'a takeover by the guardians',
  handover: "a hand-over to the patient's new keys",
} as const

export const shortId = (id: Uint8Array): string => toHex(id).slice(0, 12)

const timeText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 19)}Z`

function stateText({ aim, state, approvals, needed, readyMs, untilMs }: PetitionView): string {
  switch (state) {
    case 'collecting':
      return `${approvals.length} of ${needed} approvals, open until ${timeText(untilMs)}`
    case 'waiting':
      return `approved; the patient can veto it, and the delay ends at ${timeText(readyMs!)}`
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
  const { id, aim, by, approvals, fingerprint } = petition
  return [
    `request ${shortId(id)} for ${AIMS[aim]}: ${stateText(petition)}`,
    `  approved by ${by}: ${approvals.map(shortId).join(', ')}`,
    ...(fingerprint === null ? [] : [`  fingerprint of the new keys: ${fingerprint}`]),
  ].join('\n')
}

export function familyText(family: FamilyView): string {
  const { subject, circle, representatives, attested, petitions } = family
  const guardians = circle && [
    `guardians: any ${circle.threshold} of ${circle.guardians.map(shortId).join(', ')}`,
    `  access after ${durationText(Number(circle.accessDelayMs))}, up to level ${circle.confidentialityMax}; recovery after ${durationText(Number(circle.recoveryDelayMs))}`,
  ]
  return [
    `account ${toHex(subject)}`,
    ...(guardians ?? ['no guardians, so two officers of the hospital can start a recovery']),
    ...representatives.map(({ account, until, successor }) => {
      const end = until === NO_END ? '' : `, until ${timeText(Number(until))}`
      return `representative: ${shortId(account)}${successor ? ', by takeover' : end}`
    }),
    ...(attested ? ['the hospital attests death or incapacity'] : []),
    ...(petitions.some(({ open }) => open) ? [] : ['no open requests']),
    ...petitions.map(petitionText),
  ].join('\n')
}
