/** Inspects a scanned code, and records a step for it. */
import { useEffect, useState } from 'preact/hooks'
import { errorCode, inspectDrug, type Inspection, type ScanStep } from 'stele/portal'
import { useStaff } from '../../../../portal/institution/use-staff.ts'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { useChange, type Change } from '../../../../portal/ui/change.tsx'
import { UserError } from '../../../../portal/ui/states.tsx'
import { stopOf, type Stop } from './stops.ts'

type Recorder = (step: ScanStep, isSetAside: boolean) => Promise<{ readonly isNew: boolean }>

export interface ScanState {
  readonly step: ScanStep
  readonly inspection?: Inspection
  readonly stop?: Stop | undefined
  /** Absent while the step is not recorded. `isNew` is false if an earlier scan recorded it. */
  readonly recorded?: { readonly isNew: boolean; readonly isSetAside?: boolean }
}

export interface Scan extends ScanState {
  readonly change: Change
  /** Inspects the code for a step. A receipt or an unpacking that nothing stops is then recorded. */
  start(step: ScanStep): Promise<boolean>
  /** Records the step that waits for a decision: a dispensing, or goods to set aside. */
  confirm(): Promise<boolean>
}

export function useScan(
  first: { readonly step: ScanStep; readonly code: string; readonly patient?: string },
  recorder: Recorder,
): Scan {
  const { client, at } = useStaff()
  const [state, setState] = useState<ScanState>({ step: first.step })
  const change = useChange()

  async function inspect(step: ScanStep): Promise<ScanState> {
    const inspection = await inspectDrug(client, at, { ...first, step }).catch((error: unknown) => {
      throw errorCode(error)?.startsWith('GS1_') ? new UserError(text.badCode) : error
    })
    const stop = stopOf(step, inspection)
    const isDone = stop === undefined && inspection.readiness === 'done'
    const found = { step, inspection, stop, ...(isDone && { recorded: { isNew: false } }) }
    setState(found)
    return found
  }

  async function record({ step, inspection, stop }: ScanState): Promise<void> {
    const isSetAside = stop?.canSetAside === true
    try {
      const { isNew } = await recorder(step, isSetAside)
      setState({ step, inspection: inspection!, recorded: { isNew, isSetAside } })
    } catch (error) {
      if (!errorCode(error)?.startsWith('DRUG_')) throw error
      // The ledger has changed since the inspection, as by a recall. A new one says how.
      const now = await inspect(step)
      if (now.stop === undefined && now.recorded === undefined) throw error
    }
  }

  const start = (step: ScanStep): Promise<boolean> =>
    change.run(async () => {
      const found = await inspect(step)
      if (step !== 'dispense' && !found.stop && !found.recorded) await record(found)
    })
  useEffect(() => void start(first.step), [])
  return { ...state, change, start, confirm: () => change.run(() => record(state)) }
}
