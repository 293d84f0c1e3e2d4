/** Turns a provision and its exceptions into the rules of a directive. */
import { toHex } from '../../primitives/bytes.ts'
import {
  DIRECTIVE_LIMITS,
  localPurposeId,
  RULE_ACTIONS,
} from '../../primitives/calls/directives/directives.ts'
import type { Condition, Rule, RuleAction } from '../../primitives/calls/directives/directives.ts'
import { isPurpose } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { readActors } from './actors.ts'
import type { ActorOptions } from './actors.ts'
import {
  readAuthors,
  readClasses,
  readCodes,
  readConditionExtension,
  readData,
  readDates,
  readLabels,
} from './conditions.ts'
import type { ProvisionContext } from './conditions.ts'
import type { Element } from './element.ts'
import { readPeriod } from './periods.ts'
import { CONSENT_URIS, currentSystem, FHIR_ACTIONS, SYSTEMS } from './vocabulary.ts'

const PURPOSES_MAX = 16
const FILTERS_MAX = 6

/** The elements that limit what a provision is about, apart from its period. */
export const LIMITING_ELEMENTS = [
  'modifierExtension',
  'actor',
  'action',
  'securityLabel',
  'purpose',
  'class',
  'code',
  'dataPeriod',
  'data',
]
export const PROVISION_ELEMENTS = ['type', 'period', ...LIMITING_ELEMENTS, 'provision']

const FILTERS = { class: readClasses, code: readCodes, dataPeriod: readDates, data: readData }

export interface Compiling extends ProvisionContext, ActorOptions {
  /** The ledger has only a hash of a local purpose, so its spelling must be kept for export. */
  rememberPurpose(system: string, code: string): void
}

function readActions(actions: Element, effect: Rule['effect']): RuleAction[] {
  const named = actions.list().flatMap((concept) => {
    const found = concept.codings().flatMap(({ system, at }) => {
      if (system === CONSENT_URIS.action) return at.child('code').oneOf(RULE_ACTIONS)
      if (currentSystem(system) !== SYSTEMS.action) return []
      return FHIR_ACTIONS.get(at.child('code').oneOf([...FHIR_ACTIONS.keys()]))![effect]
    })
    if (found.length > 0) return found
    throw concept.refusal(`needs a code of ${SYSTEMS.action} or ${CONSENT_URIS.action}`)
  })
  return RULE_ACTIONS.filter((each) => named.includes(each))
}

function readPurposes(
  list: Element,
  compiling: Compiling,
): Pick<Rule, 'purposes' | 'localPurposes'> {
  const purposes = new Set<Purpose>()
  const local = new Map<string, Uint8Array>()
  for (const { system, code, at } of list.list().map((each) => each.coding())) {
    if (currentSystem(system) === SYSTEMS.purpose) {
      if (!isPurpose(code)) throw at.child('code').refusal('must be a code of HL7 PurposeOfUse')
      purposes.add(code)
    } else if (
      /hl7\.org|ActReason|PurposeOfUse|2\.16\.840\.1\.113883\.1\.11/.test(system) &&
      isPurpose(code)
    ) {
      // As a local purpose it would match no request, and a refusal would be void.
      throw at.child('system').refusal(`must be ${SYSTEMS.purpose}`)
    } else {
      const isHash = system === CONSENT_URIS.localPurpose
      const id = isHash ? at.child('code').hex(16) : localPurposeId(system, code)
      if (!isHash) compiling.rememberPurpose(system, code)
      local.set(toHex(id), id)
      compiling.warn(at, 'is a local purpose, and matches only requests that name it')
    }
    if (Math.max(purposes.size, local.size) > PURPOSES_MAX)
      throw at.refusal(`a provision can have ${PURPOSES_MAX} standard and as many local purposes`)
  }
  return { purposes: [...purposes], localPurposes: [...local.values()] }
}

function readExtensions(provision: Element): Pick<Rule, 'labels' | 'filters'> {
  let labels: Condition | null = null
  const filters: Condition[] = []
  for (const each of provision.child('modifierExtension').list()) {
    const { value: url } = each.child('url')
    if (url === CONSENT_URIS.filter) filters.push(readConditionExtension(each))
    else if (url !== CONSENT_URIS.labels)
      throw each.refusal('is a modifier extension that Stele does not know')
    else if (labels !== null || provision.child('securityLabel').isPresent)
      throw each.refusal('the provision already has security labels')
    else labels = readConditionExtension(each)
  }
  return { labels, filters }
}

function readRule(
  provision: Element,
  effect: Rule['effect'],
  parent: number,
  compiling: Compiling,
): Rule {
  const extended = readExtensions(provision.only(PROVISION_ELEMENTS))
  if (provision.child('extension').isPresent)
    compiling.warn(provision.child('extension'), 'is not enforced')
  const period = readPeriod(provision.child('period'))
  const { recipients, authors } = readActors(provision.child('actor'), compiling)
  const actions = readActions(provision.child('action'), effect)
  const securityLabel = provision.child('securityLabel')
  const labels = securityLabel.isPresent
    ? readLabels(securityLabel, compiling, effect === 'deny')
    : extended.labels
  const purposes = readPurposes(provision.child('purpose'), compiling)
  const filters = [
    ...Object.entries(FILTERS).flatMap(([name, read]) =>
      provision.child(name).isPresent ? read(provision.child(name), compiling) : [],
    ),
    ...(authors.length > 0 ? [readAuthors(provision.child('actor'), authors, compiling)] : []),
    ...extended.filters,
  ]
  if (filters.length > FILTERS_MAX)
    throw provision.refusal(`can limit the data in at most ${FILTERS_MAX} ways`)
  return { parent, effect, ...period, actors: recipients, actions, ...purposes, labels, filters }
}

/** Each provision after its parent, with the parent's position. Refuses a tree over the limits. */
export function flatten(root: Element): { provision: Element; parent: number }[] {
  const { depthMax, rulesMax } = DIRECTIVE_LIMITS
  const all: { provision: Element; parent: number }[] = []
  const visit = (provision: Element, parent: number, depth: number): void => {
    if (depth > depthMax) throw provision.refusal(`provisions can be nested ${depthMax} deep`)
    if (all.length === rulesMax)
      throw provision.refusal(`a Consent can have at most ${rulesMax} provisions`)
    const position = all.push({ provision, parent }) - 1
    for (const each of provision.child('provision').list()) visit(each, position, depth + 1)
  }
  visit(root, 0, 1)
  return all
}

export const readEffect = (provision: Element): Rule['effect'] =>
  provision.child('type').oneOf(['permit', 'deny'])

export function readRules(root: Element, effect: Rule['effect'], compiling: Compiling): Rule[] {
  return flatten(root).map(({ provision, parent }, position) =>
    readRule(provision, position === 0 ? effect : readEffect(provision), parent, compiling),
  )
}
