/** Turns each figure of an institution's upkeep into a verdict and a sentence. */
import type { Upkeep } from 'stele/portal'
import { upkeepText as text } from '../text/staff/network.ts'
import { formatDate, formatMoment, formatNumber } from '../ui/format.ts'

export interface Finding {
  readonly verdict: keyof typeof text.verdicts
  readonly detail: string
}

const BACKUP_VERDICTS = {
  good: 'good',
  failed: 'danger',
  none: 'danger',
  overdue: 'danger',
  unchecked: 'unknown',
  onOwnDisk: 'warning',
} as const
const CERTIFICATE_VERDICTS = { good: 'good', due: 'warning', expired: 'danger' } as const

export function describePacks(packs: Upkeep['packs']): Finding {
  if (packs === null) return { verdict: 'unknown', detail: text.notReported }
  const { total, withoutSpare, unreadable, isComplete } = packs
  if (withoutSpare > 0) {
    const sentences = [text.atRisk(formatNumber(withoutSpare), formatNumber(total))]
    if (unreadable > 0) sentences.push(text.unreadable(formatNumber(unreadable)))
    if (!isComplete) sentences.push(text.stillCounting)
    return { verdict: 'danger', detail: sentences.join(' ') }
  }
  if (!isComplete) return { verdict: 'unknown', detail: text.stillCounting }
  return {
    verdict: 'good',
    detail: total === 0 ? text.noPacks : text.noneAtRisk(formatNumber(total)),
  }
}

export function describeBackup(backup: Upkeep['backup']): Finding {
  if (backup === null) return { verdict: 'unknown', detail: text.notReported }
  const { lastMs, state } = backup
  const when = lastMs === null ? text.noBackup : formatMoment(lastMs)
  return { verdict: BACKUP_VERDICTS[state], detail: `${when}. ${text.backupStates[state]}` }
}

export function describeCertificate(certificate: Upkeep['nodeCertificate']): Finding {
  if (certificate === null) return { verdict: 'unknown', detail: text.noCertificate }
  const { endMs, state } = certificate
  return {
    verdict: CERTIFICATE_VERDICTS[state],
    detail: text.certificateStates[state](formatDate(endMs)),
  }
}
