/** The warning that a chart's keeper has acknowledged messages that it has not applied yet. */
import type { RpcUnappliedMessages } from '../../primitives/rpc-types.ts'
import { invalidResponse } from '../invalid.ts'
import type { UnappliedMessages } from './types.ts'

/** Takes the warning from a node's answer. */
export function unappliedOf({ member, name, sinceMs }: RpcUnappliedMessages): UnappliedMessages {
  if (Number.isNaN(new Date(sinceMs).getTime())) throw invalidResponse('sinceMs', 'must be a time')
  return { source: { member, name }, sinceMs }
}

/** The warning in English, for programs that have no words of their own for it. */
export function unappliedText({ source, sinceMs }: UnappliedMessages): string {
  const since = `${new Date(sinceMs).toISOString().slice(0, 19)}Z`
  return `${source.name} has had unapplied messages since ${since}, so results and corrections from then on may be missing`
}

/** Keeps one warning for each keeper, with its earliest time. */
export function earliestByKeeper(all: readonly UnappliedMessages[]): UnappliedMessages[] {
  const latestFirst = all.toSorted((a, b) => b.sinceMs - a.sinceMs)
  return [...new Map(latestFirst.map((each) => [each.source.member, each])).values()]
}
