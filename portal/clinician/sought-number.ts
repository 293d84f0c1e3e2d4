/** Carries a number that has found nobody to the form that asks its patient for access. */
import { memory } from '../chart/memory.ts'

export const soughtNumber = memory<string | undefined>(undefined)

/** Gives the number once, so that a later request does not go to the same patient by mistake. */
export function takeSoughtNumber(): { readonly value: string; readonly system?: string } {
  const number = soughtNumber.get() ?? ''
  soughtNumber.set(undefined)
  const bar = number.indexOf('|')
  return { value: number.slice(bar + 1), ...(bar > 0 && { system: number.slice(0, bar) }) }
}
