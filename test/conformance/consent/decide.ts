// Decides one case on a chain of its own, whose last block has the case's time.
import { compileFhirConsent } from '../../../client/fhir-consent/index.ts'
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { collectionRefusal, isWritePermitted } from '../../../contracts/access/writes.ts'
import { isRole, LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { groupId, localPurposeId } from '../../../primitives/calls/directives/directives.ts'
import { OPENING_ACTIONS } from '../../../primitives/calls/labels.ts'
import { LABEL_KINDS } from '../../../primitives/calls/charts/pack-labels.ts'
import { isPurpose } from '../../../primitives/calls/purposes.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { IMPLICIT_POLICIES } from '../../../primitives/policy/policy.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { entryOf } from './resource.ts'

const PURPOSE_SYSTEM = 'http://terminology.hl7.org/CodeSystem/v3-ActReason'
const POLICY_PREFIX = 'https://profiles.ihe.net/ITI/PCF/Policy-'
const WRITING = ['write', 'append']
/** Consent alone decides. */
const PERMIT_ALL = 'permit (principal, action, resource);'
const SETUP_MS = 60_000n
/** A case has one requester, so all organisations but these two can share a member. */
const CUSTODIAN = 1
const VISITOR = 2
const BYSTANDER = 3

const unsupported = (reason) => ({ decision: 'unsupported', reason })

function succeeded(receipt) {
  if (receipt.code !== 'OK') throw new Error(`a step of the case failed with ${receipt.code}`)
  return receipt
}

/** The people and organisations of a case as accounts and members. */
function castOf(world, { consent, requester, resource }) {
  const home = consent?.organization?.[0]?.reference ?? requester.organization
  const isOrganization = (reference) => reference.startsWith('Organization/')
  const employer = isOrganization(requester.reference)
    ? requester.reference
    : requester.organization
  const memberOf = (reference) =>
    reference === home ? CUSTODIAN : reference === employer ? VISITOR : BYSTANDER
  const member = memberOf(employer)

  const accountOf = memoize((reference) => {
    if (isOrganization(reference)) return world.institution(memberOf(reference))
    if (reference === resource.patient || /^(Patient|RelatedPerson)\//.test(reference))
      return world.enroll(CUSTODIAN, 'patient', reference)
    return world.enroll(
      reference === requester.reference ? member : BYSTANDER,
      'clinician',
      reference,
    )
  })
  const resolveActor = (reference) => {
    if (isOrganization(reference)) return { kind: 'member', value: memberOf(reference) }
    if (/^(Group|CareTeam)\//.test(reference))
      return { kind: 'group', value: { member, group: groupId(reference) } }
    return { kind: 'account', value: accountOf(reference).account }
  }
  return { member, accountOf, resolveActor }
}

function certify(
  world,
  member,
  { account },
  { functionalRole = '', groups = [], breakGlassAuthorized },
) {
  const until = world.timeMs + DAY_MS
  const role = functionalRole === 'clinician' ? 'physician' : functionalRole
  if (isRole(role)) succeeded(world.certify(member, account, 'role', ROLES[role], until))
  if (role === 'physician' || breakGlassAuthorized)
    succeeded(world.certify(member, account, 'licence', LICENCES.active, until))
  for (const group of groups.map(groupId))
    succeeded(
      world.call(world.institution(member), 'identity', 'setGroup', { account, group, until }),
    )
}

/** A local purpose travels with a standard one, which then opens nothing. */
function purposeOf({ purpose, purposeSystem = PURPOSE_SYSTEM }) {
  return purposeSystem === PURPOSE_SYSTEM && isPurpose(purpose)
    ? { purpose, localPurpose: null }
    : { purpose: 'HRESCH', localPurpose: localPurposeId(purposeSystem, purpose) }
}

/** Returns `{ decision }`, with a `reason` if that is `unsupported`. */
export function decideCase(found) {
  const { consent, action, requester, resource, implicitPolicy = `${POLICY_PREFIX}deny` } = found
  const implicit = IMPLICIT_POLICIES.find((each) => implicitPolicy === POLICY_PREFIX + each)
  if (implicit === undefined) return unsupported(`the implicit policy ${implicitPolicy}`)
  if (![...OPENING_ACTIONS, ...WRITING].includes(action)) return unsupported(`the action ${action}`)

  const nowMs = BigInt(Date.parse(found.now))
  const policy = { text: PERMIT_ALL, implicit, attributes: [] }
  const world = new ChartWorld({ timeMs: nowMs - SETUP_MS, policy })
  const { member, accountOf, resolveActor } = castOf(world, found)
  const tagsOf = (patient) => createTagDictionary(bytes32(`tag key of ${patient}`))

  const subject = accountOf(resource.patient).account
  const entry = {
    ...entryOf(resource, tagsOf(resource.patient)),
    record: world.recordId('asked', subject),
  }
  const labels = packLabelsOf([entry], LABEL_KINDS, { bytes: (length) => world.fresh(length) })
  const isWrite = WRITING.includes(action)
  if (!isWrite) succeeded({ code: world.store(['asked'], { subject, labels }) })

  if (consent !== undefined) {
    let compiled
    try {
      const tags = tagsOf(consent.patient?.reference)
      compiled = compileFhirConsent(consent, { tags, resolveActor, custodian: CUSTODIAN })
    } catch (error) {
      if (error.code !== 'CLIENT_CONSENT_UNSUPPORTED') throw error
      return unsupported(`${error.details.path}: ${error.details.rule}`)
    }
    const signer = accountOf(compiled.patient)
    const args = { seq: 1n, patient: signer.account, replaces: null, terms: compiled.terms }
    succeeded(world.call(signer, 'consent', 'direct', args))
  }

  const actor = accountOf(requester.reference)
  certify(world, member, actor, requester)
  const use = { subject, action, ...purposeOf(found) }
  if (use.purpose === 'BTG' && requester.breakGlassAuthorized) {
    const { tx } = succeeded(world.call(actor, 'emergency', 'declare', { subject }))
    succeeded(world.call(actor, 'emergency', 'extend', { emergency: tx }))
  }

  // The request's own block comes one millisecond later.
  world.block([], nowMs - 1n - world.timeMs)
  const isPermitted = isWrite
    ? mayWrite(world, { ...use, requester: actor.account }, { labels, at: 0 }, nowMs)
    : world.ask(actor, { ...use, part: action === 'query' ? 'descriptor' : 'body' }).entries
        .length > 0
  return { decision: isPermitted ? 'permit' : 'deny' }
}

/** Only institutions can register records, so a person's write is put to the contract's own checks. */
function mayWrite({ reader, genesis }, write, item, timeMs) {
  const sources = { reader, timeMs, parameters: genesis.parameters, protocol: genesis.v }
  const isRefused = collectionRefusal(sources, write.subject, write.requester)
  return isWritePermitted(sources, write, [item]) && !isRefused(item)
}
