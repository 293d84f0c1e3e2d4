/** Decides whether a scan stops the pharmacist, and with which words. */
import type { Inspection, ScanStep } from 'stele/portal'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'

export interface Stop {
  /** `danger` is about the goods. `warning` means that another step or code comes first. */
  readonly tone: 'danger' | 'warning'
  readonly title: string
  readonly advice: readonly string[]
  /** Recalled and expired goods must be received and unpacked before they can be sent back. */
  readonly canSetAside?: boolean
}

export function stopOf(step: ScanStep, inspection: Inspection): Stop | undefined {
  const { verdict, reason, readiness, isContainer } = inspection
  const danger = (title: string, ...advice: string[]): Stop => ({ tone: 'danger', title, advice })
  if (verdict === 'recalled' || verdict === 'expired') {
    const title = text.spoiled[verdict][isContainer ? 'container' : 'pack']
    const isOurs = readiness !== 'elsewhere' && readiness !== 'gone'
    const place = isOurs ? [] : [text.notInStock]
    const isGiven = step === 'dispense' && readiness === 'done'
    const advice = isGiven ? text.callPatient : isContainer ? text.sortOut : text.sendBack
    return {
      ...danger(title, advice, ...place),
      canSetAside: step !== 'dispense' && readiness === 'ready',
    }
  }
  if (verdict === 'already dispensed') return danger(text.dispensedBefore, text.setAside)
  if (reason === 'no serial' || reason === 'no separator')
    return { tone: 'warning', title: text.incomplete, advice: [text.reasons[reason]] }
  if (reason === 'elsewhere') return danger(text.notOurs, text.reasons.elsewhere, text.setAside)
  if (reason !== undefined) return danger(text.maybeFake, text.reasons[reason], text.setAside)
  if (verdict !== 'genuine') return danger(text.unknown, text.checkTyping, text.setAside)
  if (readiness === 'ready' || readiness === 'done') return undefined
  if (readiness === 'elsewhere' || readiness === 'gone') return danger(text.notOurs, text.setAside)
  const [title, advice] = text.notReady[readiness]
  return { tone: 'warning', title: title!, advice: [advice!] }
}
