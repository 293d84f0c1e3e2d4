/**
 * Rebuilds a FHIR R4 Consent from the terms of a directive or a grant
 * (docs/reference/interfaces/fhir-consent.md).
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { ConsentTerms } from '../../primitives/calls/consent.ts'
import { localPurposeId } from '../../primitives/calls/directives/directives.ts'
import type { Actor, DirectiveTerms, Rule } from '../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES, isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { identifierOf } from './actors.ts'
import { canonicalCondition } from './conditions.ts'
import { withCommonMeanings, writeConditions } from './export-conditions.ts'
import { writePeriod } from './periods.ts'
import { concept } from './resource.ts'
import type { Coding, Concept, FhirConsent, FhirProvision, Reference } from './resource.ts'
import { CONSENT_URIS, FHIR_ACTIONS, SYSTEMS } from './vocabulary.ts'

/** A directive's row fits this, and so does a grant with its terms. */
export interface ExportedConsent {
  readonly patient: Uint8Array
  readonly terms: DirectiveTerms | ConsentTerms
  readonly id?: Uint8Array
  readonly version?: number
  /** A consent that is `revoked` is exported as inactive. */
  readonly state?: string
  readonly sinceMs?: bigint
  /** The account that signed it. */
  readonly author?: Uint8Array
}

export interface ConsentExportOptions {
  readonly tags: TagDictionary
  /** Also asked for the patient's account. Every actor gets its Stele identifier in any case. */
  readonly nameActor?: (
    actor: Actor,
  ) => { readonly reference?: string; readonly display?: string } | undefined
}

/** The directive that permits what the grant does. */
function grantAsDirective(grant: ConsentTerms, tags: TagDictionary): DirectiveTerms {
  const { from, until, grantee, actions, purposes, classes, confidentialityMax } = grant
  const none = { levels: [], classes: [], kinds: [], tags: [], doubtful: [] }
  const levels = CONFIDENTIALITIES.filter((each) =>
    isWithinConfidentiality(each, confidentialityMax),
  )
  // The SDK makes grants of types and codes, and every type is recognised.
  const groups = grant.requires.map((group) => {
    const kinds = group.map((tag) => tags.meaningOf(tag)?.kind ?? 'code')
    return canonicalCondition({ ...none, kinds, tags: group })
  })
  const rule: Rule = {
    parent: 0,
    effect: 'permit',
    from,
    until,
    actors: [grantee],
    actions,
    purposes,
    localPurposes: [],
    labels: { ...none, levels },
    filters: [...groups, ...(classes.length > 0 ? [{ ...none, classes }] : [])],
  }
  return { active: true, exclusive: false, document: null, rules: [rule] }
}

function writeActions({ actions, effect }: Rule): Concept[] {
  const left = new Set(actions)
  const standard = [...FHIR_ACTIONS].flatMap(([code, { [effect]: meant }]) => {
    const fits = meant.every((each) => actions.includes(each))
    if (!fits || !meant.some((each) => left.has(each))) return []
    for (const each of meant) left.delete(each)
    return concept(SYSTEMS.action, code)
  })
  return [...standard, ...[...left].map((code) => concept(CONSENT_URIS.action, code))]
}

function writePurposes({ purposes, localPurposes }: Rule, tags: TagDictionary): Coding[] {
  const local = localPurposes.map((id): Coding => {
    const known = tags
      .meanings()
      .find(
        ({ kind, system, value }) =>
          kind === 'category' && equalBytes(localPurposeId(system, value), id),
      )
    if (known !== undefined) return { system: known.system, code: known.value }
    const display = 'A local purpose whose name this wallet does not know'
    return { system: CONSENT_URIS.localPurpose, code: toHex(id), display }
  })
  return [...purposes.map((code) => ({ system: SYSTEMS.purpose, code })), ...local]
}

/** The result compiles back to the same rules, up to the order of their lists. */
export function exportFhirConsent(
  consent: ExportedConsent,
  options: ConsentExportOptions,
): FhirConsent {
  const { id, version, state, sinceMs, author } = consent
  const tags = withCommonMeanings(options.tags)
  const { active, exclusive, rules } =
    'rules' in consent.terms ? consent.terms : grantAsDirective(consent.terms, tags)

  const referenceTo = (actor: Actor): Reference => {
    const { reference, display } = options.nameActor?.(actor) ?? {}
    const identifier = identifierOf(actor)
    return { ...(reference && { reference }), identifier, ...(display && { display }) }
  }
  const inRole = (code: string) => (reference: Reference) => ({
    role: concept(SYSTEMS.participation, code),
    reference,
  })
  const writeProvision = (position: number): FhirProvision => {
    const rule = rules[position]!
    const { modifierExtension, securityLabel, filters, authors } = writeConditions(rule, tags)
    const period = writePeriod(rule)
    const actor = [
      ...rule.actors.map(referenceTo).map(inRole('IRCP')),
      ...authors.map(inRole('AUT')),
    ]
    const action = writeActions(rule)
    const purpose = writePurposes(rule, tags)
    const provision = rules.flatMap(({ parent }, at) =>
      at > 0 && parent === position ? writeProvision(at) : [],
    )
    return {
      ...(modifierExtension.length > 0 && { modifierExtension }),
      type: rule.effect,
      ...(period && { period }),
      ...(actor.length > 0 && { actor }),
      ...(action.length > 0 && { action }),
      ...(securityLabel && { securityLabel }),
      ...(purpose.length > 0 && { purpose }),
      ...filters,
      ...(provision.length > 0 && { provision }),
    }
  }

  const isException = !exclusive && rules[0]!.effect === 'deny'
  return {
    resourceType: 'Consent',
    ...(id && { id: toHex(id) }),
    ...(version !== undefined && { meta: { versionId: `${version}` } }),
    ...(id && { identifier: [{ system: CONSENT_URIS.consent, value: toHex(id) }] }),
    status: active && state !== 'revoked' ? 'active' : 'inactive',
    scope: concept(SYSTEMS.scope, 'patient-privacy'),
    category: [concept('http://loinc.org', '59284-0')],
    patient: referenceTo({ kind: 'account', value: consent.patient }),
    ...(sinceMs !== undefined && { dateTime: new Date(Number(sinceMs)).toISOString() }),
    ...(author && { performer: [referenceTo({ kind: 'account', value: author })] }),
    policy: [{ uri: exclusive ? CONSENT_URIS.exclusive : CONSENT_URIS.additive }],
    ...(isException && { policyRule: concept(SYSTEMS.actCode, 'OPTIN') }),
    provision: writeProvision(0),
  }
}
