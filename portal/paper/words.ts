/** Words a choice on paper with the sentences of the patient's own screens. */
import { fromHex } from 'stele'
import { needsSecondOfficer } from 'stele/portal'
import type { PaperEffect, PaperProposal, PaperTerms, Sharing } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { consentDay } from '../sharing/names.ts'
import { choiceSentences, termsSentences } from '../sharing/sentences.ts'
import { text } from '../text/paper.ts'
import { text as steps } from '../text/sharing-steps.ts'
import { text as sharing } from '../text/sharing.ts'

export { text }

export type Names = Pick<Sharing, 'people'> & Pick<Network, 'institution'>

export function termsWords({ rules, choices, emergency }: PaperTerms, names: Names): string {
  if (emergency !== undefined) return text.emergency[emergency]
  if (choices === undefined) {
    const keeper = rules[0]!.actors[0]?.member
    const place = keeper === undefined ? '' : names.institution(keeper).name
    return termsSentences({ rules, choices }, place, names, names).join(' ')
  }
  const { id, member } = rules[0]!.actors[0]!
  if (member !== undefined)
    return choiceSentences(
      { ...choices, grantee: { member } },
      names.institution(member).name,
    ).join(' ')
  const person = names.people.get(id)
  const name = person?.name ? sharing.rule.person(person.name, person.institution) : sharing.unnamed
  return choiceSentences({ ...choices, grantee: { account: fromHex(id) } }, name).join(' ')
}

/** What she should know before she signs. */
function consequences({ kind, adds, ends }: PaperEffect, member: number): string[] {
  const isAboutEmergencies = [...adds, ...ends].some(({ emergency }) => emergency !== undefined)
  if (kind === 'lift') return [sharing.liftEffect]
  if (kind === 'closeCurrent' || kind === 'openCurrent') return [text.emergency[kind]]
  if (kind === 'stop') return [isAboutEmergencies ? text.closesAllergies : sharing.cannotTakeBack]
  if (isAboutEmergencies) return []
  if (kind === 'consent') return [steps.newRecords]
  const { purposes, actors } = adds[0]!.rules[0]!
  if (purposes.length > 0) return []
  const bindsKeeper = actors.length === 0 || actors.some((actor) => actor.member === member)
  return [text.affectsCare, sharing.refusalsLead, ...(bindsKeeper ? [text.atOwnHospital] : [])]
}

/** The paragraphs of the form. The second officer reads the same ones. */
export function effectWords(effect: PaperEffect, names: Names, member: number): string[] {
  const waits = needsSecondOfficer(effect.kind)
  return [
    ...effect.adds.map((terms) => termsWords(terms, names)),
    ...effect.ends.map((terms) => text.ends(termsWords(terms, names))),
    ...consequences(effect, member),
    ...(waits && effect.leavesRefusals ? [text.refusalsWin] : []),
    sharing.covers(names.institution(member).name),
    waits ? text.afterApproval : text.atOnce,
  ]
}

export function patientWords({ name, birthDate, numbers }: PaperProposal['patient']): string {
  const day = /^\d{4}-\d\d-\d\d$/.test(birthDate) ? consentDay(birthDate) : birthDate
  return [name, day && text.born(day), ...numbers].filter(Boolean).join(' · ')
}
