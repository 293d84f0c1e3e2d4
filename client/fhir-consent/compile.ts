/**
 * Compiles a FHIR R4 Consent to the terms of a directive
 * (docs/reference/interfaces/fhir-consent.md).
 */
import { directiveTerms } from '../../primitives/calls/directives/directives.ts'
import type { DirectiveTerms, Rule } from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { hasOnlyCustodians, identifiedActor, unresolvedActors } from './actors.ts'
import type { ActorOptions, ActorReference } from './actors.ts'
import { Element } from './element.ts'
import { readPeriod } from './periods.ts'
import {
  flatten,
  LIMITING_ELEMENTS,
  PROVISION_ELEMENTS,
  readEffect,
  readRules,
} from './provisions.ts'
import type { Compiling } from './provisions.ts'
import { CONSENT_URIS, currentSystem, SYSTEMS, TAG_SYSTEMS } from './vocabulary.ts'

/** Leaves room for the rest of a transaction. */
const TERMS_BYTES_MAX = 56 * 1024
const STATUSES = ['draft', 'proposed', 'active', 'rejected', 'inactive', 'entered-in-error']
const CONSENT_ELEMENTS = `resourceType meta language text contained identifier status scope category
  patient dateTime performer organization sourceAttachment sourceReference policy policyRule
  verification provision`.split(/\s+/)
const R5_ELEMENTS = `subject date period decision grantor grantee manager controller regulatoryBasis
  policyBasis policyText`.split(/\s+/)

export interface ConsentCompileOptions extends ActorOptions {
  /** The patient's dictionary. It learns what export needs, once the Consent is accepted. */
  readonly tags: TagDictionary
}

export interface ConsentWarning {
  readonly path: string
  readonly message: string
}

export interface CompiledConsent {
  readonly terms: DirectiveTerms
  /** Whom the Consent is about: `Reference.reference`, or else `Patient?identifier=system|value`. */
  readonly patient: string
  /** The patient's account, if the Consent names it, as an exported one does. */
  readonly patientAccount?: Uint8Array
  /** What the patient should know before signing. */
  readonly warnings: readonly ConsentWarning[]
}

type BasePolicy = 'OPTIN' | 'OPTOUT' | undefined

function openConsent(json: unknown): Element {
  const consent = new Element(json, 'Consent')
  if (consent.child('resourceType').value !== 'Consent')
    throw consent.child('resourceType').refusal('must be Consent')
  const provision = consent.child('provision')
  const newer = Array.isArray(provision.value)
    ? provision
    : R5_ELEMENTS.map((name) => consent.child(name)).find(({ isPresent }) => isPresent)
  if (newer !== undefined) throw newer.refusal('is not in the form of FHIR R4; R5 is not supported')
  if (consent.child('implicitRules').isPresent)
    throw consent.child('implicitRules').refusal('names rules that Stele does not know')
  return consent.only(CONSENT_ELEMENTS)
}

/**
 * The actors that `compileFhirConsent` will ask `resolveActor` for, so that they can be looked up
 * beforehand. Throws `CLIENT_CONSENT_UNSUPPORTED`.
 */
export function actorReferences(consent: unknown): ActorReference[] {
  const root = openConsent(consent).child('provision')
  const all = (root.isPresent ? flatten(root) : []).flatMap(({ provision }) =>
    unresolvedActors(provision.child('actor')),
  )
  const seen = new Set<string>()
  return all.filter(({ role, reference }) => seen.size < seen.add(`${role} ${reference}`).size)
}

function isAboutResearch(scope: Element): boolean {
  const codes = scope
    .codings()
    .filter(({ system }) => system === SYSTEMS.scope)
    .map(({ at }) => at.child('code').oneOf(['patient-privacy', 'research']))
  if (codes.length === 0) throw scope.refusal(`needs a code of ${SYSTEMS.scope}`)
  return codes.includes('research')
}

/** The base policy, and whether one of Stele's own policies makes the directive exclusive. */
function readPolicies(
  consent: Element,
  { warn }: Compiling,
): { base: BasePolicy; exclusive: boolean | undefined } {
  const stated = new Set<boolean>()
  for (const policy of consent.child('policy').list()) {
    const uri = policy.only(['authority', 'uri']).child('uri').optionalText()
    if (uri === CONSENT_URIS.exclusive || uri === CONSENT_URIS.additive)
      stated.add(uri === CONSENT_URIS.exclusive)
    else warn(policy, 'is not read; only the provisions are enforced')
  }
  if (stated.size > 1)
    throw consent.child('policy').refusal('cannot be both exclusive and additive')
  const rule = consent.child('policyRule')
  const isCoded = rule.isPresent && rule.only(['coding', 'text']).child('coding').isPresent
  const codes = (isCoded ? rule.codings() : [])
    .filter(({ system }) => currentSystem(system) === SYSTEMS.actCode)
    .map(({ code }) => code)
  const bases = (['OPTIN', 'OPTOUT'] as const).filter((each) => codes.includes(each))
  if (bases.length > 1) throw rule.refusal('cannot be both OPTIN and OPTOUT')
  if (rule.isPresent && bases.length === 0)
    warn(rule, 'is not read; only the provisions are enforced')
  return { base: bases[0], exclusive: [...stated][0] }
}

