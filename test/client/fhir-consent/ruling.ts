// Asks the contracts' matcher what a compiled Consent says about a resource that the importer labelled.
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { directiveMatcher } from '../../../primitives/calls/directives/directive-matcher.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { LABEL_KINDS } from '../../../primitives/calls/charts/pack-labels.ts'
import { importedEntry } from '../../conformance/consent/resource.ts'
import { accountOf, compile, dictionary } from '../../helpers/inputs/fhir-consent.ts'

/** `fields` are those of an Observation. Returns the labels and the level that the importer gave. */
export function labelled(fields) {
  const resource = {
    resourceType: 'Observation',
    id: 'o',
    subject: { reference: 'Patient/p' },
    ...fields,
  }
  const entry = { ...importedEntry(resource, dictionary()), record: accountOf('record') }
  let count = 0
  const random = { bytes: (length) => accountOf(`padding ${count++}`).slice(0, length) }
  return { labels: packLabelsOf([entry], LABEL_KINDS, random), at: 0, level: entry.confidentiality }
}

export function matcherOf(terms, { who = 'Practitioner/a', member = 1, groups = [], ...use } = {}) {
  const requester = { account: accountOf(who), member, groups: groups.map(groupId) }
  const usual = { timeMs: 1n, action: 'read', purpose: 'TREAT', localPurpose: null }
  return directiveMatcher([terms], { ...usual, declared: true, scope: 'all', requester, ...use })
}

export const rulingOn = (consent, fields, use) =>
  matcherOf(compile(consent).terms, use).rulingsOn(labelled(fields))[0].effect
