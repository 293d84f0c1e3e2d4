/** Names the hospitals of a study for people. Study files and programs use their member numbers. */
import type { SiteNames } from './study-types.ts'

/** The column of the sites' intercepts in a model. No column of a study can have this name. */
export const SITE = '(site)'

/** A gateway of release 0.5.0 or earlier sends no names, so the number stands in. */
export const siteName = (names: SiteNames | undefined, member: number): string =>
  names?.[member] ?? `Member ${member}`

/** Lists the hospitals as in a sentence. */
export const siteList = (names: SiteNames | undefined, members: readonly number[]): string =>
  new Intl.ListFormat('en-GB').format(members.map((member) => siteName(names, member)))
