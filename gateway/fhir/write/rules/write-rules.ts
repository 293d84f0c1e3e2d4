/**
 * The rules that depend on who writes. Systems and staff have the rules in this file, and approved
 * applications those in `app-rules.ts`.
 */
import { ORDERER_ELEMENTS } from '../../../../clinical/order-marks.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { memoize } from '../../../../primitives/collections/memoize.ts'
import { forbidden, Refusal } from '../../../core/refusal.ts'
import { readVersion } from '../../interactions/instance.ts'
import { dropsOrderMark, isAddedByPatient, markAsRelayed } from '../shared/app-marks.ts'
import { catchRefusal, checkEach, RefusedStep } from '../shared/outcome.ts'
import type { WriteTarget, WriteTargets } from '../shared/targets.ts'
import type { ParsedWrite, Write } from '../shared/write.ts'
import { refusePlaceholders } from './app-content.ts'
import { ApplicationRules } from './app-rules.ts'
import {
  attributeToWriter,
  holdsOrder,
  kindsReplaced,
  withoutAttribution,
  type Writer,
} from './orders.ts'
import { readReplaced } from './replaced.ts'
import type { WriteRules, RuleParts } from './rule-types.ts'

/** Chooses the caller's rules. An application without an `author` cannot write, and is refused already. */
export function rulesFor(parts: RuleParts): WriteRules {
  const { author } = parts.caller.grant
  const writer = describeWriter(parts)
  return author ? new ApplicationRules(author, writer, parts) : new HospitalRules(writer, parts)
}

function describeWriter({ caller, lookups, bundle }: RuleParts): Writer {
  const { name, role } = caller.grant.profile
  const findProvider = memoize(async (reference: string) => {
    const [, type, id] =
      /^(Practitioner(?:Role)?)\/([\w.-]+)$/.exec(bundle.relative(reference)) ?? []
    if (type === undefined) return undefined
    const reading = await lookups.reading('r')
    if (!reading.caller.scopes.allows(type, 'r')) return undefined
    return (await readVersion(reading, type, id!))?.json
  })
  return { name, role, reference: `Practitioner/${toHex(caller.client.signer().id)}`, findProvider }
}

/**
 * The rules for systems and staff. They can neither pass for an application, nor put words into a
 * patient's record. A member of staff gives her own orders, whereas a system passes on those of others.
 */
class HospitalRules implements WriteRules {
  readonly #writer: Writer
  readonly #parts: RuleParts

  constructor(writer: Writer, parts: RuleParts) {
    this.#writer = writer
    this.#parts = parts
  }

  async admit(sent: readonly ParsedWrite[]): Promise<readonly ParsedWrite[]> {
    for (const { write } of sent) markAsRelayed(write.resource)
    if (this.#parts.caller.grant.profile.kind !== 'clinician') return sent
    const admitted: ParsedWrite[] = []
    for (const { write, refusal } of sent) {
      const result = refusal ?? (await catchRefusal(() => this.#admitFromClinician(write)))
      admitted.push(result instanceof Refusal ? { write, refusal: result } : { write: result })
    }
    return admitted
  }

  async checkReplaced(
    { type, unattributed }: Write,
    targets: readonly WriteTarget[],
  ): Promise<JsonObject | undefined> {
    if (unattributed === undefined) return undefined
    const { context, caller, lookups } = this.#parts
    const target = targets.find(({ chartRecord }) => latestVersion(chartRecord) > 0)
    const replaced = target ? await readReplaced(caller, lookups, target) : undefined
    const replacesOrder = replaced !== undefined && kindsReplaced(type, replaced).length > 0
    if (!holdsOrder(unattributed) && !replacesOrder) return undefined
    return attributeToWriter(unattributed, this.#writer, context.config.orders, replaced)
  }

  async checkTargets(targets: WriteTargets): Promise<RefusedStep | undefined> {
    const { refusals } = await checkEach([...targets.keys()], (write) => {
      for (const { chart, chartRecord, attributed, keepsStored } of targets.get(write)!) {
        if (keepsStored) continue
        if (isAddedByPatient(chart, chartRecord))
          throw forbidden("a record from a patient's application can only be withdrawn")
        const isChecked = write.hasCheckedOrders || attributed !== undefined
        if (!isChecked && dropsOrderMark(chart, chartRecord, write.resource))
          throw forbidden(
            'an update must keep the tag of an unconfirmed order; to confirm it, write a new order and delete this one',
          )
      }
    })
    return RefusedStep.ifAny(refusals)
  }

  /** Returns a clinician's write with its orders checked and marked, unless that must wait. */
  async #admitFromClinician(write: Write): Promise<Write> {
    const { context, isRelay } = this.#parts
    if (!write.isCopy) refusePlaceholders(write.resource)
    if (isRelay) return write
    const unattributed = withoutAttribution(write.resource)
    const mayReplaceOrder = ORDERER_ELEMENTS.has(write.type)
    const admitted = mayReplaceOrder ? { ...write, unattributed } : write
    // An update may only complete another's order, which `checkReplaced` can tell.
    const isCheckedLater = write.isUpdate && mayReplaceOrder
    if (!holdsOrder(unattributed) || isCheckedLater) return admitted
    const resource = await attributeToWriter(unattributed, this.#writer, context.config.orders)
    return { ...admitted, resource, hasCheckedOrders: true }
  }
}
