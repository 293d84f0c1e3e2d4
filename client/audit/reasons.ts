/** Words the explanation of a decision as sentences. */
import type { RpcExplained, RpcFinding } from '../../primitives/rpc-types.ts'
import { isOfUnconfirmedOfficer, OPENING_CAUSES } from '../../primitives/calls/explanations.ts'
import type { Cause } from '../../primitives/calls/explanations.ts'
import { printable } from '../../primitives/staff-directory/staff-directory.ts'
import { counted } from './sentence.ts'
import { regular } from './words.ts'

const PREDATES_EXPLANATIONS =
  'This decision predates explanations: it was made before the network switched to protocol 2, and its reasons were not recorded.'

const ALLOWED_IN_OUTAGE =
  "The hospital's own node allowed this during a network outage. The ledger judged it again afterwards."
const REFUSED_IN_OUTAGE =
  "The hospital's own node refused this during a network outage, and its reasons were not recorded."

/** Each follows "because". `consent` names the deciding provision, and `policy` the deciding rules. */
const BECAUSE: Readonly<Record<Cause, (names: { consent: string; policy: string }) => string>> = {
  own: () => 'patients may always read their own records',
  directory: () => "an institution's directory is open to the whole network",
  'custodian-recovery': () => 'the custodian was recovering its keys',
  consent: ({ consent }) => `${consent} permits it`,
  implicit: () => "the network's implicit policy permits it where the patient has not decided",
  'break-glass': ({ consent }) =>
    `the clinician had declared an emergency${consent && `, and ${consent} permits it in emergencies`}`,
  guardian: () => "the guardians' request for emergency access was approved and not vetoed",
  representative: () => "the requester was the patient's legal representative",
  'read-back': () => 'the institution that stored them was reading them back',
  refusal: ({ consent }) => `${consent} refuses it`,
  policy: ({ policy }) => policy,
  'no-consent': () => 'no consent permits it',
  restricted: () => 'the level of confidentiality is higher than this kind of access can open',
  'not-in-summary': () => 'the first step of emergency access opens only the summary',
  'no-capacity': () =>
    'the requester had no open emergency, guardian access, representation or key recovery for this request',
  'requester-suspended': () => "the requester's account was suspended",
  'subject-suspended': () => "the patient's account was suspended",
  'reader-key-in-use': () => 'the request reused the key of an earlier permit',
  action: () => 'the action cannot open the parts that were asked for',
  'not-found': () => 'the patient or record does not exist, or was withdrawn or erased',
}

export function reasonSentences({ decision, explanation, isOfOutage }: RpcExplained): string[] {
  if (explanation === null) return [PREDATES_EXPLANATIONS]
  if (isOfOutage && decision === 'deny') return [REFUSED_IN_OUTAGE]
  const { findings, policyVersion } = explanation
  const sentences = findings.map((finding) => {
    const { cause, entries, policyRules } = finding
    const opens = OPENING_CAUSES.some((each) => each === cause)
    const consent = consentWords(finding)
    const policy = policyWords(policyVersion, policyRules, opens)
    const because = isOfUnconfirmedOfficer(finding)
      ? 'nobody had confirmed the invited officer'
      : BECAUSE[cause]({ consent, policy })
    const although = cause === 'policy' && consent ? `, although ${consent} permits it` : ''
    const also = opens && policyRules.length > 0 ? `, and ${policy}` : ''
    const outcome = isOfOutage
      ? laterOutcomeWords(entries, opens)
      : outcomeWords(decision, entries, opens)
    return `${outcome} because ${because}${although}${also}.`
  })
  return isOfOutage ? [ALLOWED_IN_OUTAGE, ...sentences] : sentences
}

/** Words what the ledger would have decided, had it been asked. */
function laterOutcomeWords(entries: number, opens: boolean): string {
  const what = entries === 0 ? 'The request' : counted(entries, regular('record'))
  return `${what} would have been ${opens ? 'allowed' : 'refused'}`
}

function outcomeWords(decision: 'permit' | 'deny', entries: number, opens: boolean): string {
  if (entries === 0) return `The request was ${decision === 'permit' ? 'allowed' : 'refused'}`
  const verb = opens ? `${entries === 1 ? 'was' : 'were'} allowed` : 'stayed closed'
  return `${counted(entries, regular('record'))} ${verb}`
}

function consentWords({ consent }: RpcFinding): string {
  if (consent === null) return ''
  const provision = consent.rule === 0 ? 'the main provision' : `exception ${consent.rule}`
  return `${provision} of consent ${consent.id.slice(0, 12)} (version ${consent.version})`
}

function policyWords(version: number | null, rules: readonly string[], opens: boolean): string {
  if (version === null) return "the requester's institution had left the network"
  const policy = version === 0 ? 'the default policy' : `policy version ${version}`
  if (rules.length === 0) return `no rule of ${policy} allows it`
  const names = rules.map((rule) => JSON.stringify(printable(rule))).join(', ')
  const verb = opens ? 'allow' : 'forbid'
  return rules.length === 1
    ? `rule ${names} of ${policy} ${verb}s it`
    : `rules ${names} of ${policy} ${verb} it`
}