/** R4 gives the root no type. These are the forms whose meaning HL7's examples make clear. */
function readUntyped(
  root: Element,
  base: BasePolicy,
  isResearch: boolean,
  compiling: Compiling,
): Rule[] {
  const type = root.only(PROVISION_ELEMENTS).child('type')
  const limits = LIMITING_ELEMENTS.filter((name) => root.child(name).isPresent)
  const nested = root.child('provision').list()
  const readAs = (meaning: string): void =>
    compiling.warn(type, `is missing, so under ${base} the Consent is read as ${meaning}`)

  const isAboutAll = limits.every((name) => name === 'actor' && hasOnlyCustodians(root.child(name)))
  const isRefusal = base === 'OPTIN' ? limits.length > 0 : base === 'OPTOUT' && isAboutAll
  if (isRefusal && nested.length === 0) {
    readAs('a refusal')
    return readRules(root, 'deny', compiling)
  }
  if (base === 'OPTIN' && limits.length === 0) {
    if (nested.every((each) => readEffect(each) === 'deny')) {
      readAs(`a permit for ${isResearch ? 'research' : 'treatment'}, up to the level N`)
      const [first, ...rest] = readRules(root, 'permit', compiling)
      const levels = ['U', 'L', 'M', 'N'] as const
      const labels = { levels: [...levels], classes: [], kinds: [], tags: [], doubtful: [] }
      return [{ ...first!, purposes: [isResearch ? 'HRESCH' : 'TREAT'], labels }, ...rest]
    }
    const only = nested[0]!
    if (nested.length === 1 && !only.child('period').isPresent) {
      readAs('its nested permit alone')
      const [first, ...rest] = readRules(only, 'permit', compiling)
      return [{ ...first!, ...readPeriod(root.child('period')) }, ...rest]
    }
  }
  throw type.refusal('is needed, as permit or deny: without it this Consent has no clear meaning')
}

function readTerms(consent: Element, compiling: Compiling): DirectiveTerms {
  const status = consent.child('status').oneOf(STATUSES)
  if (status !== 'active')
    compiling.warn(consent.child('status'), `is ${status}, so the Consent decides nothing`)
  const isResearch = isAboutResearch(consent.child('scope'))
  const { base, exclusive } = readPolicies(consent, compiling)
  for (const each of consent.child('verification').list()) {
    each.only(['verified', 'verifiedWith', 'verificationDate'])
    if (each.child('verified').value !== true) compiling.warn(each, 'says that it is not verified')
  }

  const written = consent.child('provision')
  const provision = written.isPresent ? written : new Element({}, written.path)
  const rules = provision.child('type').isPresent
    ? readRules(provision, readEffect(provision), compiling)
    : readUntyped(provision, base, isResearch, compiling)
  const root = rules[0]!
  if (isResearch && root.purposes.length + root.localPurposes.length === 0) {
    compiling.warn(consent.child('scope'), 'limits the Consent to the purpose HRESCH')
    rules[0] = { ...root, purposes: ['HRESCH'] }
  }
  if (root.effect === 'permit' && root.labels === null)
    compiling.warn(provision, 'has no securityLabel, so it also opens restricted data')

  const isOnlyCollection = root.actions.length === 1 && root.actions[0] === 'collect'
  const isException = root.effect === 'deny' && (base === 'OPTIN' || isOnlyCollection)
  const active = status === 'active'
  const terms = { active, exclusive: exclusive ?? !isException, document: null, rules }
  if (encode(directiveTerms, terms).length > TERMS_BYTES_MAX)
    throw provision.refusal(`needs more than ${TERMS_BYTES_MAX / 1024} KiB on the ledger`)
  return terms
}

/**
 * Throws `CLIENT_CONSENT_UNSUPPORTED`, with `details.path` and `details.rule`, for the first element
 * that is invalid or that a directive cannot represent. The caller must check `patient`.
 */
export function compileFhirConsent(json: unknown, options: ConsentCompileOptions): CompiledConsent {
  const { tags } = options
  const consent = openConsent(json)
  const subject = consent.child('patient')
  const { name: patient } = subject.target('Patient')
  const account = identifiedActor(subject)

  const warnings: ConsentWarning[] = []
  const learned: TagMeaning[] = []
  const terms = readTerms(consent, {
    ...options,
    warn: ({ path }, message) => void warnings.push({ path, message }),
    rememberPurpose: (system, value) => void learned.push({ kind: 'category', system, value }),
    tagOf(meaning) {
      // Export finds dates and topics by trial.
      if (meaning.system !== TAG_SYSTEMS.date && meaning.kind !== 'topic') learned.push(meaning)
      return tags.tagOf(meaning)
    },
  })
  for (const meaning of learned) tags.add(meaning)
  const patientAccount = account?.kind === 'account' ? account.value : undefined
  return { terms, patient, warnings, ...(patientAccount && { patientAccount }) }
}
