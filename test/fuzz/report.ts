// Prints a search's counts, and a finding with the steps that lead to it.
import { toHex } from '../../primitives/bytes.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { CALLS } from '../../primitives/calls/index.ts'
import { isCall } from './moves/index.ts'

/** Arguments that tell a reader nothing. */
const HIDDEN =
  /^(?:seq|signature|receipts|dealing|readerKey|detailsHash|sealKey|blob|root|size|import)$/
const LINE_MAX = 260

export function tallyText({ calls, permits, rechecks, dearest }) {
  const all = Object.entries(CALLS).flatMap(([contract, own]) =>
    Object.keys(own).map((name) => `${contract}.${name}`),
  )
  const rows = all.sort().map((call) => {
    const { OK = 0, ...others } = calls[call] ?? {}
    const refusals = Object.entries(others).sort(([, a], [, b]) => b - a)
    const sent = refusals.reduce((sum, [, count]) => sum + count, OK)
    const figures = [sent, OK].map((count) => String(count).padStart(8)).join('')
    return `${call.padEnd(30)}${figures}  ${refusals[0]?.[0] ?? ''}${OK === 0 ? '  NEVER SUCCEEDED' : ''}`
  })
  return [
    `${'call'.padEnd(30)}    sent      OK  most common refusal`,
    ...rows,
    '',
    `Permits: ${Object.entries(permits)
      .map(([capacity, count]) => `${count} ${capacity}`)
      .join(', ')}`,
    `Rechecks: ${rechecks.passed} passed, ${rechecks.refused} refused`,
    `Most steps for a unit of cost: ${dearest.stepsPerUnit.toFixed(2)}, in ${dearest.what}`,
  ].join('\n')
}

function valueText(value, names) {
  if (value instanceof Uint8Array) return names.get(toHex(value)) ?? toHex(value).slice(0, 8)
  if (typeof value !== 'object' || value === null) return String(value)
  if (Array.isArray(value))
    return value.length > 6
      ? `[${value.length} items]`
      : `[${value.map((each) => valueText(each, names)).join(', ')}]`
  const isPlain = (each) => each === null || each === 0n || each === NO_END || each.length === 0
  const fields = Object.entries(value).filter(([key, each]) => !HIDDEN.test(key) && !isPlain(each))
  return `{${fields.map(([key, each]) => `${key}: ${valueText(each, names)}`).join(', ')}}`
}

function entryText(entry, names) {
  if (typeof entry === 'string') return entry
  const { by, call, args, code, events } = entry
  const text = `${by.name}: ${call} ${valueText(args, names)}`
  const shown = text.length > LINE_MAX ? `${text.slice(0, LINE_MAX)}…` : text
  return `${shown} → ${events.decision?.decision ?? code}`
}

/** A step of many transactions shows its first and its last. */
export function stepLines({ scene, played }) {
  const names = scene.names()
  return played.flatMap(({ step, names: [name], log }) => {
    const lines = log.map((entry) => entryText(entry, names))
    const shown =
      lines.length > 5 ? [lines[0], `… ${lines.length - 2} more …`, lines.at(-1)] : lines
    const title = lines.length > 1 ? [isCall(name) ? 'in one block' : name] : []
    return [...title, ...shown].map(
      (line, at) => `${String(at === 0 ? step : '').padStart(6)}  ${line}`,
    )
  })
}
