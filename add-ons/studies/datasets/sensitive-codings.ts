/**
 * Keeps an ordinary code of a study, such as Z11, from matching a sensitive code below it, such as
 * Z11.4. The record of such a code is closed as a rule, but an older list may have left it open.
 */
import { lineageOf, matchesByPrefix, termOf } from '../client/code-spelling.ts'
import type { Study } from '../client/study-types.ts'
import { objectOf } from '../../../clinical/json.ts'
import { readCoding } from '../../../interop/fhir/codings.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { compareConfidentiality } from '../../../interop/labels/verdict.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { leavesOf } from './criteria.ts'
import type { StoredResource } from './facts.ts'
import { levelOf } from './level.ts'
import { codeListsOf } from './unread.ts'

export type CodingFilter = (resource: StoredResource) => StoredResource

function withCodings(value: unknown, keeps: (coding: unknown) => boolean): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map((each) => withCodings(each, keeps))
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [
      key,
      key === 'coding' ? [inner].flat().filter(keeps) : withCodings(inner, keeps),
    ]),
  )
}

/** Gives a function that removes those codings from a record. It uses the built-in label lists. */
export function sensitiveCodingFilter(study: Study): CodingFilter {
  const written = new Set(
    leavesOf(study).flatMap(({ criterion }) => codeListsOf(study, criterion).flat()),
  )
  const prefixes = new Set(
    [...written].map(termOf).filter((term) => matchesByPrefix(term.split('|', 1)[0]!)),
  )
  if (prefixes.size === 0) return (resource) => resource
  const labeller = createLabeller()
  const isAbove = (code: string, type: string): boolean =>
    compareConfidentiality(levelOf(code, type, labeller), study.privacy.confidentiality) > 0
  const isKeptIn = memoize((type: string) =>
    memoize((code: string): boolean => {
      // The gateway has judged the study's own codes, with the site's lists.
      const listed = lineageOf(code).find((term) => prefixes.has(term))
      return listed === undefined || !isAbove(code, type) || isAbove(listed, type)
    }),
  )
  return (resource) => {
    const isKept = isKeptIn(
      resource.json['resourceType'] === 'Procedure' ? 'Procedure' : 'Observation',
    )
    const keeps = (value: unknown): boolean => {
      const coding = readCoding(value)
      return coding === undefined || isKept(`${coding.system.split('|', 1)[0]}|${coding.code}`)
    }
    const json = objectOf(withCodings(resource.json, keeps))
    return { ...resource, json, codes: resource.codes.filter(keeps) }
  }
}
