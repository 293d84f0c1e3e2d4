/** Counts the allergy and medication records that a consent for treatment leaves closed. */
import { attempt } from '../../../client/charts/own-accounts.ts'
import { meaningsOf } from '../../../client/consent-choices.ts'
import type { Client } from '../../../client/create-client.ts'
import { readingUnder, recordLabels, tagsIn } from '../../../client/directives/record-labels.ts'
import { requesterOf } from '../../../client/directives/requester.ts'
import type { PatientAccount } from '../../../client/directives/stored.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { DirectiveTerms } from '../../../primitives/calls/directives/directives.ts'
import { SteleError } from '../../../primitives/error.ts'
import { counted } from '../../support/text/chart-text.ts'
import { say } from '../../support/output.ts'

const TYPES = {
  'allergy record': ['AllergyIntolerance'],
  'medication record': ['MedicationRequest', 'MedicationStatement'],
}

/** From labels alone, because reading the chart would add to the audit trail. */
export async function noteLeftOut(
  client: Client,
  at: PatientAccount,
  terms: DirectiveTerms,
): Promise<void> {
  const { tags, account } = at
  const { effect, purposes, actions, actors, from } = terms.rules[0]!
  if (!tags || effect !== 'permit' || !purposes.includes('TREAT') || !actions.includes('read'))
    return
  const read = () =>
    Promise.all([recordLabels(client, at), requesterOf(client, actors[0], { account })])
  const found = await attempt(read, { attempts: 1 })
  if (found instanceof SteleError)
    return say('note: could not check whether this leaves out allergies or medication')
  const timeMs = BigInt(Math.max(Number(from), client.nowMs()))
  const judge = readingUnder(terms, [], { requester: found[1], purpose: 'TREAT', timeMs })
  const closed = [...found[0].values()].filter((each) => judge(each) !== 'open').map(tagsIn)
  const counts = Object.entries(TYPES).flatMap(([noun, types]) => {
    const wanted = meaningsOf({ types })[0].map(tags.tagOf).map(toHex)
    const { length } = closed.filter((own) => own.some((tag) => wanted.includes(tag)))
    return length > 0 ? [counted(length, noun)] : []
  })
  if (counts.length > 0)
    say(
      `note: this leaves out ${counts.join(' and ')}; sharing in the portal names the current ones, and can include them alone`,
    )
}
