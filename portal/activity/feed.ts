/** Merges the audit trails of all the patient's hospitals into one list, newest first. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { groupVisits, toHex } from 'stele'
import { copyKindOf, getFamilyNames, type FamilyNames } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { useNetwork, useSession, type Session } from '../app/session.ts'
import { useChange, type Change } from '../ui/change.tsx'
import { Trail, type Entry } from './trail.ts'

export interface Feed {
  readonly trails: readonly Trail[]
  /** False until every hospital has answered or failed. */
  readonly isReady: boolean
  readonly entries: readonly Entry[]
  readonly hasOlder: boolean
  readonly paging: Change
  readOlder(): Promise<boolean>
  retry(): void
}

/** The patient's own reads can fill whole pages, so this many are read to find someone else's. */
const PAGES_AT_ONCE = 5

export const isOwn = ({ decision }: Pick<Entry, 'decision'>): boolean =>
  toHex(decision.requester) === toHex(decision.subject)

/** They outlast a screen, so that the next one shows them at once. */
const known = new WeakMap<Session, Trail[]>()
let onChange = (): void => {}

function trailsOf({ institution }: Network, session: Session): Trail[] {
  const { wallet, ward } = session
  const accounts = ward?.isRestricted ? [] : session.patientAccounts
  const trails =
    known.get(session) ??
    accounts.map(({ client, subject, member, relation }) => {
      const held = ward
        ? wallet.wards.list().find(({ account }) => toHex(account) === toHex(subject))
        : wallet.relations[relation]
      const names = (): Promise<FamilyNames> => getFamilyNames(client, institution(member), subject)
      return new Trail({ client, subject, member, tagKey: held?.tagKey, names }, () => onChange())
    })
  known.set(session, trails)
  return trails
}

/** Below this height some hospital's entries are not read yet, so none are shown. */
const floorOf = (trails: readonly Trail[]): number =>
  Math.max(...trails.map(({ next }) => next ?? 0))

/** A copy always shows, because a person who borrowed her phone could have made it. */
function merged(trails: readonly Trail[], withOwn: boolean): Entry[] {
  const floor = floorOf(trails)
  const decisions = trails
    .flatMap(({ entries, viewer }) =>
      [...entries.values()].filter(
        ({ decision, opened }) =>
          withOwn ||
          copyKindOf(opened?.localPurpose) !== undefined ||
          toHex(decision.requester) !== toHex(viewer),
      ),
    )
    .filter((entry) => entry.height > floor)
    .sort((a, b) => b.height - a.height || a.member - b.member || (a.key < b.key ? -1 : 1))
  return groupVisits(decisions)
}

/** For one component of a screen. */
export function useFeed(withOwn: boolean): Feed {
  const trails = trailsOf(useNetwork(), useSession())
  const [version, setVersion] = useState(0)
  const [round, setRound] = useState(0)
  const paging = useChange()
  useEffect(() => {
    const stop = new AbortController()
    onChange = () => setVersion((count) => count + 1)
    for (const trail of trails) void trail.follow(stop.signal)
    return () => stop.abort()
  }, [trails, round])

  const entries = useMemo(() => merged(trails, withOwn), [trails, withOwn, version])
  const readOlder = (): Promise<boolean> =>
    paging.run(async () => {
      for (let page = 0; page < PAGES_AT_ONCE; page++) {
        const floor = floorOf(trails)
        if (floor === 0 || (page > 0 && merged(trails, withOwn).length > entries.length)) return
        await Promise.all(
          trails.filter(({ next }) => next === floor).map((each) => each.readOlder()),
        )
      }
    })
  const isReady = trails.every(({ isLoaded, error }) => isLoaded || error !== undefined)
  const hasOlder = floorOf(trails) > 0
  useEffect(() => {
    if (isReady && hasOlder && entries.length === 0) void readOlder()
  }, [isReady, withOwn])
  const retry = (): void => {
    for (const trail of trails) trail.error = undefined
    setRound((count) => count + 1)
  }
  return { trails, isReady, entries, hasOlder, paging, readOlder, retry }
}

let selected: string | undefined

/** The entry that `/activity/entry` shows. It is kept in memory, never in the URL. */
export const selectEntry = (key: string): void => void (selected = key)

export const selectedEntry = ({ entries }: Feed): Entry | undefined =>
  entries.find(({ decisions }) => decisions.some(({ key }) => key === selected))
