/** Reads and checks `If-None-Match` on a write. */
import { badRequest } from '../../../core/refusal.ts'
import { preconditionFailed } from './refusals.ts'

/** The versions that a write must not replace. */
export type NoneMatch = 'any' | readonly number[]

export function parseNoneMatch(header: string | undefined): NoneMatch | undefined {
  if (header === undefined) return undefined
  const tags = header.split(',').map((each) => /^(?:W\/)?"?(\*|\d{1,9})"?$/.exec(each.trim())?.[1])
  if (tags.includes(undefined)) throw badRequest('If-None-Match must be * or ETags such as W/"1"')
  return tags.includes('*') ? 'any' : tags.map(Number)
}

/** Throws a 412 if the header excludes `version`, the current one of a resource that exists. */
export function requireNoneMatch(excluded: NoneMatch | undefined, version: number): void {
  if (excluded === 'any' || excluded?.includes(version))
    throw preconditionFailed('the resource exists, and If-None-Match forbids changing it')
}
